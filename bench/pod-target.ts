/** The target in which a benchmark creates pods: a host or a virtual cluster. */
import type { Client } from '../src/client/contract.ts'
import { resources } from '../src/client/resources.ts'
import type { KubeObject } from '../src/machinery/object.ts'
import { pause } from './report.ts'

const at = { namespace: 'default' }

const POD: KubeObject = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'default', labels: { app: 'bench' } },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: 'bench:1', resources: { requests: { cpu: '1m', memory: '1Mi' } } }],
  },
}

/** Makes the cluster's controllers create this many pods. */
export async function deploy(client: Client, replicas: number): Promise<void> {
  const { labels } = POD.metadata
  const spec = { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: POD['spec'] } }
  await client.create(resources.deployments, { metadata: { name: 'many', namespace: 'default' }, spec })
}

/** Creates pods in a cluster and records when each is observed Running. */
export class PodTarget {
  readonly #client: Client
  readonly #started = new Map<string, number>()
  readonly #stop: () => void
  #waiting: { count: number; resolve: () => void } | undefined
  readonly latencies: number[] = []

  constructor(client: Client) {
    this.#client = client
    this.#stop = client.informer(resources.pods, at).onEvent((event) => {
      if (event.type === 'delete' || event.object['status']?.phase !== 'Running') return
      const started = this.#started.get(event.object.metadata.name!)
      if (started === undefined) return
      this.#started.delete(event.object.metadata.name!)
      this.latencies.push(performance.now() - started)
      if (this.#waiting !== undefined && this.latencies.length >= this.#waiting.count) this.#waiting.resolve()
    })
  }

  /** @param since the time at which the pod was requested */
  async create(name: string, since = performance.now()): Promise<void> {
    this.#started.set(name, since)
    await this.#client.create(resources.pods, { ...POD, metadata: { ...POD.metadata, name } }, at)
  }

  async delete(name: string): Promise<void> {
    await this.#client.delete(resources.pods, name, at)
  }

  async seen(count: number): Promise<void> {
    if (this.latencies.length >= count) return
    await new Promise<void>((resolve) => (this.#waiting = { count, resolve }))
  }

  async clear(): Promise<void> {
    this.#stop()
    const informer = this.#client.informer(resources.pods, at)
    // kube-apiserver times out after a minute, so the request is repeated for the rest.
    while (informer.list().length > 0) {
      await this.#client.deleteCollection(resources.pods, { ...at, gracePeriodSeconds: 0 }).catch(() => undefined)
      await pause(20)
    }
  }
}

/** Pods are rejected until their ServiceAccount exists. */
export async function waitForServiceAccount(client: Client): Promise<void> {
  const accounts = client.informer(resources.serviceaccounts, { namespace: 'default' })
  while (accounts.list('default').length === 0) await pause(10)
}
