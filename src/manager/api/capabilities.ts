/** The options of a manager that decide which specs it accepts. The manager publishes them on its Lease, for dry runs. */
import { parseJson } from '../../machinery/codec/json.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'

export const CAPABILITIES_ANNOTATION = 'tenantry.dev/capabilities'

export interface Capabilities {
  /** Whether the profile `sandboxed` has a default RuntimeClass. */
  readonly sandbox: boolean
  /** Whether `isolation.services: node` is available. */
  readonly nodeServices: boolean
  /** The only namespaces that the manager serves. @default all */
  readonly namespaces?: readonly string[] | undefined
}

/** Returns undefined for a manager of an earlier release. */
export function readCapabilities({ metadata }: KubeObject): Capabilities | undefined {
  try {
    const value = parseJson(metadata.annotations?.[CAPABILITIES_ANNOTATION] ?? 'null')
    if (!isObject(value)) return undefined
    const { sandbox, nodeServices, namespaces } = value
    const scope = Array.isArray(namespaces) && { namespaces: namespaces.map(String) }
    return { sandbox: sandbox === true, nodeServices: nodeServices === true, ...scope }
  } catch {
    // Every user who may create a Lease can write the annotation.
    return undefined
  }
}
