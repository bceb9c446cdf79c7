/**
 * Copies the Secrets that a host controller generates for a tenant's object into the virtual cluster, and keeps the
 * copies up to date. The Secret and its copy are garbage-collected with the object.
 */
import { ignoreNotFound } from '../../client/errors.ts'
import { exemptWrites } from '../../client/middleware/acting.ts'
import { resources } from '../../client/resources.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { apiVersionOf, type KubeObject, type OwnerReference, type StringMap } from '../../machinery/object.ts'
import type { GeneratedSecret } from '../types.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import type { RecordWarning } from '../work/warning-events.ts'
import type { Host } from '../host/host.ts'
import {
  annotations,
  DOMAIN,
  buildIdentityMetadata,
  SOURCE_VERSION_ANNOTATION,
  COPIED_KEYS_ANNOTATION,
} from '../identity.ts'
import { translateMessage } from '../translate/event.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { translateLabelKey } from '../translate/metadata.ts'
import type { Session } from '../tenant/session.ts'
import type { Secret } from '../../machinery/types/generated/kinds.ts'

const MIRROR_MARKER = 'host'
/** On the host's Secret: the tenant object that it was generated for, as `kind/namespace/name`. */
const GENERATED_FOR_ANNOTATION = `${DOMAIN}/made-for`
/** Keys that describe the host's Secret to the syncer or to kubectl. The second would expose the manifest on the host. */
const HOST_ONLY_KEY = /^([^/]+\.)?tenantry\.dev\/|^kubectl\.kubernetes\.io\/last-applied-configuration$/

/** A tenant's object and its host object. */
export interface Pair {
  readonly session: Session
  readonly kind: SyncedKind
  readonly object: KubeObject
  readonly hostObject: KubeObject
}

/** Returns the tenant object that a host Secret was generated for, or undefined for any other Secret. */
export function getGeneratedSecretOwner({ metadata }: KubeObject) {
  const [kind, namespace, name] = metadata.annotations?.[GENERATED_FOR_ANNOTATION]?.split('/') ?? []
  return name === undefined ? undefined : { kind: kind as SyncedKind, namespace: namespace!, name }
}

export async function copyGeneratedSecrets(
  host: Host,
  pair: Pair,
  generated: readonly GeneratedSecret[],
  recordWarning: RecordWarning,
): Promise<void> {
  const { session, kind, object, hostObject } = pair
  const resource = host.resource(kind, session.tenant.uid)
  const ownedBy = ({ metadata }: KubeObject): OwnerReference => ({
    apiVersion: apiVersionOf(resource),
    kind: resource.kind,
    name: metadata.name!,
    uid: metadata.uid!,
  })
  const namespace = object.metadata.namespace!
  for (const { name, host: hostName } of generated) {
    const found = await find(host, hostObject.metadata.namespace!, hostName)
    if (found === undefined) continue
    const secret =
      getGeneratedSecretOwner(found) === undefined ? await adopt(host, pair, found, ownedBy(hostObject)) : found
    const existing = session.get('Secret', namespace, name)
    if (existing !== undefined && existing.metadata.annotations?.[annotations.view] !== MIRROR_MARKER) {
      recordWarning(
        session,
        object,
        'NotCarried',
        `the Secret ${name} that the host generated is not copied, because a Secret with that name already exists: delete the existing Secret to get the copy`,
      )
      continue
    }
    const labels = withoutHostKeys(secret.metadata.labels, (value) => value)
    // Some controllers copy the labels of the object, whose keys may be different on the host.
    for (const key of Object.keys(object.metadata.labels ?? {})) {
      const value = secret.metadata.labels?.[translateLabelKey(session, key)]
      if (typeof value === 'string' && !HOST_ONLY_KEY.test(key)) labels[key] = value
    }
    const copied = withoutHostKeys(secret.metadata.annotations, (value) =>
      translateMessage(value, hostObject, object, session.tenant),
    )
    const copyAnnotations = {
      ...copied,
      [COPIED_KEYS_ANNOTATION]: JSON.stringify({ labels: Object.keys(labels), annotations: Object.keys(copied) }),
      [annotations.view]: MIRROR_MARKER,
      [annotations.revision]: hostObject.metadata.resourceVersion!,
      [SOURCE_VERSION_ANNOTATION]: secret.metadata.resourceVersion!,
    }
    const client = exemptWrites(session.tenant.client)
    if (existing === undefined) {
      const metadata = { name, namespace, labels, annotations: copyAnnotations, ownerReferences: [ownedBy(object)] }
      const { type, data }: Secret = secret
      const copy = { apiVersion: 'v1', kind: 'Secret', metadata, type, data }
      await client.create(resources.secrets, copy, { namespace })
    } else {
      const data = mergeDiff(existing['data'] ?? {}, secret['data'] ?? {})
      const metadata = {
        uid: existing.metadata.uid,
        labels: { ...removeCopied(existing, 'labels'), ...labels },
        annotations: { ...removeCopied(existing, 'annotations'), ...copyAnnotations },
      }
      const body = { metadata, ...(data !== undefined && { data }) }
      await client.patch(resources.secrets, name, { type: 'merge', body }, { namespace })
    }
  }
}

function withoutHostKeys(map: StringMap | undefined, translate: (value: string) => string): StringMap {
  const entries = Object.entries(map ?? {}).filter(([key]) => !HOST_ONLY_KEY.test(key))
  return Object.fromEntries(entries.map(([key, value]) => [key, translate(value)]))
}

/** Returns the merge patch that removes the labels or annotations that an earlier sync copied. */
function removeCopied({ metadata }: KubeObject, section: 'labels' | 'annotations'): Record<string, null> {
  try {
    const keys = parseJson(metadata.annotations?.[COPIED_KEYS_ANNOTATION] ?? '{}') as Record<string, string[]>
    return Object.fromEntries((keys[section] ?? []).map((key) => [key, null]))
  } catch {
    // The tenant can write anything into the annotation.
    return {}
  }
}

/** Labels a generated Secret so that the syncer's informer receives its changes. */
function adopt(host: Host, { session, kind, object }: Pair, secret: KubeObject, owner: OwnerReference) {
  const { name, namespace, uid } = object.metadata
  // No Kubernetes name contains a space, so no tenant object has this identity.
  const source = { metadata: { name: `made ${secret.metadata.name!}`, namespace: namespace!, uid: uid! } }
  const own = buildIdentityMetadata(source, session.tenant)
  const ownerReferences = (secret.metadata.ownerReferences ?? []).length === 0 ? { ownerReferences: [owner] } : {}
  const annotated = { ...own.annotations, [GENERATED_FOR_ANNOTATION]: `${kind}/${namespace!}/${name!}` }
  const metadata = { uid: secret.metadata.uid, labels: own.labels, annotations: annotated, ...ownerReferences }
  return host.patch(resources.secrets, secret, 'merge', { metadata })
}

async function find(host: Host, namespace: string, name: string): Promise<KubeObject | undefined> {
  return ignoreNotFound(host.client.get(resources.secrets, name, { namespace }))
}
