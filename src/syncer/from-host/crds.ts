/**
 * Copies CRDs from the host into virtual clusters: the Gateway API if classes or Gateways are offered, the snapshot API
 * if snapshot classes are offered, and the custom resources in the host rules. A CRD that the tenant created is left
 * unchanged.
 */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Tenant } from '../types.ts'
import { annotations } from '../identity.ts'
import { isOffered } from '../resources/custom-resource.ts'
import { isMirroredTo } from './objects.ts'
import { GATEWAY_API_GROUP } from '../resources/gateway/field-allowlist.ts'
import { copiesCrds, allowsGateways, type HostRules } from '../policy/host-rules.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../resources/storage/snapshot-api.ts'

/** Plurals of the kinds that tenants can use. */
const GATEWAY_API_PLURALS = [
  'gatewayclasses',
  'gateways',
  'httproutes',
  'grpcroutes',
  'tlsroutes',
  'tcproutes',
  'referencegrants',
]
const SNAPSHOT_KINDS = [volumeSnapshots, volumeSnapshotClasses, volumeSnapshotContents]
/** How long the host's CRDs are cached. */
const CACHE_TTL_MS = 60_000
const MIRROR_MARKER = 'host'

export class CrdSyncer {
  readonly #host: Client
  readonly #rules: HostRules
  readonly #monotonicNow: () => number
  /** Whether tenants can use volume snapshots. */
  readonly #snapshots: () => boolean
  #cache:
    | { readonly at: number; readonly snapshots: boolean; readonly found: Promise<readonly KubeObject[]> }
    | undefined

  constructor(host: Client, rules: HostRules, monotonicNow: () => number, snapshots: () => boolean) {
    this.#snapshots = snapshots
    this.#host = host
    this.#rules = rules
    this.#monotonicNow = monotonicNow
  }

  /** Whether any CRD is currently copied to virtual clusters. */
  get enabled(): boolean {
    return copiesCrds(this.#rules) || this.#snapshots()
  }

  /** Reconciles a tenant's CRDs with the host's. Returns whether a CRD was created or updated. */
  async sync(tenant: Tenant): Promise<boolean> {
    const { client } = tenant
    let changed = false
    for (const wanted of await this.#getHostCrds()) {
      const name = wanted.metadata.name!
      if (!this.#appliesTo(tenant, name)) continue
      const existing = await find(client, name)
      if (existing === undefined)
        await client.create(resources.customresourcedefinitions, wanted).catch(ignoreAlreadyExists)
      else if (
        existing.metadata.annotations?.[annotations.view] !== MIRROR_MARKER ||
        hasAll(existing['spec'], wanted['spec'])
      )
        continue
      else {
        const { uid } = existing.metadata
        const body = { metadata: { uid }, spec: wanted['spec'] as unknown }
        await client.patch(resources.customresourcedefinitions, name, { type: 'merge', body })
      }
      changed = true
    }
    return changed
  }

  /** Whether a CRD applies to a virtual cluster. */
  #appliesTo(tenant: Tenant, name: string): boolean {
    const { customResources, fromHost } = this.#rules
    const rule = Object.hasOwn(customResources, name) ? customResources[name] : undefined
    const mirrorRules = fromHost.filter(({ resource }) => resource === name)
    if (rule === undefined && mirrorRules.length === 0) return true
    return (rule !== undefined && isOffered(rule, tenant)) || mirrorRules.some((one) => isMirroredTo(one, tenant))
  }

  #getHostCrds(): Promise<readonly KubeObject[]> {
    const snapshots = this.#snapshots()
    if (this.#cache?.snapshots !== snapshots || this.#cache.at + CACHE_TTL_MS < this.#monotonicNow()) {
      const known = { at: this.#monotonicNow(), snapshots, found: this.#read(snapshots) }
      this.#cache = known
      known.found.catch(() => {
        if (this.#cache === known) this.#cache = undefined
      })
    }
    return this.#cache.found
  }

  async #read(snapshots: boolean): Promise<readonly KubeObject[]> {
    const { customResources, fromHost } = this.#rules
    const names = [
      ...(allowsGateways(this.#rules) ? GATEWAY_API_PLURALS.map((plural) => `${plural}.${GATEWAY_API_GROUP}`) : []),
      ...(snapshots ? SNAPSHOT_KINDS.map(({ resource }) => `${resource}.${SNAPSHOT_API_GROUP}`) : []),
      ...Object.keys(customResources),
      ...fromHost.map(({ resource }) => resource).filter((resource) => resource.includes('.')),
    ]
    const versions = new Map(fromHost.map(({ resource, version }) => [resource, version]))
    for (const [name, { version }] of Object.entries(customResources)) versions.set(name, version)
    const found = await Promise.all([...new Set(names)].map((name) => find(this.#host, name)))
    return found
      .filter((one) => one !== undefined)
      .map((one) => buildMirroredCrd(one, versions.get(one.metadata.name!)))
  }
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

async function find(client: Client, name: string): Promise<KubeObject | undefined> {
  try {
    return await client.get(resources.customresourcedefinitions, name)
  } catch (error) {
    if (isReason(error, 'NotFound') || isReason(error, 'Forbidden')) return undefined
    throw error
  }
}

function ignoreAlreadyExists(error: unknown): void {
  if (!isReason(error, 'AlreadyExists')) throw error
}
