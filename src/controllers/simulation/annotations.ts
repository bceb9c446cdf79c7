/**
 * Pod annotations that control the simulation:
 *
 * - `simulated.tenantry.dev/start-delay-seconds`: from being bound to the start of the first container
 * - `simulated.tenantry.dev/run-seconds`: how long each container runs before it exits
 * - `simulated.tenantry.dev/exit-code`: with which code it exits then, or at once without `run-seconds`
 * - `simulated.tenantry.dev/ready`: `false`: no container ever becomes ready
 * - `simulated.tenantry.dev/ready-delay-seconds`: from a container's start until it is ready
 * - `simulated.tenantry.dev/termination-seconds`: how long stopping takes, at most the grace period; without it about a
 *   second for pods with running containers
 * - `simulated.tenantry.dev/image-pull-error`: `true`: no image of the pod can be pulled
 *
 * An invalid number is ignored. Simulated nodes carry `simulated.tenantry.dev/node: "true"`, and
 * `simulated.tenantry.dev/pod-range` where another controller may set their `podCIDR`. `simulated.tenantry.dev/by`
 * names their simulator: the cluster, or the one `tenantry nodes` that has joined it.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { annotation } from '../meta.ts'
import type { Node } from '../objects.ts'

export const PREFIX = 'simulated.tenantry.dev/'
export const NODE = `${PREFIX}node`
export const RANGE = `${PREFIX}pod-range`
export const BY = `${PREFIX}by`

export interface Simulator {
  /** The owner of simulated nodes: the cluster itself, or a `tenantry nodes` process that has joined it. */
  readonly by: 'cluster' | 'joined'
  /**
   * Whether its nodes publish their pod range in `podCIDR`. A kube-controller-manager that allocates node CIDRs exits
   * when it finds one outside its own range.
   */
  readonly claimsRange: boolean
}

/** Whether pods of this node are simulated. */
export function isSimulated(node: KubeObject): boolean {
  return annotation(node, NODE) === 'true'
}

/**
 * Whether the node belongs to this simulator. Nodes from earlier versions name no simulator and are recognized by their
 * range.
 */
export function isSimulatedBy({ by, claimsRange }: Simulator, node: Node): boolean {
  if (!isSimulated(node)) return false
  const named = annotation(node, BY)
  return named === undefined ? claimsRange === (annotation(node, RANGE) === undefined) : named === by
}

/** The CIDR from which a simulated node allocates pod IPs. */
export function podRangeOf(node: Node): string | undefined {
  return annotation(node, RANGE) ?? node.spec?.podCIDR
}

export function numberAnnotation(object: KubeObject, name: string): number | undefined {
  const text = annotation(object, PREFIX + name)
  return text !== undefined && /^[0-9]{1,9}(\.[0-9]{1,3})?$/.test(text) ? Number(text) : undefined
}

export function flagAnnotation(object: KubeObject, name: string): boolean | undefined {
  const text = annotation(object, PREFIX + name)
  return text === 'true' ? true : text === 'false' ? false : undefined
}
