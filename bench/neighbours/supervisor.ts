/**
 * Runs a host cluster, and `tenantry manager --processes 2` on SQLite in processes of its own. Prints the kubeconfigs of two
 * packed tenants of different workers as one line of JSON, and stops when standard input closes.
 */
import { writeFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { ManagedHost } from '../../test/support/managers.ts'
import { end, Tenantry } from '../../test/support/tenantry.ts'
import { findNameInWorker } from '../../test/support/workers.ts'
import { createTenant } from './tenants.ts'

await using host = await ManagedHost.start()
using cli = new Tenantry()
writeFileSync(host.path('kubeconfig'), host.kubeconfig)
const { child } = await cli.start(
  `manager --processes 2 --kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path('data')}`,
)
try {
  const create = async (worker: number, prefix: string): Promise<string> =>
    (await createTenant(host.client, findNameInWorker(worker, prefix), 'packed')).kubeconfig
  process.stdout.write(`${JSON.stringify({ packed: await create(0, 'packed'), quiet: await create(1, 'quiet') })}\n`)
  await text(process.stdin)
} finally {
  await end(child, 'SIGTERM')
}
