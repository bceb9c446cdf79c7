/** The schemas of references to a key of a ConfigMap or Secret in the namespace of a VirtualCluster. */
export const OBJECT_NAME_SCHEMA = {
  type: 'string',
  minLength: 1,
  maxLength: 253,
  pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
}
export const DATA_KEY_SCHEMA = { type: 'string', minLength: 1, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$' }

const keyReference = (description: string) => ({
  type: 'object',
  description,
  required: ['name', 'key'],
  properties: { name: OBJECT_NAME_SCHEMA, key: DATA_KEY_SCHEMA },
})

export const TEXT_SOURCE_PROPERTIES = {
  configMapKeyRef: keyReference('A key of a ConfigMap in this namespace.'),
  secretKeyRef: keyReference('A key of a Secret in this namespace.'),
}

/** A key of an object in the namespace of the virtual cluster. */
export interface KeyReference {
  readonly name: string
  readonly key: string
}

/** A reference to a ConfigMap key or a Secret key. Exactly one must be set. */
export interface TextSource {
  readonly configMapKeyRef?: KeyReference
  readonly secretKeyRef?: KeyReference
}

/** What a key takes besides its text. */
const KEY_BYTES = 64

/** Returns the size with which the `data` of a referenced object counts. */
export const measureData = (data: Readonly<Record<string, string>>): number =>
  Object.entries(data).reduce((sum, [key, value]) => sum + KEY_BYTES + key.length + Buffer.byteLength(value), 0)
