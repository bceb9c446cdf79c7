/** Finds the ConfigMaps, Secrets and keys that a pod needs and that do not exist, with the messages of the kubelet. Pure. */
import type { KubeObject } from '../../machinery/object.ts'

export type ConfigKind = 'ConfigMap' | 'Secret'

/** Returns a ConfigMap or Secret of the pod's namespace. */
export type FindConfig = (kind: ConfigKind, name: string) => KubeObject | undefined

interface Reference {
  readonly name?: string
  readonly secretName?: string
  readonly key?: string
  readonly items?: readonly { readonly key: string }[]
  readonly optional?: boolean
}

interface Source {
  readonly configMap?: Reference
  readonly secret?: Reference
}

export interface ConfigContainer {
  readonly name: string
  readonly envFrom?: readonly { readonly configMapRef?: Reference; readonly secretRef?: Reference }[]
  readonly env?: readonly {
    readonly valueFrom?: { readonly configMapKeyRef?: Reference; readonly secretKeyRef?: Reference }
  }[]
  readonly volumeMounts?: readonly { readonly name: string }[]
}

export interface ConfigSpec {
  readonly containers: readonly ConfigContainer[]
  readonly initContainers?: readonly ConfigContainer[]
  readonly volumes?: readonly (Source & {
    readonly name: string
    readonly projected?: { readonly sources?: readonly Source[] }
  })[]
}

const notFound = (kind: ConfigKind, name: string): string => `${kind.toLowerCase()} "${name}" not found`
const hasKey = (data: object | undefined, key: string): boolean => data !== undefined && Object.hasOwn(data, key)

/** Returns the message of a `FailedMount` event for each volume that cannot be set up. The kubelet skips unused volumes. */
export function findMountErrors(spec: ConfigSpec, find: FindConfig): string[] {
  const errors: string[] = []
  const isUsed = (volume: string): boolean =>
    [...(spec.initContainers ?? []), ...spec.containers].some(({ volumeMounts = [] }) =>
      volumeMounts.some(({ name }) => name === volume),
    )
  for (const volume of spec.volumes ?? []) {
    if (!isUsed(volume.name)) continue
    for (const { configMap, secret } of volume.projected?.sources ?? [volume]) {
      const error = checkMounted('ConfigMap', configMap, find) ?? checkMounted('Secret', secret, find)
      if (error === undefined) continue
      errors.push(`MountVolume.SetUp failed for volume "${volume.name}" : ${error}`)
      break
    }
  }
  return errors
}

function checkMounted(kind: ConfigKind, reference: Reference | undefined, find: FindConfig): string | undefined {
  if (reference === undefined || reference.optional === true) return undefined
  const name = reference.secretName ?? reference.name ?? ''
  const object = find(kind, name)
  if (object === undefined) return notFound(kind, name)
  const missing = reference.items?.find(({ key }) => !hasKey(object['data'], key) && !hasKey(object['binaryData'], key))
  if (missing === undefined) return undefined
  return kind === 'Secret'
    ? `references non-existent secret key: ${missing.key}`
    : `configmap references non-existent config key: ${missing.key}`
}

/** Returns the message of the `CreateContainerConfigError` that a container gets. */
export function findEnvironmentError(
  container: ConfigContainer,
  namespace: string,
  find: FindConfig,
): string | undefined {
  const check = (kind: ConfigKind, reference: Reference | undefined): string | undefined => {
    if (reference === undefined || reference.optional === true) return undefined
    const { name = '', key } = reference
    const object = find(kind, name)
    if (object === undefined) return notFound(kind, name)
    if (key === undefined || hasKey(object['data'], key)) return undefined
    return `couldn't find key ${key} in ${kind} ${namespace}/${name}`
  }
  for (const { configMapRef, secretRef } of container.envFrom ?? []) {
    const error = check('ConfigMap', configMapRef) ?? check('Secret', secretRef)
    if (error !== undefined) return error
  }
  for (const { valueFrom } of container.env ?? []) {
    const error = check('ConfigMap', valueFrom?.configMapKeyRef) ?? check('Secret', valueFrom?.secretKeyRef)
    if (error !== undefined) return error
  }
  return undefined
}
