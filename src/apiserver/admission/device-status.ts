/**
 * Authorizes writes to the status of a ResourceClaim. Changing the allocation or the reservations requires `update` or
 * `patch` on `resourceclaims/binding`. Changing a driver's device status requires `arbitrary-node:update` (any node) or
 * `associated-node:update` (the caller's node) on `resourceclaims/driver`. Upstream checks this during claim validation
 * (DRAResourceClaimGranularStatusAuthorization); here it is a plug-in, because validation has no authorizer.
 */
import type { FieldError } from '../../machinery/field.ts'
import { forbidden } from '../../machinery/field.ts'
import { sameAs } from '../../machinery/kinds/equal.ts'
import { same } from '../../machinery/kinds/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import type { NodeSelector } from '../../machinery/types/kinds.ts'
import { NODE_NAME_EXTRA, accountOf } from '../authn/username.ts'
import { forbidden as buildForbidden } from '../authz/forbidden.ts'
import type { Attributes } from '../contract.ts'
import type { AdmissionPlugin, AdmissionRequest } from './contract.ts'

const GROUP = 'resource.k8s.io'
const CLAIMS = 'resourceclaims'

interface Device {
  readonly driver?: string
  readonly pool?: string
  readonly device?: string
  readonly shareID?: string
}

interface Status {
  readonly allocation?: { readonly nodeSelector?: NodeSelector }
  readonly reservedFor?: readonly object[]
  readonly devices?: readonly Device[]
}

export const deviceStatus: AdmissionPlugin = {
  name: 'DeviceStatus',
  handles: (operation, info, subresource) =>
    operation === 'UPDATE' && subresource === 'status' && info.group === GROUP && info.resource === CLAIMS,
  validate(request) {
    const [now, old] = [statusOf(request.object), statusOf(request.old)]
    const wrong = [...binding(request, now, old)]
    // Without an allocation there are no devices to report on.
    if (now.allocation !== undefined) wrong.push(...drivers(request, now, old))
    if (wrong.length === 0) return
    throw errors.invalid({ group: GROUP, kind: 'ResourceClaim' }, request.object.metadata.name ?? '', wrong)
  },
}

const statusOf = (object: KubeObject | undefined): Status => object?.['status'] ?? {}

/** Returns the reason for a denial, or undefined if the user is allowed. */
function denialOf({ call, state, requested }: AdmissionRequest, what: Partial<Attributes>): string | undefined {
  const { version } = requested.info
  const attributes: Attributes = { user: call.user, verb: '', group: GROUP, version, resource: CLAIMS, ...what }
  const { allowed, reason } = state.authorizer.authorize(attributes)
  return allowed ? undefined : buildForbidden(attributes, reason).message
}

function binding(request: AdmissionRequest, now: Status, old: Status): FieldError[] {
  const allocation = 'io.k8s.api.resource.v1.AllocationResult'
  const [is, was] = [now.allocation, old.allocation]
  const kept = (is === undefined) === (was === undefined) && sameAs(allocation, is, was)
  if (kept && same(now.reservedFor, old.reservedFor)) return []
  const { verb = 'update' } = request
  const why = denialOf(request, { verb, subresource: 'binding' })
  if (why === undefined) return []
  const what = `changing status.allocation or status.reservedFor requires resource="resourceclaims/binding", verb="${verb}" permission`
  return [forbidden('status.allocation', `${what}: ${why}`)]
}

function drivers(request: AdmissionRequest, now: Status, old: Status): FieldError[] {
  const { verb: requestVerb = 'update' } = request
  const own = isAtNode(request, nodeOf(now)) ? [`associated-node:${requestVerb}`] : []
  const verbs = [...own, `arbitrary-node:${requestVerb}`]
  return changedDrivers(now, old).flatMap((name) => {
    const attributes = { subresource: 'driver', namespace: request.namespace, name }
    let first: string | undefined
    for (const verb of verbs) {
      const why = denialOf(request, { ...attributes, verb })
      if (why === undefined) return []
      first ??= why
    }
    const what = `changing status.devices requires resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission`
    return [forbidden('status.devices', `${what}: ${first}`)]
  })
}

/** The drivers whose device status changed, sorted. */
function changedDrivers(now: Status, old: Status): string[] {
  const keyOf = ({ driver, pool, device, shareID }: Device) => JSON.stringify([driver, pool, device, shareID ?? ''])
  const left = new Map((old.devices ?? []).map((device) => [keyOf(device), device]))
  const found = new Set<string>()
  for (const device of now.devices ?? []) {
    const key = keyOf(device)
    const before = left.get(key)
    left.delete(key)
    if (before === undefined || !same(before, device)) found.add(device.driver ?? '')
  }
  for (const { driver } of left.values()) found.add(driver ?? '')
  return [...found].sort()
}

/** The node that an allocation is for; undefined if it is not limited to one node. */
function nodeOf({ allocation }: Status): string | undefined {
  const terms = allocation?.nodeSelector?.nodeSelectorTerms ?? []
  const [{ matchExpressions = [], matchFields = [] } = {}] = terms
  const [field] = matchFields
  if (terms.length !== 1 || matchExpressions.length > 0 || matchFields.length !== 1) return undefined
  const { key, operator, values = [] } = field!
  return key === 'metadata.name' && operator === 'In' && values.length === 1 ? values[0] : undefined
}

/** Whether the request comes from a service account whose token is bound to the node. */
function isAtNode({ call: { user } }: AdmissionRequest, node: string | undefined): boolean {
  if (node === undefined || accountOf(user.name) === undefined) return false
  const names = user.extra?.[NODE_NAME_EXTRA] ?? []
  return names.length === 1 && names[0] === node
}
