/**
 * What a volume begins with: another claim, a snapshot, or an object of the tenant's out of which a program of the host fills
 * volumes (a volume populator).
 */
import type { TenantView } from '../../types.ts'
import { isOffered } from '../custom-resource.ts'
import { offersGateways } from '../../policy/host-rules.ts'
import { resolveHostName } from './references.ts'
import { SNAPSHOTS } from './snapshot-api.ts'

/** As `dataSource` and `dataSourceRef` have it. */
export interface Source {
  readonly apiGroup?: string | null
  readonly kind: string
  readonly name: string
  readonly namespace?: string
}

const isClaim = ({ apiGroup, kind }: Source): boolean => (apiGroup ?? '') === '' && kind === 'PersistentVolumeClaim'
const isSnapshot = ({ apiGroup, kind }: Source): boolean => apiGroup === SNAPSHOTS && kind === 'VolumeSnapshot'

/**
 * Returns a source under its name on the host, or undefined while that name is unknown.
 *
 * @param own the namespace of the claim
 */
export function hostSource(source: Source, own: string, view: TenantView): object | undefined {
  const { apiGroup, kind, name, namespace } = source
  const of = namespace || own
  const hostName =
    isClaim(source) || isSnapshot(source)
      ? resolveHostName(view, isClaim(source) ? 'PersistentVolumeClaim' : 'VolumeSnapshot', of, name)
      : view.tenant.placement.name(of, name)
  return hostName === undefined ? undefined : { ...(apiGroup !== undefined && { apiGroup }), kind, name: hostName }
}

/** Why the host makes no volume out of a source; undefined: it does. @param own the namespace of the claim */
export function sourceRefusal(source: Source, own: string, view: TenantView): string | undefined {
  const { kind, name, namespace } = source
  if (!isCarried(source, view)) {
    const what = isClaim(source) || isSnapshot(source) ? 'dataSource' : 'dataSourceRef'
    return `spec.${what} is a ${kind}, out of which the host makes no volumes for this virtual cluster: take a PersistentVolumeClaim or a VolumeSnapshot, or have the host's operator offer the kind`
  }
  if (!namespace || namespace === own) return undefined
  const field = 'spec.dataSourceRef.namespace'
  // All namespaces are one on the host, so that only the tenant's own grants stand between them.
  if (view.tenant.placement.mode !== 'single' || !offersGateways(view.rules))
    return `${field} is ${namespace}, and the host makes volumes only out of what is in the same namespace: make the claim there`
  const group = source.apiGroup ?? ''
  const granted = view.granted(
    { group: '', kind: 'PersistentVolumeClaim', namespace: own },
    { group, kind, namespace, name },
  )
  return granted
    ? undefined
    : `${field} is ${namespace}, where no ReferenceGrant lets a PersistentVolumeClaim of ${own} name ${kind} ${name}: make one there`
}

/** Whether sources of this kind go to the host. */
function isCarried(source: Source, { rules, tenant }: TenantView): boolean {
  if (isClaim(source)) return true
  if (isSnapshot(source)) return rules.volumeSnapshotClasses.length > 0
  return Object.entries(rules.customResources).some(
    ([definition, rule]) =>
      definition.slice(definition.indexOf('.') + 1) === source.apiGroup &&
      rule.kind === source.kind &&
      rule.scope !== 'Cluster' &&
      isOffered(rule, tenant),
  )
}
