/** A pod informer for a virtual cluster with private nodes. It hides the pods that run on those nodes from the syncer. */
import { isBoundToOwnNodes } from '../../../apiserver/mixed-nodes.ts'
import type { Informer, InformerEvent } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { Tenant } from '../../types.ts'

export function hidePodsOnPrivateNodes(pods: Informer<Pod>, { client, mixed }: Tenant): Informer<Pod> {
  return mixed === true ? new PodsOnHost(pods, client.informer(resources.nodes)) : pods
}

class PodsOnHost implements Informer<Pod> {
  readonly #pods: Informer<Pod>
  readonly #nodes: Informer

  constructor(pods: Informer<Pod>, nodes: Informer) {
    this.#pods = pods
    this.#nodes = nodes
  }

  readonly #has = (pod: Pod): boolean => !isBoundToOwnNodes(pod, (name) => this.#nodes.get('', name))

  /** The filter needs the node cache too. */
  async ready(): Promise<void> {
    await Promise.all([this.#pods.ready(), this.#nodes.ready()])
  }

  get synced(): boolean {
    return this.#pods.synced && this.#nodes.synced
  }

  get(namespace: string, name: string): Pod | undefined {
    const pod = this.#pods.get(namespace, name)
    return pod !== undefined && this.#has(pod) ? pod : undefined
  }

  list(namespace?: string): Pod[] {
    return this.#pods.list(namespace).filter(this.#has)
  }

  byIndex(index: string, value: string): Pod[] {
    return this.#pods.byIndex(index, value).filter(this.#has)
  }

  addIndex(index: string, of: (object: Pod) => readonly string[]): void {
    this.#pods.addIndex(index, of)
  }

  /** A pod that is bound to a private node is reported as deleted, which removes it from the host. */
  onEvent(handler: (event: InformerEvent<Pod>) => void): () => void {
    return this.#pods.onEvent((event) => {
      const is = this.#has(event.object)
      if (event.type !== 'update') {
        if (is) handler(event)
        return
      }
      const was = this.#has(event.old)
      if (is && was) handler(event)
      else if (is) handler({ type: 'add', object: event.object })
      else if (was) handler({ type: 'delete', object: event.old })
    })
  }
}
