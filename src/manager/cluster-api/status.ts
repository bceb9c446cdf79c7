/** Derives the status of a TenantryControlPlane from its VirtualCluster. */
import { partsOf } from '../networking/address.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { Told } from './conditions.ts'
import type { ControlPlaneSpec, ControlPlaneStatus } from './contract.ts'

/** Returns the numbers of a version such as `v1.37.1`, ignoring a distribution's suffix. */
function numbersOf(version: string): readonly number[] {
  return version.replace(/^v/, '').replace(/[-+].*$/, '').split('.').map(Number) // prettier-ignore
}

export function isOlder(version: string, than: string): boolean {
  const [a, b] = [numbersOf(version), numbersOf(than)]
  const i = a.findIndex((number, index) => number !== b[index])
  return i >= 0 && a[i]! < b[i]!
}

export function availability({ status }: VirtualCluster): Told {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  if (status?.phase === 'Running' && ready?.status === 'True') return ['Available', true, 'Available']
  return ['Available', false, status?.phase ?? 'Pending', ready?.message ?? 'the virtual cluster is being created']
}

/** Each Tenantry version serves one Kubernetes version, so a newer one needs an upgrade of Tenantry. */
export function rollout(requested: string, served: string | undefined): Told {
  if (served === undefined) return ['RollingOut', false, 'NotRollingOut']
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

export function endpointOf({ status }: VirtualCluster): ControlPlaneSpec['controlPlaneEndpoint'] {
  return status?.endpoint === undefined ? undefined : partsOf(status.endpoint)
}

/** Returns the status without conditions. */
export function statusOf(before: ControlPlaneStatus | undefined, virtualCluster: VirtualCluster): ControlPlaneStatus {
  const { version } = virtualCluster.status ?? {}
  const initialized = before?.initialization?.controlPlaneInitialized === true || availability(virtualCluster)[1]
  return {
    externalManagedControlPlane: true,
    ...(initialized && { initialization: { controlPlaneInitialized: true } }),
    ...(version !== undefined && { versions: [{ version, replicas: 1 }] }),
  }
}
