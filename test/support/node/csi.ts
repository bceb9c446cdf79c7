/** CSI storage on a real node: a small driver with upstream's sidecars, and its classes. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Processes } from '../processes.ts'
import { goModule, goProgram } from '../programs.ts'
import type { RealNode } from './node.ts'

export const DRIVER = 'memory.csi.tenantry.dev'
/** Name of both of its classes. */
export const CLASS = 'memory'

const DEFINITIONS = 'github.com/kubernetes-csi/external-snapshotter/client/v8'
const module = join(import.meta.dirname, '../../../tools/csi')

/** The driver's sidecars. */
const SIDECARS = ['csi-provisioner', 'csi-resizer', 'csi-snapshotter'] as const
const PROGRAMS = ['csi-driver', 'snapshot-controller', ...SIDECARS] as const

/** Whether the driver's programs are available. */
export const hasCsi = (): boolean => PROGRAMS.every((name) => goProgram(name) !== undefined)

const objects = [
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: DRIVER },
    spec: { attachRequired: false, podInfoOnMount: true, volumeLifecycleModes: ['Persistent', 'Ephemeral'] },
  },
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: CLASS },
    provisioner: DRIVER,
    allowVolumeExpansion: true,
  },
  {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshotClass',
    metadata: { name: CLASS, annotations: { 'snapshot.storage.kubernetes.io/is-default-class': 'true' } },
    driver: DRIVER,
    deletionPolicy: 'Delete',
  },
]

/** Starts the driver and returns the directory that holds its volumes and snapshots. It stops with the node. */
export async function startCsi(node: RealNode): Promise<string> {
  await installDefinitions(node)
  const dir = join(node.logs, 'csi')
  const socket = join(dir, 'socket')
  // The kubelet discovers drivers in this directory.
  const registry = '/var/lib/kubelet/plugins_registry'
  mkdirSync(dir)
  await node.run('mkdir', ['-p', registry])
  const processes = new Processes(node)
  const start = (name: (typeof PROGRAMS)[number], ...args: readonly string[]): unknown =>
    processes.start(name, goProgram(name)!, args, join(node.logs, `${name}.log`))
  const kubeconfig = `--kubeconfig=${join(node.logs, 'admin.kubeconfig')}`
  const own = ['--registry', join(registry, `${DRIVER}.sock`), '--node', node.name, '--dir', dir]
  start('csi-driver', '--endpoint', socket, ...own)
  start('snapshot-controller', kubeconfig)
  for (const name of SIDECARS) start(name, kubeconfig, `--csi-address=${socket}`)
  await node.run('kubectl', ['create', '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }),
  })
  return dir
}

/** The upstream volume snapshot CRDs. */
async function installDefinitions(node: RealNode): Promise<void> {
  const sources = goModule(DEFINITIONS, module)
  const files = ['volumesnapshotclasses', 'volumesnapshotcontents', 'volumesnapshots'].map((plural) =>
    readFileSync(join(sources, `config/crd/snapshot.storage.k8s.io_${plural}.yaml`), 'utf8'),
  )
  await node.run('kubectl', ['create', '-f', '-'], { input: files.join('\n---\n') })
  await node.run('kubectl', ['wait', '--for=condition=Established', 'crd', '--all', '--timeout=300s'])
}
