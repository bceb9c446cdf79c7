/**
 * Restricts a node's token requests: the token must be bound to a pod on that node, for an audience that the pod uses.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import type { Volume } from '../../../machinery/types/kinds.ts'
import type { AdmissionRequest } from '../contract.ts'
import { admissionDenied } from '../errors.ts'
import { isNodeAuthorized } from './extra-permissions.ts'

export function checkToken(request: AdmissionRequest, node: string): void {
  const { operation, subresource, object, namespace, state } = request
  if (operation !== 'CREATE' || subresource !== 'token') return
  const spec = object['spec'] ?? {}
  const ref = spec.boundObjectRef as { apiVersion?: string; kind?: string; name?: string; uid?: string } | undefined
  if (ref?.apiVersion !== 'v1' || ref.kind !== 'Pod' || (ref.name ?? '') === '') {
    throw admissionDenied(request, 'node requested token not bound to a pod')
  }
  if ((ref.uid ?? '') === '') throw admissionDenied(request, 'node requested token with a pod binding without a uid')
  const pod = state.find('', 'pods', namespace, ref.name!)
  if (pod === undefined) throw errors.notFound({ group: '', resource: 'pods' }, ref.name!)
  if (pod.metadata.uid !== ref.uid) {
    const text = `the UID in the bound object reference (${ref.uid}) does not match the UID in record`
    throw admissionDenied(request, `${text}. The object might have been deleted and then recreated`)
  }
  if (pod['spec']?.nodeName !== node) {
    throw admissionDenied(request, 'node requested token bound to a pod scheduled on a different node')
  }
  checkAudience(request, pod, (spec.audiences ?? []) as readonly string[])
}

function checkAudience(request: AdmissionRequest, pod: KubeObject, audiences: readonly string[]): void {
  if (audiences.length > 1) throw admissionDenied(request, 'node may only request 0 or 1 audiences')
  const audience = audiences[0] ?? ''
  const { used, failed } = usesAudience(request, pod, audience)
  if (used) return
  if (failed.length > 0) {
    const why = failed.length === 1 ? failed[0]! : `[${failed.join(', ')}]`
    throw admissionDenied(request, `error validating audience ${JSON.stringify(audience)}: ${why}`)
  }
  if (isNodeAuthorized(request, 'request-serviceaccounts-token-audience', audience, request.name)) return
  const text = `${request.call.user.name} is not authorized to request tokens for audience ${JSON.stringify(audience)}`
  throw admissionDenied(request, text)
}

/** Whether a projected token of the pod, or the CSI driver of one of its volumes, uses the audience. */
function usesAudience(
  { state, namespace }: AdmissionRequest,
  pod: KubeObject,
  audience: string,
): { readonly used: boolean; readonly failed: readonly string[] } {
  const failed: string[] = []
  const find = (group: string, resource: string, space: string, name: string): KubeObject | undefined => {
    const found = state.find(group, resource, space, name)
    if (found === undefined) failed.push(errors.notFound({ group, resource }, name).message)
    return found
  }
  const driverOf = (volume: Volume): string | undefined => {
    if (volume.csi !== undefined) return volume.csi.driver
    const claimName =
      volume.ephemeral?.volumeClaimTemplate === undefined
        ? volume.persistentVolumeClaim?.claimName
        : `${pod.metadata.name}-${volume.name}`
    if (claimName === undefined) return undefined
    const claim = find('', 'persistentvolumeclaims', namespace, claimName)
    if (claim === undefined) return undefined
    return find('', 'persistentvolumes', '', claim['spec']?.volumeName ?? '')?.['spec']?.csi?.driver
  }
  const checked = new Set<string>()
  for (const volume of (pod['spec']?.volumes ?? []) as readonly Volume[]) {
    const sources = volume.projected?.sources ?? []
    const token = sources.some(
      ({ serviceAccountToken }) =>
        serviceAccountToken !== undefined && (serviceAccountToken.audience ?? '') === audience,
    )
    if (token) return { used: true, failed }
    const name = driverOf(volume)
    if (name === undefined || name === '' || checked.has(name)) continue
    const driver = find('storage.k8s.io', 'csidrivers', '', name)
    // A missing driver is reported for each volume.
    if (driver === undefined) continue
    checked.add(name)
    const requests = (driver['spec']?.tokenRequests ?? []) as readonly { readonly audience?: string }[]
    if (requests.some((one) => (one.audience ?? '') === audience)) return { used: true, failed }
  }
  return { used: false, failed }
}
