/** Joins a machine to a cluster with the real kubeadm. The machine needs an `/etc` of its own (`Machine.ownFolders`). */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { kubernetesDir } from '../kubernetes.ts'
import type { Processes } from '../processes.ts'
import type { Machine } from './machine.ts'

/** The kubelet must get these settings from the cluster's ConfigMap `kubelet-config`, as on a user's node. */
const CLUSTER_SETTINGS = new Set(['authentication', 'authorization', 'clusterDNS', 'clusterDomain'])

/** Replaces the kubelet's systemd unit, which a test machine lacks: it starts the kubelet with kubeadm's files. */
const KUBELET_UNIT = `
until [ -s /var/lib/kubelet/kubeadm-flags.env ]; do sleep 0.2; done
. /var/lib/kubelet/kubeadm-flags.env
exec "$@" --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf \\
  --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf $KUBELET_KUBEADM_ARGS`

export interface KubeadmJoin {
  /** As `tenantry node-token` prints it. */
  readonly command: string
  readonly machine: Machine
  readonly processes: Processes
  /** The path of containerd's socket. */
  readonly socket: string
  readonly address: string
  /** The KubeletConfiguration that suits a test machine. */
  readonly settings: object
}

/** Resolves when the kubelet has its certificate. @throws Error with the output of kubeadm */
export async function joinWithKubeadm({
  command,
  machine,
  processes,
  socket,
  address,
  settings,
}: KubeadmJoin): Promise<void> {
  const patches = join(machine.dir, 'kubeadm-patches')
  const own = Object.entries(settings).filter(([name]) => !CLUSTER_SETTINGS.has(name))
  mkdirSync(patches)
  writeFileSync(join(patches, 'kubeletconfiguration+merge.json'), JSON.stringify(Object.fromEntries(own)))
  const kubelet = [join(kubernetesDir(), 'kubelet'), `--node-ip=${address}`, '--v=2']
  processes.start('kubelet', 'sh', ['-c', KUBELET_UNIT, 'sh', ...kubelet], join(machine.dir, 'kubelet.log'))
  // The preflight checks judge the kernel and the init system. With this PATH kubeadm finds no init system to call.
  const flags = [`--cri-socket=unix://${socket}`, `--patches=${patches}`, '--ignore-preflight-errors=all']
  await machine.run('env', [`PATH=${kubernetesDir()}`, ...command.trim().split(' '), ...flags])
}
