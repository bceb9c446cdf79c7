/**
 * Copies CRDs from the host into virtual clusters: the Gateway API if classes or Gateways are offered, the snapshot API
 * if snapshot classes are offered, and the custom resources in the host rules. A CRD that the tenant created is left
 * unchanged.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../client/contract.ts'
import { ignoreReasons } from '../../client/errors.ts'
import { exemptWrites } from '../../client/middleware/acting.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Tenant, TenantName } from '../types.ts'
import { annotations } from '../identity.ts'
import { isOffered } from '../resources/custom-resource.ts'
import { isMirroredTo } from './objects.ts'
import { GATEWAY_API_GROUP } from '../resources/gateway/field-allowlist.ts'
import { allowsGateways, type HostRules } from '../policy/host-rules.ts'
import type { RuleProblem } from '../policy/tenant-rules.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../resources/storage/snapshot-api.ts'

/** The kinds that tenants can use. */
const GATEWAY_CRDS = [
  'gatewayclasses',
  'gateways',
  'httproutes',
  'grpcroutes',
  'tlsroutes',
  'tcproutes',
  'backendtlspolicies',
  'referencegrants',
].map((plural) => `${plural}.${GATEWAY_API_GROUP}`)
const SNAPSHOT_CRDS = [volumeSnapshots, volumeSnapshotClasses, volumeSnapshotContents].map(
  ({ resource }) => `${resource}.${SNAPSHOT_API_GROUP}`,
)
/** How long the host's CRDs are cached. */
const CACHE_TTL_MS = 60_000
/** The pauses between checks of a new CRD double until they reach this length. */
const MAX_ESTABLISH_PAUSE_MS = 4000
const MIRROR_MARKER = 'host'

/** A CRD of the host, or why it cannot be read. */
type Lookup = KubeObject | 'NotFound' | 'Forbidden'

export class CrdSyncer {
  readonly #host: Client
  readonly #monotonicNow: () => number
  /** By CRD name. */
  readonly #cache = new Map<string, { readonly at: number; readonly found: Promise<Lookup> }>()

  constructor(host: Client, monotonicNow: () => number) {
    this.#host = host
    this.#monotonicNow = monotonicNow
  }

  /**
   * Creates and updates a tenant's copies of the host's CRDs. A copy is never deleted, because its objects would go with it.
   *
   * @param snapshots whether the tenant can use volume snapshots
   */
  async sync(tenant: Tenant, rules: HostRules, snapshots: boolean): Promise<void> {
    const client = exemptWrites(tenant.client)
    const versions = new Map([
      ...(allowsGateways(rules) ? GATEWAY_CRDS : []).map((name) => [name, undefined] as const),
      ...(snapshots ? SNAPSHOT_CRDS : []).map((name) => [name, undefined] as const),
      ...listNamedCrds(tenant, rules).map(({ name, version }) => [name, version] as const),
    ])
    const created: string[] = []
    for (const crd of await Promise.all(versions.keys().map((name) => this.#lookUp(name)))) {
      if (typeof crd === 'string') continue
      const name = crd.metadata.name!
      const wanted = buildMirroredCrd(crd, versions.get(name))
      const existing = await find(client, name)
      if (typeof existing === 'string') {
        await client.create(resources.customresourcedefinitions, wanted).catch(ignoreReasons('AlreadyExists'))
        created.push(name)
      } else if (
        existing.metadata.annotations?.[annotations.view] !== MIRROR_MARKER ||
        hasAll(existing['spec'], wanted['spec'])
      )
        continue
      else {
        const { uid } = existing.metadata
        const body = { metadata: { uid }, spec: wanted['spec'] as unknown }
        await client.patch(resources.customresourcedefinitions, name, { type: 'merge', body })
      }
    }
    await Promise.all(created.map((name) => waitUntilDecided(client, name)))
  }

  /** Returns the CRDs in the rules that cannot be copied. Each is read again, so that a repair shows at once. */
  async findProblems(tenant: TenantName, rules: HostRules): Promise<RuleProblem[]> {
    const problems: RuleProblem[] = []
    for (const { name, rule } of listNamedCrds(tenant, rules)) {
      if (typeof (await this.#cache.get(name)?.found) === 'string') this.#cache.delete(name)
      const crd = await this.#lookUp(name)
      if (crd === 'NotFound') problems.push({ rule, message: `the host cluster has no CRD ${name}: install it` })
      if (crd === 'Forbidden')
        problems.push({ rule, message: `the manager may not read the CRD ${name}: grant it the verb get on that CRD` })
    }
    return problems
  }

  #lookUp(name: string): Promise<Lookup> {
    const cached = this.#cache.get(name)
    if (cached !== undefined && cached.at + CACHE_TTL_MS >= this.#monotonicNow()) return cached.found
    const known = { at: this.#monotonicNow(), found: find(this.#host, name) }
    this.#cache.set(name, known)
    known.found.catch(() => {
      if (this.#cache.get(name) === known) this.#cache.delete(name)
    })
    return known.found
  }
}

/** Returns the CRDs that `fromHost` and `customResources` name for a virtual cluster. */
function listNamedCrds(tenant: TenantName, { customResources, fromHost }: HostRules) {
  return [
    ...fromHost
      .filter((rule) => rule.resource.includes('.') && isMirroredTo(rule, tenant))
      .map(({ resource, version }) => ({ name: resource, version, rule: 'fromHost' })),
    ...Object.entries(customResources)
      .filter(([, rule]) => isOffered(rule, tenant))
      .map(([name, { version }]) => ({ name, version, rule: 'customResources' })),
  ]
}

/** @param version the only version that is kept if the CRD needs a conversion webhook */
function buildMirroredCrd({ metadata, spec }: KubeObject, version?: string): KubeObject {
  const copied: StringMap = { [annotations.view]: MIRROR_MARKER }
  for (const [key, value] of Object.entries(metadata.annotations ?? {}))
    if (key === 'api-approved.kubernetes.io' || key.startsWith(`${GATEWAY_API_GROUP}/`)) copied[key] = value
  const { group, names, scope, versions: all, conversion } = spec as Spec
  const alone = all.filter(({ name }) => conversion?.strategy === 'Webhook' && name === version)
  const versions = alone.length === 0 ? all : alone.map((one) => ({ ...one, storage: true }))
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: metadata.name!, annotations: copied },
    // `conversion` is omitted, because its webhook runs on the host.
    spec: { group, names, scope, versions },
  }
}

interface Spec {
  readonly group: string
  readonly names: object
  readonly scope: string
  readonly versions: readonly { readonly name: string }[]
  readonly conversion?: { readonly strategy?: string }
}

const hasAll = (existing: Record<string, unknown>, wanted: Record<string, unknown>): boolean =>
  Object.keys(wanted).every((field) => equalJson(existing[field], wanted[field]))

async function find(client: Client, name: string): Promise<Lookup> {
  try {
    return await client.get(resources.customresourcedefinitions, name)
  } catch (error) {
    if (isReason(error, 'NotFound')) return 'NotFound'
    if (isReason(error, 'Forbidden')) return 'Forbidden'
    throw error
  }
}

/** A new CRD is served only once it has the condition Established, and the caller checks next which kinds are served. */
async function waitUntilDecided(client: Client, name: string): Promise<void> {
  for (let pause = 2; pause < MAX_ESTABLISH_PAUSE_MS; pause *= 2) {
    const crd = await find(client, name)
    if (typeof crd === 'string' || (crd['status'] as CrdStatus | undefined)?.conditions?.some(isVerdict)) return
    await sleep(pause)
  }
}

interface CrdStatus {
  readonly conditions?: readonly { readonly type: string }[] | null
}

/** The status is False if a CRD of the tenant has taken the names, which waiting does not change. */
const isVerdict = ({ type }: { readonly type: string }): boolean => type === 'Established'
