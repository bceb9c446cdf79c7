/**
 * The options of an installation as the host stores them. They are in a Secret, because `extraEnv` can hold credentials.
 * The manager's StatefulSet has their digest, which shows whether they still describe the live objects.
 */
import { hash } from 'node:crypto'
import { parseJson } from '../machinery/codec/json.ts'
import { isObject } from '../machinery/json-value.ts'
import type { KubeObject } from '../machinery/object.ts'
import { INSTALLATION_ANNOTATION } from '../manager/api/virtual-cluster.ts'
import { isSetByInstaller } from './managed-fields.ts'
import { OWN_LABELS } from './options.ts'
import type { ChosenOptions } from './values.ts'
import { NAME } from './workload.ts'

export const OPTIONS_SECRET_NAME = `${NAME}-options`
export const DIGEST_ANNOTATION = 'tenantry.dev/options-digest'
const KEY = 'options.json'

export interface StoredOptions {
  /** The version of Tenantry that was installed with these options. */
  readonly version: string
  readonly options: ChosenOptions
}

export const isOptionsSecret = ({ kind, metadata }: KubeObject): boolean =>
  kind === 'Secret' && metadata.name === OPTIONS_SECRET_NAME

/** The component label differs from that of the other objects, so that no release deletes the Secret as a leftover. */
export function buildOptionsSecret({ version, options }: StoredOptions, namespace: string): KubeObject {
  const sorted = Object.fromEntries(Object.entries(options).toSorted(([a], [b]) => (a < b ? -1 : 1)))
  const labels = { [OWN_LABELS.name]: NAME, [OWN_LABELS.managedBy]: 'tenantry', [OWN_LABELS.component]: 'options' }
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: OPTIONS_SECRET_NAME,
      namespace,
      labels: { ...(options['labels'] as object | undefined), ...labels },
      annotations: { ...(options['annotations'] as object | undefined), [INSTALLATION_ANNOTATION]: namespace },
    },
    data: { [KEY]: Buffer.from(JSON.stringify({ version, options: sorted })).toString('base64') },
  }
}

/** Adds the digest to the StatefulSet, and the Secret as the last object. */
export function withStoredOptions(
  objects: readonly KubeObject[],
  options: ChosenOptions,
  { namespace, version }: { readonly namespace: string; readonly version: string },
): KubeObject[] {
  const secret = buildOptionsSecret({ version, options }, namespace)
  const addDigest = ({ metadata }: KubeObject): KubeObject['metadata'] => ({
    ...metadata,
    annotations: { ...metadata.annotations, [DIGEST_ANNOTATION]: computeDigest(secret) },
  })
  return [...objects.map((one) => (one.kind === 'StatefulSet' ? { ...one, metadata: addDigest(one) } : one)), secret]
}

/** Returns undefined if the Secret is damaged. */
export function parseOptionsSecret(secret: KubeObject): StoredOptions | undefined {
  try {
    const { version, options } = parseJson(Buffer.from(getData(secret), 'base64').toString()) as Partial<StoredOptions>
    return typeof version === 'string' && isObject(options) ? { version, options } : undefined
  } catch {
    return undefined
  }
}

/** False after an interrupted upgrade, an edit of the Secret, or an apply by a release that stores no options. */
export function describesManager(secret: KubeObject, manager: KubeObject): boolean {
  return manager.metadata.annotations?.[DIGEST_ANNOTATION] === computeDigest(secret) && hasDigest(manager)
}

const hasDigest = (manager: KubeObject): boolean =>
  manager.metadata.annotations?.[DIGEST_ANNOTATION] !== undefined &&
  isSetByInstaller(manager, 'f:metadata', 'f:annotations', `f:${DIGEST_ANNOTATION}`)

/** The releases that store no options lack `podCIDRs`, so a rollback to one of them cannot repeat that option. */
export function selectUnrepeatable(stored: StoredOptions | undefined, manager: KubeObject | undefined): ChosenOptions {
  const podCIDRs = stored?.options['podCIDRs']
  return podCIDRs === undefined || manager === undefined || hasDigest(manager) ? {} : { podCIDRs }
}

const getData = (secret: KubeObject): string => (secret['data']?.[KEY] ?? '') as string

const computeDigest = (secret: KubeObject): string => hash('sha256', getData(secret), 'hex')
