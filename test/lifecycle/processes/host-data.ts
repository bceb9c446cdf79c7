/** The claims and snapshots of a real host, and a backup of them. */
import type { Client } from '../../../src/client/contract.ts'
import { ignoreNotFound } from '../../../src/client/errors.ts'
import { HttpsClient } from '../../../src/client/https.ts'
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { resources } from '../../../src/client/resources.ts'
import type { KubeObject } from '../../../src/machinery/object.ts'
import { identityOf, labels } from '../../../src/syncer/identity.ts'
import { getVolumeResource } from '../../../src/syncer/lifecycle/storage/volumes.ts'
import { getVolumeName, isRetained } from '../../../src/syncer/resources/storage/host-storage.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshots,
} from '../../../src/syncer/resources/storage/snapshot-api.ts'
import { installSnapshots, snapshotOf } from '../../support/snapshots.ts'
import { claimOf, storageClassOf, toSavedCopy } from '../../support/volumes.ts'
import { toKind, type View } from '../system.ts'

const RESOURCES = { PersistentVolumeClaim: resources.persistentvolumeclaims, VolumeSnapshot: volumeSnapshots }

/** Returns the request that creates a claim or snapshot. */
export function describeData(key: string): { path: string; body: object } {
  if (toKind(key) === 'PersistentVolumeClaim')
    return { path: '/api/v1/namespaces/default/persistentvolumeclaims', body: claimOf(key) }
  const body = snapshotOf(key, { persistentVolumeClaimName: key.split('-of-')[1] })
  return { path: `/apis/${SNAPSHOT_API_GROUP}/v1/namespaces/default/volumesnapshots`, body }
}

export class HostData {
  readonly #host: Client
  /** By the uid of a host object. A retained one no longer has the name of its owner. */
  readonly #keys = new Map<string, string>()
  /** The last version of each host object, by `STATE/KEY`. */
  readonly #saved = new Map<string, KubeObject>()

  constructor(host: Client) {
    this.#host = host
  }

  async install(): Promise<void> {
    await installSnapshots(this.#host)
    await this.#host.create(resources.storageclasses, storageClassOf('fast'))
    await this.#host.create(volumeSnapshotClasses, {
      apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
      kind: 'VolumeSnapshotClass',
      metadata: { name: 'daily' },
      driver: 'simulated.tenantry.dev',
      deletionPolicy: 'Delete',
    })
  }

  async list(id: string): Promise<View['hostData']> {
    const query = { labelSelector: `${labels.cluster}=${id}` }
    const lists = await Promise.all(Object.values(RESOURCES).map((resource) => this.#host.list(resource, query)))
    return lists
      .flatMap(({ items }) => items)
      .map((object) => {
        const key = this.#keys.get(object.metadata.uid!) ?? identityOf(object)!.name
        this.#keys.set(object.metadata.uid!, key)
        this.#saved.set(`${id}/${key}`, object)
        return { key, isRetained: isRetained(object) }
      })
  }

  async delete(kubeconfig: string, id: string, key: string): Promise<void> {
    const kind = toKind(key)
    const client = new HttpsClient(parseKubeconfig(kubeconfig))
    await using _ = { [Symbol.asyncDispose]: () => client.close() }
    await ignoreNotFound(client.delete(RESOURCES[kind], key, { namespace: 'default' }))
    await ignoreNotFound(client.delete(getVolumeResource(kind), getVolumeName(kind, this.#saved.get(`${id}/${key}`)!)))
  }

  async putBack(id: string, key: string): Promise<boolean> {
    if ((await this.list(id)).some((one) => one.key === key)) return false
    const copy = toSavedCopy(this.#saved.get(`${id}/${key}`)!)
    const { metadata } = await this.#host.create(RESOURCES[toKind(key)], copy, { namespace: copy.metadata.namespace! })
    this.#keys.set(metadata.uid!, key)
    return true
  }
}
