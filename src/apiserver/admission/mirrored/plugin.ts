/**
 * Rejects changes to objects that a virtual cluster mirrors from its host, where the syncer would ignore or undo the change.
 * Only the syncer and the cluster's own controllers write the mirrored parts.
 */
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { VIEW_ANNOTATION } from '../../cluster-quota/contract.ts'
import { isEngine } from '../../authn/engine.ts'
import { warn } from '../../registry/core.ts'
import { HOST_SERVICE_VIEW, mirrorsHostService } from '../../registry/services/host-service.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../contract.ts'
import { admissionDenied } from '../errors.ts'
import { isAlteredByTenant } from '../reinvocation.ts'
import { findChangedField } from './fields.ts'
import { checkNodeUpdate } from './nodes.ts'
import {
  checkClaimUpdate,
  checkVolumeDeletion,
  checkVolumeUpdate,
  isVolumeResource,
  setDataFinalizer,
} from './volumes.ts'

/** The annotations by which a class is the default. The host decides them. */
const DEFAULT_CLASS_ANNOTATION = /\.kubernetes\.io\/is-default-class$/

const isInternal = (request: AdmissionRequest): boolean => isEngine(request.call.user) && !isAlteredByTenant(request)

/** The rule `fromHost` marks its objects with a label, and all other mirrored objects have an annotation. */
const isFromHost = ({ metadata }: KubeObject): boolean => metadata.labels?.[VIEW_ANNOTATION] === 'shown'
const isMirrored = (object: KubeObject): boolean =>
  object.metadata.annotations?.[VIEW_ANNOTATION] !== undefined || isFromHost(object)

/** The resources that the rule `hostServices` mirrors. An object with its marker is not synced to the host. */
const SERVICE_RESOURCES: ReadonlySet<string> = new Set(['services', 'endpointslices'])
const addsServiceMarker = ({ object, old }: AdmissionRequest): boolean =>
  mirrorsHostService(object) && (old === undefined || !mirrorsHostService(old))

export const mirroredObjects: AdmissionPlugin = {
  name: 'MirroredObjects',
  handles(operation, info, subresource) {
    if (operation === 'CREATE')
      return subresource === '' && (isVolumeResource(info) || SERVICE_RESOURCES.has(info.resource))
    if (operation === 'CONNECT' || (info.group === '' && info.resource === 'pods')) return false
    return subresource === '' || subresource === 'status'
  },
  mutate(request) {
    if (isInternal(request) || request.operation === 'DELETE') return
    if (SERVICE_RESOURCES.has(request.resource.info.resource)) {
      if (addsServiceMarker(request)) delete request.object.metadata.annotations![VIEW_ANNOTATION]
      return
    }
    // A manifest that was exported from a mirrored volume describes a volume of the tenant's own.
    if (request.operation === 'CREATE') delete request.object.metadata.annotations?.[VIEW_ANNOTATION]
    setDataFinalizer(request)
  },
  validate(request) {
    const { old, operation, resource } = request
    if (isInternal(request)) return
    // A webhook may have added the marker after `mutate`.
    if (operation !== 'DELETE' && SERVICE_RESOURCES.has(resource.info.resource) && addsServiceMarker(request))
      throw admissionDenied(
        request,
        `only the syncer sets the annotation ${VIEW_ANNOTATION}: ${HOST_SERVICE_VIEW}; remove it`,
      )
    if (old === undefined) return
    let why: string | undefined
    if (isMirrored(old)) why = operation === 'DELETE' ? checkDeletion(request, old) : checkUpdate(request, old)
    else if (operation === 'UPDATE' && resource.prefix === 'core/persistentvolumeclaims/')
      why = checkClaimUpdate(request, old)
    if (why !== undefined) throw admissionDenied(request, why)
  },
}

function checkDeletion(request: AdmissionRequest, old: KubeObject): string | undefined {
  if (isVolumeResource(request.resource.info)) return checkVolumeDeletion(request, old)
  // A rejection would stop `kubectl delete --all` and the uninstallation of charts.
  warn(request.call, `${old.kind} ${old.metadata.name} mirrors an object of the host cluster and will be created again`)
  return undefined
}

function checkUpdate(request: AdmissionRequest, old: KubeObject): string | undefined {
  const { object, resource } = request
  if (isVolumeResource(resource.info)) return checkVolumeUpdate(request, old)
  if (resource.prefix === 'core/nodes/') return checkNodeUpdate(object, old)
  if (resource.prefix === 'core/resourcequotas/') {
    const field = findChangedField(object, old)
    return (
      field &&
      `${field} shows the quota of the virtual cluster: ask the host administrator to change spec.isolation.quota of the VirtualCluster`
    )
  }
  // Without its marker the object is the tenant's own, and the syncer leaves it alone.
  if (!isMirrored(object)) return undefined
  const field = findChangedField(object, old) ?? findChangedMetadata(object, old)
  const marker = `${isFromHost(old) ? 'label' : 'annotation'} ${VIEW_ANNOTATION}`
  return (
    field &&
    `${field} is mirrored from the host cluster and cannot be changed here: ask the host administrator, create your own ${old.kind} under another name, or remove the ${marker} to stop the mirroring`
  )
}

function findChangedMetadata({ metadata }: KubeObject, old: KubeObject): string | undefined {
  if (isFromHost(old)) return equalJson(metadata.labels, old.metadata.labels) ? undefined : 'metadata.labels'
  const [now, before] = [metadata.annotations ?? {}, old.metadata.annotations ?? {}]
  const key = Object.keys({ ...now, ...before }).find(
    (one) => (one === VIEW_ANNOTATION || DEFAULT_CLASS_ANNOTATION.test(one)) && now[one] !== before[one],
  )
  return key && `metadata.annotations[${key}]`
}
