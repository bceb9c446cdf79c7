/**
 * Adds kube-apiserver and kube-controller-manager to the pod of a dedicated control plane. The containers start in this order:
 * 1. Each program prints its version. That pulls its image and checks the feature gates while the previous pod still serves.
 * 2. Tenantry's container, as a sidecar. The manager connects to it, and it writes keys and sockets to the shared volume.
 * 3. An init container waits for those files, because the images of the programs have no shell.
 * 4. The programs.
 */
import {
  buildApiServerFlags,
  buildControllerManagerFlags,
  READY_FILE,
  SHARED_PORTS,
} from '../../../../cluster/upstream/flags.ts'
import type { Container, Pod } from '../../../../machinery/types/kinds.ts'
import type { UpstreamServer } from '../../../api/kubernetes.ts'
import { DEFAULT_REGISTRY, REGISTRY_ANNOTATION, SHARED_DIRECTORY, USER_ANNOTATION } from '../../remote/protocol.ts'

export interface UpstreamPodOptions {
  readonly server: UpstreamServer
  readonly serviceCidr: string
  /** Those of the PodTemplate object. */
  readonly annotations: Readonly<Record<string, string>>
}

/** A sidecar gets SIGTERM only after the other containers, so kube-apiserver has to wait for the next pod in its place. */
const SHUTDOWN_DELAY = '--shutdown-delay-duration=25s'
const SHARED_MOUNT = { name: 'kubernetes', mountPath: SHARED_DIRECTORY }

/** @param spec has Tenantry's container first */
export function addUpstreamContainers(spec: Pod['spec'], options: UpstreamPodOptions): Pod['spec'] {
  const { server, serviceCidr, annotations } = options
  const [own, ...others] = spec.containers as [Container, ...Container[]]
  const registry = (annotations[REGISTRY_ANNOTATION] || DEFAULT_REGISTRY).replace(/\/$/, '')
  const user = annotations[USER_ANNOTATION]
  const common = {
    resources: own.resources ?? {},
    securityContext: own.securityContext ?? {},
    terminationMessagePolicy: 'FallbackToLogsOnError' as const,
    volumeMounts: [SHARED_MOUNT],
  }
  const buildProgram = (name: string, args: string[]): Container => ({
    ...common,
    name,
    image: `${registry}/${name}:${server.version}`,
    command: [name],
    args,
  })
  const flags = { ...server, folder: SHARED_DIRECTORY, serviceCidr, ports: SHARED_PORTS }
  const programs: Container[] = [
    {
      ...buildProgram('kube-apiserver', [...buildApiServerFlags(flags), SHUTDOWN_DELAY]),
      // The file has this capability, and cannot be executed without it.
      securityContext: { ...common.securityContext, capabilities: { drop: ['ALL'], add: ['NET_BIND_SERVICE'] } },
    },
    buildProgram('kube-controller-manager', buildControllerManagerFlags(flags)),
  ]
  const checks = programs.map((program) => ({
    ...program,
    name: `check-${program.name}`,
    args: ['--version', ...program.args!.filter((flag) => flag.startsWith('--feature-gates='))],
  }))
  const sidecar: Container = {
    ...own,
    restartPolicy: 'Always',
    volumeMounts: [...(own.volumeMounts ?? []), SHARED_MOUNT],
  }
  const wait = {
    ...common,
    name: 'wait-for-keys',
    image: own.image!,
    ...(own.imagePullPolicy !== undefined && { imagePullPolicy: own.imagePullPolicy }),
    args: ['control-plane', `--wait-for=${SHARED_DIRECTORY}/${READY_FILE}`],
  }
  return {
    ...spec,
    // The official images would run as root, and only the owner can read the keys.
    securityContext: { ...(user && { runAsUser: Number(user) }), ...spec.securityContext },
    initContainers: [...(spec.initContainers ?? []), ...checks, sidecar, wait],
    containers: [...programs, ...others],
    volumes: [...(spec.volumes ?? []), { name: SHARED_MOUNT.name, emptyDir: { medium: 'Memory' } }],
  }
}
