/** Why a pod may not go to the host. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Level } from '../../../machinery/podsecurity/policy.ts'
import type { Pod, PodSpec, Volume } from '../../../machinery/types/generated/kinds.ts'
import { violations } from '../../policy/pod-security.ts'
import type { HostRules } from '../../policy/host-rules.ts'
import type { TenantView } from '../../types.ts'
import { checkDaemonPod } from './autoscaling.ts'
import { POD_FIELDS } from './fields.ts'
import { runtimeRefusal } from './runtime.ts'

/** Why a pod may not go to the host; what it refers to stays in the tenant then, too. */
export function refusal(pod: KubeObject, level?: Level): string | undefined {
  const wrong = violations(pod, level)
  if (wrong.length > 0) return `the pod breaks the host's isolation rules: ${wrong.join('; ')}`
  return undefined
}

interface Known {
  readonly level: Level | undefined
  readonly why: string | undefined
}
const known = new WeakMap<KubeObject, Known>()

/** The same of a pod as it is stored, which never changes: it is asked about when it comes, and when it goes to the host. */
export function storedRefusal(pod: KubeObject, level?: Level): string | undefined {
  let found = known.get(pod)
  if (found === undefined || found.level !== level) known.set(pod, (found = { level, why: refusal(pod, level) }))
  return found.why
}

/** Why a pod that is not on the host stays in the virtual cluster, and what it refers to with it. */
export function withheld(
  pod: KubeObject,
  view: Pick<TenantView, 'walls' | 'rules' | 'runtimes' | 'class'>,
): string | undefined {
  const { walls, rules } = view
  return (
    storedRefusal(pod, walls.podSecurity) ?? unoffered(pod, rules) ?? undriven(pod, rules) ?? runtimeRefusal(pod, view)
  )
}

/** Kinds of volumes that the host's operator may offer. */
const OFFERED_VOLUMES = POD_FIELDS['Volume']!.offered!.split(' ').filter((kind) => kind !== 'csi') as (keyof Volume)[]

/** Storage outside and devices, which no new pod may name unless the host's operator offers them. */
export function unoffered(pod: KubeObject, rules: HostRules): string | undefined {
  const { resourceClaims = [], volumes = [] } = (pod as Pod).spec
  if (resourceClaims.length > 0 && rules.deviceClasses.length === 0)
    return "spec.resourceClaims would claim devices, of which the host's operator offers none (rule deviceClasses): ask for extended resources"
  for (const [i, volume] of volumes.entries()) {
    const kind = OFFERED_VOLUMES.find((one) => volume[one] !== undefined)
    if (kind !== undefined && !rules.volumes.includes(kind))
      return `spec.volumes[${i}].${kind} names storage outside, which the host's operator does not offer (rule volumes): use a claim; ${offered(rules.volumes)}`
  }
  return checkDaemonPod(pod, rules)
}

/** The CSI driver of an inline volume that is not offered: as on nodes without this driver, its pod waits. */
export function undriven(pod: KubeObject, { csiDrivers }: HostRules): string | undefined {
  const volumes = (pod as Pod).spec.volumes ?? []
  const at = volumes.findIndex(({ csi }) => csi !== undefined && !csiDrivers.includes(csi.driver))
  if (at < 0) return undefined
  return `spec.volumes[${at}] is an inline volume of the CSI driver ${volumes[at]!.csi!.driver}, which the host's operator does not offer (rule csiDrivers); ${offered(csiDrivers)}`
}

function offered(names: readonly string[]): string {
  return names.length === 0 ? 'none is' : `offered: ${names.join(', ')}`
}

/** Takes debug containers out of a spec that may not be on the host. Answers why. */
export function refuseDebuggers(spec: PodSpec, level?: Level): string[] {
  const told: string[] = []
  spec.ephemeralContainers = (spec.ephemeralContainers ?? []).filter((container) => {
    const wrong = violations({ metadata: {}, spec: { containers: [], ephemeralContainers: [container] } }, level)
    if (wrong.length > 0)
      told.push(`the container ${container.name} breaks the host's isolation rules: ${wrong.join('; ')}`)
    return wrong.length === 0
  })
  return told
}
