/** Separates the Secrets and Helm values of `spec.init` from a VirtualCluster that no host has validated yet. */
import { decodeUserFile } from '../machinery/codec/user-file.ts'
import { isObject } from '../machinery/json-value.ts'
import type { StringMap } from '../machinery/object.ts'
import { MAX_INIT_ENTRIES, type InitChart, type InitManifest, type InitSpec } from '../manager/api/init.ts'
import type { TextSource } from '../manager/api/key-reference.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'

/** The limit of Kubernetes for the values of one Secret. */
const MAX_SECRET_BYTES = 1 << 20
/** In the output of `kubectl get`, this annotation repeats the spec. */
const LAST_APPLIED_ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration'

export interface Separated {
  /** Refers to the Secret in place of the content. */
  readonly object: VirtualCluster
  /** The data of the Secret, in base64. */
  readonly data: StringMap
}

const toList = <T>(list: readonly T[] | undefined): readonly T[] => (Array.isArray(list) ? list : [])

/** An object of another kind may embed a Secret, as a template. */
function containsSecret(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (isObject(value) && value['kind'] === 'Secret' && ('data' in value || 'stringData' in value)) return true
  return Object.values(value).some(containsSecret)
}

function tryDecode(text: string): unknown[] | undefined {
  try {
    return decodeUserFile(text)
  } catch {
    // The manager reports the syntax error.
    return undefined
  }
}

function hasInlineSecret(manifest: InitManifest | null): boolean {
  if (typeof manifest?.inline !== 'string') return false
  return tryDecode(manifest.inline)?.some(containsSecret) ?? manifest.inline.includes('Secret')
}

const hasInlineValues = (chart: InitChart | null): boolean =>
  typeof chart?.values === 'string' && chart.values.trim() !== ''

/** Returns the paths of the fields that hold Secrets or Helm values in clear text. */
export function listExposedFields(init: InitSpec | undefined): string[] {
  return [
    ...toList(init?.manifests).flatMap((one, i) => (hasInlineSecret(one) ? `spec.init.manifests[${i}].inline` : [])),
    ...toList(init?.charts).flatMap((one, i) => (hasInlineValues(one) ? `spec.init.charts[${i}].values` : [])),
  ]
}

/** Reports who can read the Secrets and Helm values that the object has, if it has any. */
export function warnIfExposed(
  { metadata, spec }: Pick<VirtualCluster, 'metadata'> & { readonly spec: { readonly init?: InitSpec } },
  advice: string,
  notify: (line: string) => void,
): void {
  const fields = listExposedFields(spec.init)
  if (fields.length > 0)
    notify(
      `warning: VirtualCluster "${metadata.name!}" has Secrets or Helm values in clear text in ${fields.join(', ')}. Every user who may get or list VirtualClusters in namespace "${metadata.namespace!}" can read them. ${advice}`,
    )
}

/**
 * A manifest moves as a whole, so that its position and its digest stay. Only if the result exceeds the size of a Secret
 * do its other objects remain inline. A chart has a single `valuesFrom`, so values next to one remain too.
 */
export function separateSecrets(object: VirtualCluster, secretName: string): Separated {
  const manifests = toList(object.spec.init?.manifests)
  const whole = moveEntries(object, manifests, secretName)
  const bytes = Object.values(whole.data).reduce((sum, value) => sum + Buffer.byteLength(value, 'base64'), 0)
  if (bytes <= MAX_SECRET_BYTES) return whole
  const parts = manifests.flatMap(splitManifest)
  return parts.length > MAX_INIT_ENTRIES ? whole : moveEntries(object, parts, secretName)
}

/** The Secrets come last, because the other objects may include their namespaces. */
function splitManifest(manifest: InitManifest): InitManifest[] {
  const objects = hasInlineSecret(manifest) ? tryDecode(manifest.inline!) : undefined
  if (objects === undefined) return [manifest]
  return [objects.filter((one) => !containsSecret(one)), objects.filter(containsSecret)]
    .filter((items) => items.length > 0)
    .map((items) => ({ ...manifest, inline: JSON.stringify({ kind: 'List', items }) }))
}

function moveEntries(object: VirtualCluster, given: readonly InitManifest[], name: string): Separated {
  const data: Record<string, string> = {}
  const move = (key: string, text: string): TextSource => {
    data[key] = Buffer.from(text).toString('base64')
    return { secretKeyRef: { name, key } }
  }
  // An entry with a second field stays, so that the host rejects it.
  const manifests = given.map((one, i) =>
    hasInlineSecret(one) && Object.keys(one).length === 1 ? move(`manifest-${i}`, one.inline!) : one,
  )
  const charts = toList(object.spec.init?.charts).map((chart, i) => {
    if (!hasInlineValues(chart) || chart.valuesFrom) return chart
    const { values, ...rest } = chart
    return { ...rest, valuesFrom: move(`values-${i}`, values!) }
  })
  const init = { ...object.spec.init, ...(manifests.length > 0 && { manifests }), ...(charts.length > 0 && { charts }) }
  const { [LAST_APPLIED_ANNOTATION]: _, ...annotations } = object.metadata.annotations ?? {}
  return { object: { ...object, metadata: { ...object.metadata, annotations }, spec: { ...object.spec, init } }, data }
}
