/**
 * Support for the node agent, which routes Service traffic (dataplane/contract.ts): the label by which it finds pods
 * and Services, and the init container that delays a pod until its routes exist.
 */
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { Container, Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import { DOMAIN } from '../../identity.ts'
import type { TenantView } from '../../types.ts'
import type { Walls } from '../../policy/isolation.ts'

/**
 * Label on host objects that says what routes their Service traffic. Kubernetes copies it from a Service to its
 * EndpointSlices.
 */
export const LED_BY = `${DOMAIN}/services`
export const NODE = 'node'

/** Name of the init container that exits once the node agent has installed the pod's rules. */
export const GATE_CONTAINER = 'tenantry-services'

/** @param host the existing host object, whose label may need to be reset */
export function servicesLabel({ services }: Walls, host?: KubeObject): StringMap {
  if (services === NODE) return { [LED_BY]: NODE }
  return host?.metadata.labels?.[LED_BY] === undefined ? {} : { [LED_BY]: 'host' }
}

/**
 * Names of gVisor's shim. Its traffic bypasses the rules in the pod's network namespace, and the node's rules route it.
 */
const OUTSIDE = /runsc|gvisor/i

/**
 * Adds the init container that waits for the node agent. An existing host pod keeps its init containers, which are
 * immutable.
 *
 * @param pod the tenant pod
 */
export function holdBack(
  spec: PodSpec,
  pod: KubeObject,
  view: Pick<TenantView, 'walls' | 'runtimes'>,
  host?: KubeObject,
): void {
  const own = spec.initContainers ?? []
  const isGate = (container: Container): boolean => container.name === GATE_CONTAINER
  if (own.some(isGate)) return
  const container = host === undefined ? newGate(spec, pod, view) : (host as Pod).spec.initContainers?.find(isGate)
  // It runs first, because other init containers may need Services.
  if (container !== undefined) spec.initContainers = [container, ...own]
}

function newGate(
  { runtimeClassName = '', securityContext }: PodSpec,
  pod: KubeObject,
  view: Pick<TenantView, 'walls' | 'runtimes'>,
): Container | undefined {
  const { services, gate } = view.walls
  if (services !== NODE || gate === undefined) return undefined
  const handler = view.runtimes().find(({ name }) => name === runtimeClassName)?.handler
  return OUTSIDE.test(`${runtimeClassName} ${handler}`)
    ? undefined
    : gateOf(gate, (pod as Partial<Pod>).status?.qosClass, securityContext?.runAsUser === 0)
}

/** Equal requests and limits keep a pod in the Guaranteed QoS class. */
const GUARANTEED = { cpu: '250m', memory: '128Mi' }

function gateOf(image: string, qosClass: unknown, podRunsAsRoot: boolean): Container {
  return {
    name: GATE_CONTAINER,
    image,
    args: ['node', '--wait'],
    ...(qosClass === 'Guaranteed' && { resources: { requests: GUARANTEED, limits: GUARANTEED } }),
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      runAsNonRoot: true,
      // OpenShift admits only user ids of the namespace's range, so the image or the host chooses one where possible.
      ...(podRunsAsRoot && { runAsUser: 65_532 }),
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
  } satisfies Partial<Container> as Container
}
