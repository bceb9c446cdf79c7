/** The options of a manager that decide which specs it accepts. The manager publishes them on its Lease, for dry runs. */
import { parseJson } from '../../machinery/codec/json.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'

export const CAPABILITIES_ANNOTATION = 'tenantry.dev/capabilities'

/** Each renewal of the Lease writes the annotation. */
const MAX_DEFAULTS_LENGTH = 16 << 10

/** What a manager applies to a virtual cluster whose spec and class set nothing. */
export interface TenantDefaults {
  /** The manager's `IsolationDefaults`. */
  readonly isolation?: object | undefined
  readonly rules?: Partial<HostRules>
}

export const omitIfLarge = (defaults: TenantDefaults): TenantDefaults | undefined =>
  JSON.stringify(defaults).length > MAX_DEFAULTS_LENGTH ? undefined : defaults

export interface Capabilities {
  /** Whether the profile `sandboxed` has a default RuntimeClass. */
  readonly sandbox: boolean
  /** Whether `isolation.services: node` is available. */
  readonly nodeServices: boolean
  /** Whether `worker: dedicated` is available. @default unknown */
  readonly workers?: boolean
  /** The only namespaces that the manager serves. @default all */
  readonly namespaces?: readonly string[] | undefined
  /** @default unknown */
  readonly defaults?: TenantDefaults | undefined
}

/** Returns undefined for a manager of an earlier release. */
export function readCapabilities({ metadata }: KubeObject): Capabilities | undefined {
  try {
    const value = parseJson(metadata.annotations?.[CAPABILITIES_ANNOTATION] ?? 'null')
    if (!isObject(value)) return undefined
    const { sandbox, nodeServices, workers, namespaces, defaults } = value
    const scope = Array.isArray(namespaces) && { namespaces: namespaces.map(String) }
    return {
      sandbox: sandbox === true,
      nodeServices: nodeServices === true,
      workers: workers === true,
      ...scope,
      ...(isObject(defaults) && { defaults }),
    }
  } catch {
    // Every user who may create a Lease can write the annotation.
    return undefined
  }
}
