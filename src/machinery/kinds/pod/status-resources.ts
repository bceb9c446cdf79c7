/** `allocatedResourcesStatus`: the health of the devices that a kubelet gave to containers. */
import { child, duplicate, index, invalid, notSupported, required, tooLong } from '../../field.ts'
import { parseQuantity, signOf } from '../../quantity.ts'
import { createNameLookup } from '../../lookups.ts'
import type { Errors } from '../checks.ts'
import { entry, isSet, listOf } from '../json.ts'
import type { Json } from '../json.ts'

/** The lists of statuses, with the lists of the containers that they are about. */
export const STATUSES = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const

const HEALTH = ['Healthy', 'Unhealthy', 'Unknown']
const MAX_MESSAGE = 1024
const CLAIM = 'claim:'
const NO_CLAIM =
  "must match one of the container's resource claims as 'claim:<claimName>/<requestName>' when container.resources.claims[*].request is set or 'claim:<claimName>' when it is empty"
const NO_REQUEST = "must match one of the container's resource requests"

/** Each resource in a status must belong to its container. */
export function containerResources(pod: Json, out: Errors): void {
  let isRequested: RequestTest | undefined
  for (const [field, containers] of STATUSES) {
    // Only containers that exist from the beginning get resources of their own.
    if (field === 'ephemeralContainerStatuses') continue
    const findContainer = createNameLookup(listOf(pod.spec[containers]))
    listOf(pod.status?.[field]).forEach((status, i) => {
      if (listOf(status.allocatedResourcesStatus).length === 0) return
      const container: Json = findContainer(status.name)
      const path = child(index(`status.${field}`, i), 'allocatedResourcesStatus')
      listOf(status.allocatedResourcesStatus).forEach((one, j) => {
        const at = index(path, j)
        const name: string = one.name ?? ''
        isRequested ??= createRequestTest(pod.status)
        if (container !== undefined && !isRequested(name, container)) {
          out.push(invalid(child(at, 'name'), name, name.startsWith(CLAIM) ? NO_CLAIM : NO_REQUEST))
        }
        devices(one.resources, child(at, 'resources'), out)
      })
    })
  }
}

type RequestTest = (name: string, container: Json) => boolean

/** Indexes the claims of each container once, because any number of statuses can name the same container. */
function createRequestTest(status: Json): RequestTest {
  const { resourceClaimName = '', requestMappings }: Json = status.extendedResourceClaimStatus ?? {}
  const extendedPrefix = `${CLAIM}${String(resourceClaimName)}/`
  const mappings = Map.groupBy(listOf(requestMappings), ({ containerName }) => containerName)
  const indexes = new Map<Json, { claims: ReadonlySet<string>; extended: ReadonlySet<string> }>()
  return (name, container) => {
    const { requests, claims }: Json = container.resources ?? {}
    if (!name.startsWith(CLAIM)) return isSet(entry(requests, name))
    let known = indexes.get(container)
    if (known === undefined) {
      const mapped = listOf(mappings.get(container.name)).filter(
        ({ requestName = '', resourceName }) => requestName !== '' && isMore(entry(requests, resourceName ?? '')),
      )
      known = {
        claims: new Set(listOf(claims).map(({ name: claim = '', request }) => nameOf(claim, request))),
        extended: new Set(mapped.map(({ requestName }) => requestName)),
      }
      indexes.set(container, known)
    }
    if (known.claims.has(name)) return true
    return name.startsWith(extendedPrefix) && known.extended.has(name.slice(extendedPrefix.length))
  }
}

function isMore(quantity: Json): boolean {
  const parsed = isSet(quantity) ? parseQuantity(String(quantity)) : undefined
  return parsed !== undefined && signOf(parsed) !== 0
}

function nameOf(claim: string, request: Json): string {
  return request ? `${CLAIM}${claim}/${String(request)}` : `${CLAIM}${claim}`
}

function devices(list: Json, path: string, out: Errors): void {
  const seen = new Set<string>()
  listOf(list).forEach(({ resourceID = '', health = '', message }, i) => {
    const at = index(path, i)
    if (!HEALTH.includes(health)) out.push(notSupported(child(at, 'health'), health, HEALTH))
    if (message === '') out.push(required(child(at, 'message'), 'must be non-empty if specified'))
    else if (Buffer.byteLength(message ?? '') > MAX_MESSAGE) out.push(tooLong(child(at, 'message'), MAX_MESSAGE))
    if (seen.has(resourceID)) out.push(duplicate(child(at, 'resourceID'), resourceID))
    seen.add(resourceID)
  })
}
