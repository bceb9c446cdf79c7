/**
 * Finds the host claim or host snapshot that stores the data of a tenant's claim, snapshot, volume or snapshot content.
 *
 * A retained volume keeps its host claim after the tenant's claim is deleted, and a claim with another name can bind to it
 * later. The name of a host claim therefore does not follow from the name of the tenant's claim. The same holds for snapshots.
 */
import type { Informer } from '../../../client/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Tenant, StorageKind, TenantStorage } from '../../types.ts'
import { annotations, DOMAIN, identityOf } from '../../identity.ts'

export const STORAGE_KINDS = ['PersistentVolumeClaim', 'VolumeSnapshot'] as const

/** The name of the tenant's volume or content, on a host object that has been retained at some time. */
const VOLUME_ANNOTATION = `${DOMAIN}/volume`
/** The host object's own name. A copy under another name does not match it and is ignored. */
const HOST_NAME_ANNOTATION = `${DOMAIN}/host-name`
/** Starts the identity of a retained host object. No Kubernetes name contains a space, so no tenant object matches it. */
const RETAINED_PREFIX = 'retained '

const IDENTITY_INDEX = 'storage-identity'
const VOLUME_INDEX = 'storage-volume'
const RETAINED_INDEX = 'storage-retained'

/** Whether a host object is kept only for a volume or content that has no claim or snapshot. */
export const isRetained = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[annotations.name]?.startsWith(RETAINED_PREFIX) === true

/** The name that a provisioner would give to the volume or content of the claim or snapshot with this uid. */
export const formatVolumeName = (kind: StorageKind, uid: string | undefined): string =>
  `${kind === 'VolumeSnapshot' ? 'snapcontent' : 'pvc'}-${uid}`

/** The name of the tenant's PersistentVolume or VolumeSnapshotContent that mirrors a host object. */
export const getVolumeName = (kind: StorageKind, { metadata }: KubeObject): string =>
  metadata.annotations?.[VOLUME_ANNOTATION] ?? formatVolumeName(kind, metadata.annotations?.[annotations.uid])

/** The name under which a host object counts, if that is not the usual one. An administrator may set it on a renamed copy. */
export const getConfirmedName = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[HOST_NAME_ANNOTATION]

/** The annotations that mark the host object `hostName` as retained for a volume. */
export const createRetainedAnnotations = (volumeName: string, hostName: string): Record<string, string> => ({
  [annotations.name]: `${RETAINED_PREFIX}${volumeName}`,
  [VOLUME_ANNOTATION]: volumeName,
  [HOST_NAME_ANNOTATION]: hostName,
})

export class HostStorage {
  readonly #informers: Readonly<Record<StorageKind, Informer>>

  constructor(informers: Readonly<Record<StorageKind, Informer>>) {
    this.#informers = informers
    for (const kind of STORAGE_KINDS) {
      informers[kind].addIndex(IDENTITY_INDEX, (host) => {
        const identity = identityOf(host)
        return identity === undefined ? [] : [`${identity.tenant}/${identity.namespace}/${identity.name}`]
      })
      informers[kind].addIndex(VOLUME_INDEX, (host) => [`${identityOf(host)?.tenant}/${getVolumeName(kind, host)}`])
      informers[kind].addIndex(RETAINED_INDEX, (host) => (isRetained(host) ? [identityOf(host)?.tenant ?? ''] : []))
    }
  }

  /** The host object of a tenant's claim or snapshot, under whichever name the syncer gave it. */
  find(kind: StorageKind, tenant: Tenant, namespace: string, name: string): KubeObject | undefined {
    return this.#informers[kind]
      .byIndex(IDENTITY_INDEX, `${tenant.uid}/${namespace}/${name}`)
      .find((host) => isGenuine(tenant, host))
  }

  /** The name that the host object of a claim or snapshot has, or gets when it is created. */
  chooseName(kind: StorageKind, tenant: Tenant, namespace: string, name: string, uid: string): string {
    const existing = this.find(kind, tenant, namespace, name)
    if (existing !== undefined) return existing.metadata.name!
    return this.#isUsualNameTaken(kind, tenant, namespace, name)
      ? createFallbackName(tenant, namespace, name, uid)
      : tenant.placement.sealedName(namespace, name)
  }

  forTenant(tenant: Tenant): TenantStorage {
    const list = (kind: StorageKind, index: string, key: string): KubeObject[] =>
      this.#informers[kind]
        .byIndex(index, key)
        .filter((host) => host.metadata.deletionTimestamp === undefined && isGenuine(tenant, host))
    return {
      resolveName: (kind, namespace, name, uid) => {
        const host = this.find(kind, tenant, namespace, name)
        if (host !== undefined) return identityOf(host)!.uid === uid ? host.metadata.name : undefined
        const taken = this.#isUsualNameTaken(kind, tenant, namespace, name)
        return taken ? undefined : tenant.placement.sealedName(namespace, name)
      },
      has: (kind, namespace, name) => this.find(kind, tenant, namespace, name) !== undefined,
      listByOwner: (kind, namespace, name) => list(kind, IDENTITY_INDEX, `${tenant.uid}/${namespace}/${name}`),
      listByVolume: (kind, volumeName) => list(kind, VOLUME_INDEX, `${tenant.uid}/${volumeName}`),
      listRetained: (kind) => list(kind, RETAINED_INDEX, tenant.uid),
    }
  }

  #isUsualNameTaken(kind: StorageKind, { placement }: Tenant, namespace: string, name: string): boolean {
    return (
      this.#informers[kind].get(placement.namespace(namespace), placement.sealedName(namespace, name)) !== undefined
    )
  }
}

const createFallbackName = ({ placement }: Tenant, namespace: string, name: string, uid: string): string =>
  placement.generatedName(namespace, `${name}-${uid.slice(0, 8)}`)

/** Whether a host object is where the syncer put it. A copy that carries the same identity is not. */
function isGenuine(tenant: Tenant, host: KubeObject): boolean {
  const identity = identityOf(host)
  if (identity === undefined) return false
  const { placement } = tenant
  const { namespace, name, uid } = identity
  const hostName = host.metadata.name
  return (
    host.metadata.namespace === placement.namespace(namespace) &&
    (hostName === getConfirmedName(host) ||
      hostName === placement.sealedName(namespace, name) ||
      hostName === placement.name(namespace, name) ||
      hostName === createFallbackName(tenant, namespace, name, uid))
  )
}
