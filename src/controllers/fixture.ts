/** Test fixture for controllers: a real API over an in-memory store, with the controllers in this process. */
import { createDiscovery } from '../apiserver/discovery/discovery.ts'
import { bootstrapEntries } from '../apiserver/bootstrap/entries.ts'
import { startCustomResources } from '../apiserver/crd/manager.ts'
import { InProcessClient } from '../apiserver/inprocess/client.ts'
import { createApi } from '../apiserver/registry/api.ts'
import type { Clock } from '../client/clock.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import type { Client, Resource } from '../client/contract.ts'
import type { KubeObject } from '../machinery/object.ts'
import { errors } from '../machinery/status.ts'
import { memoryStore } from '../store/memory.ts'
import type { ControllerFactory, Log } from './contract.ts'
import { ControllerEngine } from './engine.ts'

export interface LoopCluster extends AsyncDisposable {
  readonly client: Client
  readonly engine: ControllerEngine
  /** Warnings and errors that controllers logged. */
  readonly loggedErrors: readonly string[]
  /** The name of the controller, for each time that a work budget was exceeded. */
  readonly overBudget: readonly string[]
  create(resource: Resource, object: object, namespace?: string): Promise<KubeObject>
  /** Returns the object, or undefined if it does not exist. */
  find(resource: Resource, namespace: string, name: string): Promise<KubeObject | undefined>
  /** Waits until `check` returns a value. @throws Error after two minutes */
  until<T>(what: string, check: () => Promise<T | undefined | false>): Promise<T>
}

/** The CA of a cluster that never renews it. */
export const FACTS = {
  ca: { certificate: 'CA TEXT', key: '', onRenewal: () => {} },
  endpoint: { host: '192.0.2.1', port: 6443 },
  serviceIp: '10.96.0.1',
} as const

let clusters = 0

/**
 * A cluster with the given controllers, with API and engine in this process.
 * @param clock of the controllers @default the process's
 */
export async function loopCluster(controllers: readonly ControllerFactory[], clock?: Clock): Promise<LoopCluster> {
  const store = memoryStore()
  const range = await store.open(`test-${clusters++}`, { base: bootstrapEntries() })
  const loggedErrors: string[] = []
  const recordError = (msg: string, fields?: Record<string, unknown>): void =>
    void loggedErrors.push(`${msg} ${JSON.stringify(fields)}`)
  const log: Log = { debug: () => {}, info: () => {}, warn: recordError, error: recordError }
  const authorizer = {
    authorize: () => ({ allowed: true, reason: '' }),
    rulesFor: () => ({ resourceRules: [], nonResourceRules: [], incomplete: false }),
  }
  // The server and the controllers share one clock, because the server sets a pod's deletion time.
  const now = (): number => clock?.now() ?? Date.now()
  const api = createApi({ range, authorizer, now })
  const crds = startCustomResources({ range, catalog: api.catalog, api, log, now })
  const discovery = createDiscovery(api.catalog)
  const client = new InProcessClient({
    api,
    raw: async (_user, _method, path) => {
      const document = discovery.find(path, new URLSearchParams() as never, { accept: 'application/json' })
      if (document === undefined) throw errors.notFoundPath()
      return Buffer.from(document.body as Buffer).toString()
    },
  })
  const overBudget: string[] = []
  const metrics = { worked: () => {}, exceededBudget: (name: string) => void overBudget.push(name) }
  const engine = new ControllerEngine({ log, metrics, concurrency: 16, ...(clock !== undefined && { clock }) })
  const running = engine.add({ id: 'test', client }, controllers)
  const find = async (resource: Resource, namespace: string, name: string): Promise<KubeObject | undefined> => {
    return ignoreNotFound(client.get(resource, name, { namespace }))
  }
  const pods = client.informer(resources.pods)
  return {
    client,
    engine,
    loggedErrors,
    overBudget,
    find,
    create: (resource, object, namespace = 'default') => {
      const where = resource.namespaced ? { namespace } : {}
      return client.create(resource, object as KubeObject, where)
    },
    async until(what, check) {
      const end = Date.now() + 120_000
      for (;;) {
        const found = await check()
        if (found !== undefined && found !== false) return found
        if (Date.now() > end) {
          const phases = pods.list().map((pod) => `${pod.metadata.name!}=${String(pod['status']?.phase)}`)
          throw new Error(`waited too long for ${what}; pods: ${phases.join(' ')}; ${loggedErrors.join('\n')}`)
        }
        await new Promise((resolve) => setTimeout(resolve, 5))
      }
    },
    async [Symbol.asyncDispose]() {
      running.stop()
      await engine.close()
      await client.close()
      crds.close()
      await store.close()
    },
  }
}
