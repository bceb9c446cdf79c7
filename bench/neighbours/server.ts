/**
 * Runs a host cluster on durable SQLite with two packed tenants and one on the dedicated engine. Prints their
 * kubeconfigs as one line of JSON, and exits when standard input closes.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCluster, createVirtualCluster } from '../../src/index.ts'

const dataDir = mkdtempSync(join(tmpdir(), 'tenantry-neighbours-'))
const host = await createCluster({ store: 'sqlite', dataDir, nodes: 1 })
try {
  const loaded = await createVirtualCluster({ host, name: 'loaded', engine: 'packed' })
  const quiet = await createVirtualCluster({ host, name: 'quiet', engine: 'packed' })
  const apart = await createVirtualCluster({ host, name: 'apart', engine: 'dedicated' })
  const all = { loaded: loaded.kubeconfig, quiet: quiet.kubeconfig, apart: apart.kubeconfig }
  process.stdout.write(`${JSON.stringify(all)}\n`)
  process.stdin.resume()
  await new Promise((resolve) => process.stdin.once('end', resolve))
} finally {
  await host[Symbol.asyncDispose]()
  rmSync(dataDir, { recursive: true, force: true })
}
