/** Claims and volumes of a virtual cluster, and what its host stores for them. */
import assert from 'node:assert/strict'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { eventually } from './eventually.ts'

const { persistentvolumeclaims: claims, persistentvolumes: volumes, pods } = resources

export const storageClassOf = (name: string): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'simulated.tenantry.dev',
  allowVolumeExpansion: true,
})

/** A claim of the class `fast`. */
export const claimOf = (name: string, spec: object = {}, storage = '1Gi'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'fast', resources: { requests: { storage } }, ...spec },
})

export const podWithClaim = (name: string, claimName: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: 'db' }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
  },
})

/** The names of one PersistentVolume in the virtual cluster and on the host. */
interface VolumeNames {
  readonly volume: string
  readonly hostVolume: string
}

export class VolumeUser {
  readonly #tenant: Client
  readonly #host: Client

  constructor(tenant: Client, host: Client) {
    this.#tenant = tenant
    this.#host = host
  }

  async #findOnHost(resource: typeof claims, { metadata }: KubeObject): Promise<KubeObject | undefined> {
    const { items } = await this.#host.list(resource)
    return items.find(
      (one) =>
        one.metadata.annotations?.['tenantry.dev/uid'] === metadata.uid &&
        one.metadata.annotations?.['tenantry.dev/name'] === metadata.name,
    )
  }

  async hostClaim(name: string, namespace = 'default'): Promise<KubeObject | undefined> {
    return this.#findOnHost(claims, await this.#tenant.get(claims, name, { namespace }))
  }

  bound(name: string, namespace = 'default'): Promise<VolumeNames> {
    return eventually(`claim ${name} is bound`, async () => {
      const { spec, status } = await this.#tenant.get(claims, name, { namespace })
      const hostVolume = (await this.hostClaim(name, namespace))?.['spec'].volumeName as string | undefined
      return status.phase === 'Bound' && hostVolume !== undefined && { volume: spec.volumeName as string, hostVolume }
    })
  }

  async bind(claim: KubeObject, namespace = 'default'): Promise<VolumeNames> {
    await this.#tenant.create(claims, claim, { namespace })
    return this.bound(claim.metadata.name!, namespace)
  }

  /** Provisions a volume, sets it to Retain and deletes its claim at once. */
  async retain(name: string, storage?: string): Promise<VolumeNames> {
    const names = await this.bind(claimOf(name, {}, storage))
    const body = { spec: { persistentVolumeReclaimPolicy: 'Retain' } }
    await this.#tenant.patch(volumes, names.volume, { type: 'merge', body })
    await this.#tenant.delete(claims, name, { namespace: 'default' })
    await this.reachesPhase(names.volume, 'Released')
    await eventually('the host claim is retained', async () => {
      const { items } = await this.#host.list(claims)
      return items.some(({ metadata }) => metadata.annotations?.['tenantry.dev/volume'] === names.volume)
    })
    return names
  }

  async reachesPhase(volume: string, phase: string): Promise<void> {
    await eventually(
      `volume ${volume} is ${phase}`,
      async () => (await this.#tenant.get(volumes, volume))['status'].phase === phase,
    )
  }

  /** Waits until a pod runs, and returns the host volume that it mounts. */
  async mountedVolume(podName: string): Promise<string> {
    const pod = await eventually(`pod ${podName} runs`, async () => {
      const now = await this.#tenant.get(pods, podName, { namespace: 'default' })
      return now['status'].phase === 'Running' && now
    })
    const { metadata, spec } = (await this.#findOnHost(pods, pod))!
    const claim = await this.#host.get(claims, spec.volumes[0].persistentVolumeClaim.claimName, {
      namespace: metadata.namespace!,
    })
    return claim['spec'].volumeName as string
  }
}

/** Retains a volume of the tenant with this kubeconfig, and claims it in another namespace. */
export async function moveRetainedVolume(host: Client, kubeconfig: string): Promise<void> {
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  try {
    await host.create(resources.storageclasses, storageClassOf('fast'))
    await eventually('the class is mirrored', () => client.get(resources.storageclasses, 'fast'))
    const user = new VolumeUser(client, host)
    const retained = await user.retain('retained')
    await client.patch(volumes, retained.volume, { type: 'merge', body: { spec: { claimRef: null } } })
    assert.deepEqual(await user.bind(claimOf('moved', { volumeName: retained.volume }), 'kube-public'), retained)
  } finally {
    await client.close()
  }
}

/** Returns a host object as a backup tool such as Velero creates it again: without uid, status and binding. */
export function toSavedCopy({ apiVersion, kind, metadata, spec }: KubeObject): KubeObject {
  const { name, namespace, labels } = metadata
  const annotations = Object.entries(metadata.annotations!).filter(([key]) => !key.includes('kubernetes.io/'))
  const { volumeName: _, ...unbound } = spec
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, labels, annotations: Object.fromEntries(annotations) },
    spec: unbound,
  }
}
