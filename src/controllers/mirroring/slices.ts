/** Computes the EndpointSlices that mirror a manually managed Endpoints object. Pure. */
import { isIP } from 'node:net'
import type { KubeObject } from '../../machinery/object.ts'
import type { EndpointAddress, Endpoint, Endpoints as ApiEndpoints } from '../../machinery/types/kinds.ts'
import { MANAGED_BY, SERVICE_NAME } from '../endpoints/slices.ts'
import { annotation, controllerReference, label, sameValue } from '../meta.ts'

export const MANAGER = 'endpointslicemirroring-controller.k8s.io'
/** Maximum number of mirrored addresses per subset. */
const MOST = 1000
const UNMIRRORED = new Set([
  'endpoints.kubernetes.io/last-change-trigger-time',
  'kubectl.kubernetes.io/last-applied-configuration',
])

export type Endpoints = KubeObject & Pick<ApiEndpoints, 'subsets'>

export interface MirrorSlice extends KubeObject {
  addressType: string
  endpoints?: Endpoint[] | null
  ports?: { name?: string; port?: number; protocol?: string; appProtocol?: string }[] | null
}

export interface MirrorChanges {
  readonly create: MirrorSlice[]
  readonly update: MirrorSlice[]
  readonly delete: MirrorSlice[]
}

/** Legacy leader election locks and Endpoints that opt out are not mirrored. */
export function isMirrored(endpoints: Endpoints): boolean {
  if (label(endpoints, 'endpointslice.kubernetes.io/skip-mirror') === 'true') return false
  return annotation(endpoints, 'control-plane.alpha.kubernetes.io/leader') === undefined
}

/** Computes the changes from the existing slices to the desired ones. Without `endpoints`, all slices are deleted. */
export function mirrorChanges(endpoints: Endpoints | undefined, existing: readonly MirrorSlice[]): MirrorChanges {
  const changes: MirrorChanges = { create: [], update: [], delete: [] }
  const left = new Set(existing)
  const byKey = Map.groupBy(existing, keyOf)
  for (const wanted of endpoints === undefined ? [] : slicesOf(endpoints)) {
    const alike = byKey.get(keyOf(wanted))?.[0]
    if (alike === undefined) {
      changes.create.push(wanted)
      continue
    }
    left.delete(alike)
    const { labels, annotations, ownerReferences } = wanted.metadata
    const same =
      sameValue(alike.endpoints, wanted.endpoints) &&
      sameValue(alike.metadata.labels, labels) &&
      sameValue(alike.metadata.annotations ?? {}, annotations ?? {}) &&
      sameValue(alike.metadata.ownerReferences, ownerReferences)
    if (same) continue
    const metadata = { ...alike.metadata, ...wanted.metadata }
    delete metadata.generateName
    if (annotations === undefined) delete metadata.annotations
    changes.update.push({ ...alike, metadata, endpoints: wanted.endpoints! })
  }
  changes.delete.push(...left)
  return changes
}

/** The address type and the ports distinguish the slices of one object. */
function keyOf({ addressType, ports }: MirrorSlice): string {
  const keys = (ports ?? []).map((one) => JSON.stringify([one.name ?? '', one.port, one.protocol, one.appProtocol]))
  return `${addressType} ${keys.toSorted().join()}`
}

function slicesOf(endpoints: Endpoints): MirrorSlice[] {
  const out = new Map<string, MirrorSlice>()
  const metadata = buildMetadata(endpoints)
  for (const { addresses = [], notReadyAddresses = [], ports = [] } of endpoints.subsets ?? []) {
    const all = [
      ...addresses.map((address) => [address, true] as const),
      ...notReadyAddresses.map((address) => [address, false] as const),
    ]
    const byVersion = new Map<number, MirrorSlice>()
    for (const [address, ready] of all.slice(0, MOST)) {
      const version = isIP(address.ip)
      if (version === 0) continue
      let slice = byVersion.get(version)
      if (slice === undefined) {
        const empty = newSlice(metadata, `IPv${version}`, ports)
        const key = keyOf(empty)
        slice = out.get(key) ?? empty
        out.set(key, slice)
        byVersion.set(version, slice)
      }
      slice.endpoints!.push(endpointOf(address, ready))
    }
  }
  for (const slice of out.values()) slice.endpoints = removeDuplicates(slice.endpoints!).slice(0, MOST)
  return [...out.values()]
}

/** As upstream, the address and the uid of the target identify an endpoint, and an entry that is not ready takes precedence. */
function removeDuplicates(endpoints: readonly Endpoint[]): Endpoint[] {
  const groups = Map.groupBy(endpoints, ({ addresses, targetRef }) => `${addresses[0]} ${targetRef?.uid ?? ''}`)
  return Array.from(groups.values(), (group) => group.find(({ conditions }) => !conditions?.ready) ?? group[0]!)
}

function endpointOf({ ip, hostname, nodeName, targetRef }: EndpointAddress, ready: boolean): Endpoint {
  return {
    addresses: [ip],
    conditions: { ready },
    ...((hostname ?? '') === '' ? {} : { hostname: hostname! }),
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(targetRef === undefined ? {} : { targetRef }),
  }
}

/** All slices share this object, because a copy of the labels and annotations for each subset could fill the memory. */
function buildMetadata(endpoints: Endpoints): MirrorSlice['metadata'] {
  const name = endpoints.metadata.name!
  const annotations = Object.entries(endpoints.metadata.annotations ?? {}).filter(([key]) => !UNMIRRORED.has(key))
  return {
    generateName: `${name}-`,
    namespace: endpoints.metadata.namespace!,
    labels: { ...endpoints.metadata.labels, [SERVICE_NAME]: name, [MANAGED_BY]: MANAGER },
    ...(annotations.length === 0 ? {} : { annotations: Object.fromEntries(annotations) }),
    ownerReferences: [controllerReference('v1', 'Endpoints', endpoints)],
  }
}

function newSlice(
  metadata: MirrorSlice['metadata'],
  addressType: string,
  ports: NonNullable<NonNullable<Endpoints['subsets']>[number]['ports']>,
): MirrorSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata,
    addressType,
    endpoints: [],
    ports: ports.map(({ name: portName = '', port, protocol = 'TCP', appProtocol }) => ({
      name: portName,
      port,
      protocol,
      ...(appProtocol === undefined ? {} : { appProtocol }),
    })),
  }
}
