/**
 * Services that a program on each node brings to pods (dataplane/contract.ts): by what it finds pods and Services, and what
 * holds the containers of a pod until they are there.
 */
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { Container, Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import { DOMAIN } from '../../identity.ts'
import type { TenantView } from '../../types.ts'
import type { Walls } from '../../policy/isolation.ts'

/** On host objects: who leads their connections. Hosts give the EndpointSlices of a Service its labels. */
export const LED_BY = `${DOMAIN}/services`
export const NODE = 'node'

/** Of the init container that ends when the rules stand. */
export const GATE_CONTAINER = 'tenantry-services'

/** @param host what the host has, which may be marked otherwise */
export function servicesLabel({ services }: Walls, host?: KubeObject): StringMap {
  if (services === NODE) return { [LED_BY]: NODE }
  return host?.metadata.labels?.[LED_BY] === undefined ? {} : { [LED_BY]: 'host' }
}

/** Names of gVisor's shim. Its network passes by the rules in the pod's namespace, and through those of the node. */
const OUTSIDE = /runsc|gvisor/i

/**
 * Holds a pod for the host back. One that is there keeps what it was made with: init containers cannot come later.
 *
 * @param pod the tenant's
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
  // In front of all others, which may need Services themselves.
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

/** What keeps a pod in the class that its own containers give it. */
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
