/**
 * Warms up a spare process while it waits for its virtual cluster, by briefly serving a throwaway in-memory cluster.
 * Code takes ten times as long on its first run, and that cost does not depend on the cluster.
 */
import { once } from 'node:events'
import { connect } from 'node:tls'
import { resources } from '../client/resources.ts'
import { startCluster } from '../cluster/cluster.ts'
import { readIdentity } from '../cluster/pki/identity.ts'
import { silentLog } from '../cluster/log.ts'
import { openRange } from '../cluster/storage/keyspace.ts'
import { Runtime } from '../cluster/runtime/runtime.ts'
import { simulatedNodes } from '../cluster/simulated.ts'
import { virtualControllers } from '../controllers/controller-sets.ts'
import { memoryStore } from '../store/memory.ts'

const NAME = 'rehearsal'
/** The requests that the syncer and the first client send. */
const PATHS = [
  '/api/v1/namespaces/default',
  '/apis/networking.k8s.io/v1',
  '/api/v1/namespaces?limit=1',
  '/api/v1/services?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true',
]

/** Returns the status line of each response. Leaves no state behind. */
export async function warmUp(): Promise<string[]> {
  const runtime = new Runtime({ log: silentLog, store: memoryStore() })
  try {
    const { now, store } = runtime
    const options = { runtime, id: NAME, name: NAME, lazyStart: true, lazyControllers: virtualControllers }
    await using cluster = await startCluster({ ...options, ...simulatedNodes(now) })
    await cluster.client.create(resources.configmaps, { metadata: { name: NAME, namespace: 'default' } })
    const range = await openRange(store, NAME, undefined)
    const { ca, admin } = readIdentity(range, { name: NAME, addresses: [], now: now() }).identity
    const lines: string[] = []
    for (const path of PATHS) {
      const socket = connect({ ...cluster.endpoint, ca: ca.certificate, cert: admin.certificate, key: admin.key })
      try {
        socket.write(`GET ${path} HTTP/1.1\r\nhost: ${NAME}\r\n\r\n`)
        const [response] = (await once(socket, 'data')) as [Buffer]
        lines.push(response.toString('latin1', 0, response.indexOf('\r')))
      } finally {
        socket.destroy()
      }
    }
    return lines
  } finally {
    await runtime.close()
    runtime.idleGc.collect()
  }
}
