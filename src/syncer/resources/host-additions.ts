/**
 * Keeps what admission webhooks and controllers of the host have added to the body of an object. Each host object carries a
 * fingerprint of the body that the syncer wrote, and descriptors compare the host object with the merged body.
 */
import { parseJson } from '../../machinery/codec/json.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { FIELDS_ANNOTATION, isApplied } from '../translate/last-applied.ts'
import { descriptors, type SyncedKind } from './registry.ts'
import { SERVICE_FIELDS } from './service/service.ts'
import { mergeThreeWay, takeFingerprint } from '../translate/merge/three-way.ts'

type Body = Record<string, unknown>

/** The descriptors of these kinds write single fields only, and know themselves which of them the tenant changed. */
const UNTRACKED_KINDS: ReadonlySet<string> = new Set<SyncedKind>([
  'Pod',
  'PersistentVolumeClaim',
  'VolumeSnapshot',
  'ResourceClaim',
])
/** All annotations of an object share 256 KiB. The fingerprint of a larger body describes fewer levels. */
const MAX_FINGERPRINT_CHARS = 48 * 1024
const DEPTHS = [16, 6, 4, 3, 2, 1]
const NON_BODY_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata', 'status'])
const ALLOCATED_SERVICE_FIELDS = SERVICE_FIELDS.ServiceSpec.given.split(' ')

/** Custom resources are handed to operators of the host, which may change any value in them. */
const tracksValues = (kind: SyncedKind): boolean => !Object.hasOwn(descriptors, kind)

/** Adds the fingerprint annotation to a translated object. */
export function recordFields(kind: SyncedKind, desired: KubeObject): void {
  if (!UNTRACKED_KINDS.has(kind))
    desired.metadata.annotations![FIELDS_ANNOTATION] = formatRecord(kind, bodyOf(kind, desired))
}

/** Returns the desired object with the additions of the host. */
export function keepHostAdditions(kind: SyncedKind, desired: KubeObject, host: KubeObject): KubeObject {
  if (UNTRACKED_KINDS.has(kind)) return desired
  const stored = parseRecord(host)
  // An object of an earlier release has no fingerprint. While it is unchanged, the desired body is the one written last.
  const record = stored ?? (isApplied(desired, host) ? parseRecord(desired) : undefined)
  if (record === undefined) return desired
  const [depth, last] = record
  const [wanted, actual] = [bodyOf(kind, desired), bodyOf(kind, host)]
  // The keys of a ConfigMap or Secret are independent, so those of the host outlive the tenant's last one.
  const emptied = kind === 'ConfigMap' || kind === 'Secret' ? ['data', 'binaryData'].filter((one) => one in actual) : []
  for (const field of emptied) wanted[field] ??= {}
  const merged = mergeThreeWay(last, wanted, actual, { depth, tracksValues: tracksValues(kind) })
  const body = merged.value as Body
  const annotations = { ...desired.metadata.annotations, [FIELDS_ANNOTATION]: formatRecord(kind, merged.owned) }
  // An upgrade writes no object for the sake of the fingerprint alone, unless there are additions to protect.
  if (stored === undefined && equalJson(body, wanted)) Reflect.deleteProperty(annotations, FIELDS_ANNOTATION)
  if (kind === 'Service') restoreAllocated(body['spec'] as Body, desired['spec'])
  return { ...desired, ...body, metadata: { ...desired.metadata, annotations } }
}

function formatRecord(kind: SyncedKind, body: unknown): string {
  for (const depth of DEPTHS) {
    const text = JSON.stringify([depth, takeFingerprint(body, { depth, tracksValues: tracksValues(kind) })])
    if (text.length <= MAX_FINGERPRINT_CHARS) return text
  }
  return '[0,""]'
}

/** The annotation is on the host object, where another writer may have changed it. */
function parseRecord({ metadata }: KubeObject): readonly [depth: number, fingerprint: unknown] | undefined {
  const text = metadata.annotations?.[FIELDS_ANNOTATION]
  if (text === undefined) return undefined
  try {
    const [depth, fingerprint] = parseJson(text) as unknown as [number, unknown]
    return DEPTHS.includes(depth) && fingerprint !== undefined ? [depth, fingerprint] : undefined
  } catch {
    return undefined
  }
}

/** Omits a Service's addresses and node ports. They are synced in both directions, by the rules of its descriptor. */
function bodyOf(kind: SyncedKind, object: KubeObject): Body {
  const body = Object.fromEntries(Object.entries(object).filter(([key]) => !NON_BODY_FIELDS.has(key))) as Body
  if (kind !== 'Service') return body
  const spec = Object.fromEntries(
    Object.entries(object['spec']).filter(([key]) => !ALLOCATED_SERVICE_FIELDS.includes(key)),
  )
  spec['ports'] = object['spec'].ports?.map(({ nodePort: _nodePort, ...port }: Body) => port)
  return { spec }
}

function restoreAllocated(spec: Body, desired: KubeObject['spec']): void {
  for (const field of ALLOCATED_SERVICE_FIELDS) if (desired[field] !== undefined) spec[field] = desired[field]
  const keyOf = ({ port, protocol = 'TCP' }: Body): string => JSON.stringify([port, protocol])
  const nodePorts = new Map(((desired.ports ?? []) as Body[]).map((port) => [keyOf(port), port['nodePort']]))
  if (spec['ports'] !== undefined)
    spec['ports'] = (spec['ports'] as Body[]).map((port) => {
      const nodePort = nodePorts.get(keyOf(port))
      return nodePort === undefined ? port : { ...port, nodePort }
    })
  // The host accepts these fields on a load balancer only.
  if (desired.type !== 'LoadBalancer')
    for (const field of Object.keys(spec)) if (/loadBalancer/i.test(field)) spec[field] = desired[field]
}
