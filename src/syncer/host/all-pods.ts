/**
 * The pods of all tenants, for a replica's lookups of the pod that has an address. The watch of other replicas' pods starts
 * with the first call of `ready`, so an installation that needs no such check does not pay for it.
 */
import type { Client, Informer, InformerEvent } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Pod } from '../../machinery/types/generated/kinds.ts'
import { MANAGED_SELECTOR } from '../identity.ts'
import { keepIdentity } from './identity-only.ts'
import { OptionalInformer } from './optional-informer.ts'

export type PodInformer = Informer<Pod>

/** @param isSharded whether the syncer's own cache lacks the pods of other replicas */
export function createAllPods(client: Client, host: { readonly Pod: PodInformer }, isSharded: boolean): PodInformer {
  return isSharded ? new AllPods(client, host.Pod) : host.Pod
}

class AllPods implements Informer<Pod> {
  readonly #own: Informer<Pod>
  /** Has the replica's own pods too, so that a pod is in it throughout a move. */
  readonly #reduced: Informer<Pod> & OptionalInformer

  constructor(client: Client, own: Informer<Pod>) {
    const selection = { labelSelector: MANAGED_SELECTOR, unmanaged: true, transform: keepAddresses }
    this.#own = own
    this.#reduced = new OptionalInformer(client, resources.pods, selection) as Informer<Pod> & OptionalInformer
  }

  /** Rejects while the host denies the watch, because an empty cache would make every address look unused. */
  async ready(): Promise<void> {
    const reduced = this.#reduced
    if (reduced.missing !== undefined) await reduced.refresh()
    await reduced.ready()
    if (reduced.missing !== undefined) throw new Error(`cannot watch the pods of other replicas: ${reduced.missing}`)
  }

  get synced(): boolean {
    return this.#reduced.missing === undefined && this.#reduced.synced
  }

  get(namespace: string, name: string): Pod | undefined {
    return this.#own.get(namespace, name) ?? this.#reduced.get(namespace, name)
  }

  list(namespace?: string): Pod[] {
    return this.#collect((pods) => pods.list(namespace))
  }

  byIndex(index: string, value: string): Pod[] {
    return this.#collect((pods) => pods.byIndex(index, value))
  }

  addIndex(index: string, of: (pod: Pod) => readonly string[]): void {
    this.#own.addIndex(index, of)
    this.#reduced.addIndex(index, of)
  }

  onEvent(handler: (event: InformerEvent<Pod>) => void): () => void {
    const stops = [
      this.#own.onEvent(handler),
      this.#reduced.onEvent((event) => this.#isOwn(event.object) || handler(event)),
    ]
    return () => stops.forEach((stop) => stop())
  }

  #collect(read: (pods: Informer<Pod>) => Pod[]): Pod[] {
    return [...read(this.#own), ...read(this.#reduced).filter((pod) => !this.#isOwn(pod))]
  }

  #isOwn({ metadata }: Pod): boolean {
    return this.#own.get(metadata.namespace!, metadata.name!) !== undefined
  }
}

function keepAddresses(pod: KubeObject): KubeObject {
  const { nodeName, hostNetwork } = (pod as Pod).spec
  const { phase, podIP, podIPs } = (pod as Pod).status ?? {}
  return { ...keepIdentity(pod), spec: { nodeName, hostNetwork }, status: { phase, podIP, podIPs } }
}
