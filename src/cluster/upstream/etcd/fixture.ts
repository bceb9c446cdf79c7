/** Test fixture: the etcd adapter beside a registry, on one keyspace. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defaultPlugins } from '../../../apiserver/admission/plugins.ts'
import type { PodGuard } from '../../../apiserver/admission/pod-guard.ts'
import { testCluster, type TestCluster } from '../../../apiserver/registry/fixture.ts'
import type { StoreLimits } from '../../../apiserver/registry/store-limit.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Range, Store } from '../../../store/contract.ts'
import { memoryStore } from '../../../store/memory.ts'
import { PodPolicy } from '../../apiserver/registry.ts'
import { silentLog } from '../../log.ts'
import { openRange } from '../../storage/keyspace.ts'
import { KUBERNETES_VERSION } from '../../version.ts'
import { startEtcdAdapter, type EtcdAdapter } from './adapter.ts'
import type { IdentifyWriter } from './guards.ts'

export interface TestAdapterOptions {
  readonly store?: Store
  /** @default the newest */
  readonly version?: string
  readonly podGuard?: PodGuard
  readonly storeLimits?: StoreLimits
  readonly webhookConfiguration?: KubeObject
  /** @default every write is a client's */
  readonly identifyWriter?: IdentifyWriter
  readonly now?: () => number
}

export interface TestAdapter extends AsyncDisposable {
  readonly socketPath: string
  readonly range: Range
  readonly own: TestCluster
  readonly podPolicy: PodPolicy
  /** The series of the failure metric: `method="Txn",reason="rejected"} 1`. */
  listFailures(): string[]
  /** Starts another adapter on the same socket and keyspace. */
  restart(): Promise<void>
}

export async function startTestAdapter(options: TestAdapterOptions = {}): Promise<TestAdapter> {
  const { store = memoryStore(), storeLimits, webhookConfiguration, now = Date.now } = options
  const range = await openRange(store, 'test', undefined)
  const podPolicy = new PodPolicy(options.podGuard, range, false)
  const plugins = defaultPlugins(podPolicy.ledger === undefined ? {} : { ledger: podPolicy.ledger })
  const own = await testCluster({ range, plugins, now, ...(storeLimits !== undefined && { storeLimits }) })
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-etcd-'))
  const socketPath = join(folder, 'etcd.sock')
  const runtime = { log: silentLog, now }
  const start = (): Promise<EtcdAdapter> =>
    startEtcdAdapter({
      socketPath,
      registry: own.api,
      podPolicy,
      version: options.version ?? KUBERNETES_VERSION,
      identifyWriter: options.identifyWriter ?? (() => 'client'),
      runtime,
      ...(webhookConfiguration !== undefined && { webhookConfiguration }),
    })
  let adapter = await start()
  return {
    socketPath,
    range,
    own,
    podPolicy,
    listFailures: () => adapter.renderMetrics().match(/method=.*/g) ?? [],
    async restart() {
      await adapter[Symbol.asyncDispose]()
      adapter = await start()
    },
    async [Symbol.asyncDispose]() {
      await adapter[Symbol.asyncDispose]()
      await store.close()
      rmSync(folder, { recursive: true })
    },
  }
}
