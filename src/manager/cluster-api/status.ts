/** Derives the status of a TenantryControlPlane from its VirtualCluster. */
import { parseEndpoint } from '../networking/address.ts'
import { normalizeVersion } from '../api/kubernetes.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { ConditionUpdate } from './conditions.ts'
import type { ControlPlaneSpec, ControlPlaneStatus } from './contract.ts'

/** Returns the numbers of a version such as `v1.37.1`, ignoring a distribution's suffix. */
function parseVersion(version: string): readonly number[] {
  return version
    .replace(/^v/, '')
    .replace(/[-+].*$/, '')
    .split('.')
    .map(Number)
}

export function isOlder(version: string, than: string): boolean {
  const [a, b] = [parseVersion(version), parseVersion(than)]
  const i = a.findIndex((number, index) => number !== b[index])
  return i >= 0 && a[i]! < b[i]!
}

export function describeAvailability({ status }: VirtualCluster): ConditionUpdate {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  // The endpoint of a sleeping cluster answers requests.
  if (status?.phase === 'Sleeping' || (status?.phase === 'Running' && ready?.status === 'True'))
    return ['Available', true, 'Available']
  return ['Available', false, status?.phase ?? 'Pending', ready?.message ?? 'the virtual cluster is being created']
}

/** The own API server has one version, so a newer one needs an upgrade of Tenantry. */
export function describeRollout(requested: string, { status }: VirtualCluster): ConditionUpdate {
  const served = status?.version
  if (served === undefined) return ['RollingOut', false, 'NotRollingOut']
  if (isOlder(served, requested) && status!.kubernetes !== undefined && normalizeVersion(requested) !== undefined) {
    const cause = status!.conditions?.find(
      ({ type, status: value }) => (type === 'VersionApplied' || type === 'SpecValid') && value === 'False',
    )
    const detail = cause?.message ?? `it moves to ${requested} unless spec.virtualCluster or a class sets a version`
    return ['RollingOut', true, 'RollingOut', `the control plane serves ${served}; ${detail}`]
  }
  if (isOlder(served, requested))
    return [
      'RollingOut',
      true,
      'OlderTenantry',
      `the control plane serves ${served}; ${requested} requires an upgrade of Tenantry`,
    ]
  const same = !isOlder(requested, served)
  return [
    'RollingOut',
    false,
    'NotRollingOut',
    same ? '' : `the control plane serves ${served}, which is newer than ${requested}`,
  ]
}

export function getEndpoint({ status }: VirtualCluster): ControlPlaneSpec['controlPlaneEndpoint'] {
  return status?.endpoint === undefined ? undefined : parseEndpoint(status.endpoint)
}

/** Returns the status without conditions. */
export function buildStatus(
  before: ControlPlaneStatus | undefined,
  virtualCluster: VirtualCluster,
): ControlPlaneStatus {
  const { version } = virtualCluster.status ?? {}
  const initialized =
    before?.initialization?.controlPlaneInitialized === true || describeAvailability(virtualCluster)[1]
  return {
    externalManagedControlPlane: true,
    ...(initialized && { initialization: { controlPlaneInitialized: true } }),
    ...(version !== undefined && { versions: [{ version, replicas: 1 }] }),
  }
}
