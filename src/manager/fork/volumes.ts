/**
 * Clones the volumes of a fork through CSI snapshots. A claim can use only a snapshot of its own namespace, so:
 *
 * 1. `Snapshotting`: the source's host claim gets a VolumeSnapshot.
 * 2. `Cloning`: a pre-provisioned VolumeSnapshotContent of the fork takes over the stored snapshot, and the source's
 *    objects are deleted. The fork's host namespace gets a VolumeSnapshot for it, from which the syncer provisions.
 * 3. `Cloned`: the fork's claim is bound, and the snapshot is deleted.
 *
 * All names derive from the fork's state id, so each step can be repeated, and a forged status reaches no other data.
 */
import { hash } from 'node:crypto'
import type { Client, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { createClassFilter } from '../../syncer/from-host/classes.ts'
import { identityOf, labels } from '../../syncer/identity.ts'
import { buildPreProvisionedContent } from '../../syncer/lifecycle/storage/move-snapshot.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import { isRetained } from '../../syncer/resources/storage/host-storage.ts'
import type { VolumeSnapshot, VolumeSnapshotContent } from '../../syncer/resources/storage/objects.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../syncer/resources/storage/snapshot-api.ts'
import type { Placement } from '../../syncer/types.ts'
import type { ForkedVolume } from '../api/fork.ts'
import type { StateId } from '../api/ids.ts'

/** Holds the fork's state id. The syncer ignores these objects, because they lack its own labels. */
const FORK_LABEL = 'tenantry.dev/fork'
const API_VERSION = `${SNAPSHOT_API_GROUP}/v1`
/** A snapshot that no controller has handled is given up after this time. */
const UNHANDLED_PATIENCE_MS = 45_000
/**
 * `status.error` is only the last error: the snapshotter keeps retrying, and clears it when the snapshot is ready. Once the
 * storage has cut the snapshot, its upload can take hours.
 */
const UNCUT_PATIENCE_MS = 15 * 60_000
const CUT_PATIENCE_MS = 24 * 60 * 60_000

/** Returns the age at which a snapshot that is not ready is given up. */
function getPatienceMs({ status }: VolumeSnapshot): number {
  if (status?.error !== undefined) return status.creationTime === undefined ? UNCUT_PATIENCE_MS : CUT_PATIENCE_MS
  return status?.boundVolumeSnapshotContentName === undefined ? UNHANDLED_PATIENCE_MS : Infinity
}

const getName = (id: StateId, uid: string, role: 'source' | 'fork'): string =>
  `tenantry-fork-${hash('sha256', `${id}/${uid}/${role}`).slice(0, 32)}`

/** Returns the host snapshots from which the syncer provisions claims, by the uid of the claim. */
export function getClaimSnapshots(id: StateId, volumes: readonly ForkedVolume[]): Map<string, string> {
  const cloning = volumes.filter(({ phase }) => phase === 'Cloning')
  return new Map(cloning.map(({ uid }) => [uid, getName(id, uid, 'fork')]))
}

/** Lists the bound host claims of a virtual cluster. */
export async function listBoundClaims(host: Client, id: StateId, placement: Placement): Promise<KubeObject[]> {
  const { items } = await host.list(resources.persistentvolumeclaims, { labelSelector: `${labels.cluster}=${id}` })
  return items.filter((claim) => {
    const identity = identityOf(claim)
    if (identity === undefined || claim.metadata.namespace !== placement.namespace(identity.namespace)) return false
    return claim['status']?.phase === 'Bound' && claim.metadata.deletionTimestamp === undefined && !isRetained(claim)
  })
}

export class VolumeCloner {
  readonly #host: Client
  readonly #id: StateId
  readonly #placement: Placement

  /** The state id and the placement are those of the fork. */
  constructor(host: Client, id: StateId, placement: Placement) {
    this.#placement = placement
    this.#host = host
    this.#id = id
  }

  /** Takes a snapshot of each host claim whose driver has a class that the fork's rules offer. */
  async takeSnapshots(claims: readonly KubeObject[], rules: HostRules): Promise<ForkedVolume[]> {
    const classes = claims.length === 0 ? [] : await this.#listClasses(rules)
    return Promise.all(
      claims.map(async (claim): Promise<ForkedVolume> => {
        const { namespace, name, uid } = identityOf(claim)!
        const empty = (message: string): ForkedVolume => ({ namespace, name, uid, phase: 'Empty', message })
        const driver = claim.metadata.annotations?.['volume.kubernetes.io/storage-provisioner']
        const chosen = classes.find((one) => one['driver'] === driver)
        if (chosen === undefined)
          return empty(
            `the host offers no VolumeSnapshotClass for the StorageClass "${claim['spec'].storageClassName}"`,
          )
        const spec = {
          volumeSnapshotClassName: chosen.metadata.name,
          source: { persistentVolumeClaimName: claim.metadata.name },
        }
        try {
          await this.#createSnapshot(claim.metadata.namespace!, getName(this.#id, uid, 'source'), spec)
          return { namespace, name, uid, phase: 'Snapshotting' }
        } catch (error) {
          if (!(error instanceof StatusError) || ![403, 404, 422].includes(error.code)) throw error
          return empty(`the host rejected the snapshot: ${error.message}`)
        }
      }),
    )
  }

  /** Moves the snapshots that are ready to the fork. */
  async collectSnapshots(volumes: readonly ForkedVolume[], now: number): Promise<ForkedVolume[]> {
    const snapshots = new Map((await this.#listSnapshots()).map((one) => [one.metadata.name, one]))
    const collect = async ({ message: _lastError, ...volume }: ForkedVolume): Promise<ForkedVolume> => {
      const snapshot = snapshots.get(getName(this.#id, volume.uid, 'source'))
      if (snapshot === undefined || snapshot.metadata.deletionTimestamp !== undefined) {
        const isMoved = (await this.#findContent(getName(this.#id, volume.uid, 'fork'))) !== undefined
        return isMoved
          ? { ...volume, phase: 'Cloning' }
          : { ...volume, phase: 'Empty', message: 'its snapshot was deleted on the host' }
      }
      return this.#collect(volume, snapshot, now)
    }
    return Promise.all(volumes.map(async (volume) => (volume.phase === 'Snapshotting' ? collect(volume) : volume)))
  }

  /** Provides the snapshots in the fork's host namespaces, and deletes those that no claim needs any longer. */
  provideSnapshots(volumes: readonly ForkedVolume[], tenant: Client): Promise<ForkedVolume[]> {
    const placement = this.#placement
    const provide = async (volume: ForkedVolume): Promise<ForkedVolume> => {
      const { namespace, uid } = volume
      const name = getName(this.#id, uid, 'fork')
      const claim = await ignoreNotFound(tenant.get(resources.persistentvolumeclaims, volume.name, { namespace }))
      const isGone = claim?.metadata.uid !== uid
      if (!isGone && claim['status']?.phase !== 'Bound') {
        const spec = { source: { volumeSnapshotContentName: name } }
        // The syncer creates the namespace together with the claim.
        await ignoreNotFound(this.#createSnapshot(placement.namespace(namespace), name, spec))
        return volume
      }
      await this.#delete(volumeSnapshots, { name, namespace: placement.namespace(namespace) })
      await this.#delete(volumeSnapshotContents, { name })
      return isGone ? { ...volume, phase: 'Empty', message: 'the claim was deleted' } : { ...volume, phase: 'Cloned' }
    }
    return Promise.all(volumes.map(async (volume) => (volume.phase === 'Cloning' ? provide(volume) : volume)))
  }

  /** Deletes all snapshots of a fork that is being deleted. */
  async deleteSnapshots(volumes: readonly ForkedVolume[]): Promise<void> {
    for (const snapshot of await this.#listSnapshots()) await this.#discard(snapshot)
    for (const { uid, phase } of volumes)
      if (phase !== 'Cloned' && phase !== 'Empty')
        await this.#delete(volumeSnapshotContents, { name: getName(this.#id, uid, 'fork') })
  }

  async #collect(volume: ForkedVolume, snapshot: VolumeSnapshot, now: number): Promise<ForkedVolume> {
    const { readyToUse, error } = snapshot.status ?? {}
    if (readyToUse !== true) {
      const cause = error?.message?.slice(0, 500)
      if (now - Date.parse(snapshot.metadata.creationTimestamp!) < getPatienceMs(snapshot))
        return { ...volume, ...(cause && { message: `the host retries its snapshot after an error: ${cause}` }) }
      await this.#discard(snapshot)
      const message = `its snapshot failed: ${cause ?? 'no snapshot controller of the host has handled it'}`
      return { ...volume, phase: 'Empty', message }
    }
    const content = await this.#findOwnContent(snapshot)
    // Without a content, an earlier attempt was interrupted just before it deleted the snapshot.
    if (content !== undefined) {
      const name = getName(this.#id, volume.uid, 'fork')
      const reference = { namespace: this.#placement.namespace(volume.namespace), name }
      const copy = buildPreProvisionedContent(content, name, { [FORK_LABEL]: this.#id }, reference)
      await this.#create(volumeSnapshotContents, { ...copy, spec: { ...copy.spec, deletionPolicy: 'Delete' } })
      await this.#setPolicy(content, 'Retain')
      await this.#delete(volumeSnapshotContents, content.metadata)
    }
    await this.#delete(volumeSnapshots, snapshot.metadata)
    return { ...volume, phase: 'Cloning' }
  }

  /** Deletes a snapshot with its data, whatever the policy of its class. */
  async #discard(snapshot: VolumeSnapshot): Promise<void> {
    const content = await this.#findOwnContent(snapshot)
    if (content !== undefined && content.metadata.deletionTimestamp === undefined)
      await this.#setPolicy(content, 'Delete')
    await this.#delete(volumeSnapshots, snapshot.metadata)
  }

  /** The default classes come first. */
  async #listClasses(rules: HostRules): Promise<KubeObject[]> {
    const { items = [] } = (await ignoreNotFound(this.#host.list(volumeSnapshotClasses))) ?? {}
    const rank = ({ metadata }: KubeObject): number =>
      metadata.annotations?.['snapshot.storage.kubernetes.io/is-default-class'] === 'true' ? 0 : 1
    return items.filter(createClassFilter(rules, 'volumeSnapshotClasses')).toSorted((a, b) => rank(a) - rank(b))
  }

  async #listSnapshots(): Promise<VolumeSnapshot[]> {
    const labelSelector = `${FORK_LABEL}=${this.#id}`
    return (await ignoreNotFound(this.#host.list<VolumeSnapshot>(volumeSnapshots, { labelSelector })))?.items ?? []
  }

  #findContent(name: string): Promise<VolumeSnapshotContent | undefined> {
    return ignoreNotFound(this.#host.get<VolumeSnapshotContent>(volumeSnapshotContents, name))
  }

  /** Returns the content of a snapshot, unless it refers to another snapshot. */
  async #findOwnContent({ metadata, status }: VolumeSnapshot): Promise<VolumeSnapshotContent | undefined> {
    const name = status?.boundVolumeSnapshotContentName
    const content = name === undefined ? undefined : await this.#findContent(name)
    return content?.spec?.volumeSnapshotRef?.uid === metadata.uid ? content : undefined
  }

  async #setPolicy({ metadata: { name, uid } }: VolumeSnapshotContent, deletionPolicy: string): Promise<void> {
    const body = { metadata: { uid }, spec: { deletionPolicy } }
    await this.#host.patch(volumeSnapshotContents, name!, { type: 'merge', body })
  }

  #createSnapshot(namespace: string, name: string, spec: object): Promise<void> {
    const metadata = { name, namespace, labels: { [FORK_LABEL]: this.#id } }
    return this.#create(volumeSnapshots, { apiVersion: API_VERSION, kind: 'VolumeSnapshot', metadata, spec })
  }

  async #create(resource: Resource, object: KubeObject): Promise<void> {
    const { namespace } = object.metadata
    try {
      await this.#host.create(resource, object, namespace === undefined ? {} : { namespace })
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
    }
  }

  async #delete(resource: Resource, { name, namespace }: KubeObject['metadata']): Promise<void> {
    await ignoreNotFound(this.#host.delete(resource, name!, namespace === undefined ? {} : { namespace }))
  }
}
