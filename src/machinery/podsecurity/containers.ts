/** Helpers shared by the Pod Security checks. */
import type { KubeObject } from '../object.ts'

/** The checked parts of a pod or pod template. Absent fields are undefined. */
export interface PodSecurityInput {
  readonly annotations: Readonly<Record<string, string>>
  readonly spec: KubeObject['spec']
  /** Init, regular and ephemeral containers. */
  readonly containers: readonly KubeObject['container'][]
}

/** Why a pod does not meet a standard. */
export interface Violation {
  /** Short: `privileged`. */
  readonly reason: string
  readonly detail: string
}

export function toSecurityInput(pod: {
  metadata?: { annotations?: Record<string, string> }
  spec?: unknown
}): PodSecurityInput {
  const spec: KubeObject['spec'] = pod.spec ?? {}
  const containers = [
    ...(spec.initContainers ?? []),
    ...(spec.containers ?? []),
    ...(spec.ephemeralContainers ?? []),
  ] as KubeObject['container'][]
  return { annotations: pod.metadata?.annotations ?? {}, spec, containers }
}

export function quoted(items: readonly string[]): string {
  return items.map((item) => `"${item}"`).join(', ')
}

export function plural(word: string, count: number, more = `${word}s`): string {
  return count === 1 ? word : more
}

export function sorted(items: Iterable<string>): string[] {
  return [...new Set(items)].toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0))
}

export function names(containers: readonly KubeObject['container'][]): string[] {
  return containers.map(({ name }) => String(name ?? ''))
}

/** `container "a"`, `containers "a", "b"` */
export function formatContainers(containers: readonly KubeObject['container'][]): string {
  return `${plural('container', containers.length)} ${quoted(names(containers))}`
}

/** `pod and containers "a", "b"`; undefined for none. */
export function formatSetters(pod: boolean, containers: readonly KubeObject['container'][]): string | undefined {
  const parts = [...(pod ? ['pod'] : []), ...(containers.length > 0 ? [formatContainers(containers)] : [])]
  return parts.length === 0 ? undefined : parts.join(' and ')
}

/** Names the pod and containers whose security context is `bad`, for the start of a message. */
export function offenders(
  { spec, containers }: PodSecurityInput,
  bad: (context: KubeObject['securityContext']) => boolean,
): string | undefined {
  const isBad = (one: KubeObject['spec']): boolean => one.securityContext !== undefined && bad(one.securityContext)
  return formatSetters(isBad(spec), containers.filter(isBad))
}
