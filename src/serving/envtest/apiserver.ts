/** Runs a cluster without controllers in the data directory that envtest has given to etcd. */
import { startCluster } from '../../cluster/cluster.ts'
import type { ClusterOptions } from '../../cluster/contract.ts'
import { Runtime } from '../../cluster/runtime/runtime.ts'
import { simulatedNodes } from '../../cluster/simulated.ts'
import { openStore } from '../../cluster/storage/store.ts'
import type { Log } from '../../controllers/contract.ts'
import { hostControllers } from '../../controllers/controller-sets.ts'
import { makeDataDir } from '../../operations/paths.ts'
import { fetchDataDir } from './etcd.ts'

interface Environment {
  readonly etcdServers: string
  readonly log: Log
  readonly ended: Promise<void>
  onReady(url: string): void
}

/** Serves until `ended` resolves. */
export async function runApiServer(
  options: Omit<ClusterOptions, 'runtime' | 'logs'> & {
    readonly audit: { readonly output: { close(): Promise<void> } } | undefined
  },
  { etcdServers, log, ended, onReady }: Environment,
): Promise<void> {
  const dataDir = await fetchDataDir(etcdServers)
  makeDataDir(dataDir)
  const runtime = new Runtime({ log, store: await openStore({ store: 'sqlite', dataDir }) })
  try {
    await using cluster = await startCluster({
      ...options,
      runtime,
      controllers: (facts) => hostControllers({ ...facts, nodes: 0 }, 'none'),
      ...simulatedNodes(runtime.now),
    })
    onReady(cluster.url)
    await ended
  } finally {
    await runtime.close()
    await options.audit?.output.close()
  }
}
