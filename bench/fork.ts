/**
 * The time from the creation of a fork to its first answer, and `tenantry fork` against `backup` plus `restore --as`, on
 * `tenantry up` with SQLite. The objects are ConfigMaps of about 1 KiB.
 *
 *     node bench/fork.ts [OBJECTS …]
 */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../src/client/contract.ts'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import { waitFor } from '../src/operations/virtual-clusters.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { getMedian } from './figure.ts'
import { compare, compareWithItself, format, publish } from './report.ts'
import { interleave } from './rounds.ts'

const GOALS_MS = new Map([
  [1000, 300],
  [50_000, 2000],
])
const WRITERS = 48
const at = { namespace: 'tenantry' }
const inDefault = { namespace: 'default' }

using cli = new Tenantry()
const { child } = await cli.start(`up --data-dir ${join(cli.home, 'up')}`)
const host = new HttpsClient(parseKubeconfig(readFileSync(join(cli.home, 'up/host.kubeconfig'), 'utf8')))

async function run(words: string): Promise<void> {
  const { code, stderr } = await cli.run(words)
  if (code !== 0) throw new Error(`tenantry ${words}: ${stderr}`)
}

async function withTenant(name: string, use: (client: Client) => Promise<unknown>): Promise<void> {
  const secret = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  const client = new HttpsClient(parseKubeconfig(atob(secret['data'].kubeconfig as string)))
  try {
    await use(client)
  } finally {
    await client.close()
  }
}

/** Returns the milliseconds until the new cluster has served an object of the source, and deletes the cluster. */
async function measure(name: string, make: () => Promise<unknown>): Promise<number> {
  const started = performance.now()
  await make()
  await withTenant(name, (client) => client.get(resources.configmaps, 'c-0', inDefault))
  const elapsedMs = performance.now() - started
  await run(`delete ${name}`)
  return elapsedMs
}

async function createFork(name: string): Promise<void> {
  await host.create(resources.virtualclusters, { metadata: { name }, spec: { from: { name: 'source' } } }, at)
  await waitFor(
    { client: host, again: String, notify: console.error },
    { ...at, name, seconds: 120, subject: name, done: (now) => (now?.status?.phase === 'Running' ? now : undefined) },
  )
}

async function measureRestore(): Promise<number> {
  const file = join(cli.home, 'source.backup')
  rmSync(file, { force: true })
  return measure('restored', async () => {
    await run(`backup source -o ${file}`)
    await run(`restore ${file} --as restored`)
  })
}

try {
  await run('create source')
  let count = 0
  for (const objects of process.argv.length > 2 ? process.argv.slice(2).map(Number) : GOALS_MS.keys()) {
    const fill = async (client: Client): Promise<void> => {
      const data = { text: 'x'.repeat(700) }
      while (count < objects)
        await client.create(resources.configmaps, { metadata: { name: `c-${count++}` }, data }, inDefault)
    }
    await withTenant('source', (client) => Promise.all(Array.from({ length: WRITERS }, () => fill(client))))
    const { byObject, references, values, control } = await interleave({
      byObject: () => measure('by-object', () => createFork('by-object')),
      references: measureRestore,
      values: () => measure('by-command', () => run('fork source by-command')),
      control: measureRestore,
    })
    const goalMs = GOALS_MS.get(objects)
    const goal = goalMs !== undefined && { goal: { sign: '<=', value: goalMs } as const }
    const size = `${format(objects)} objects`
    publish({ name: `${size}, with spec.from`, value: getMedian(byObject), unit: 'ms', ...goal })
    compare({ name: `${size}, with the command`, unit: 'ms', values, references })
    compareWithItself(`the restore of ${size}`, 'ms', control, references)
  }
} finally {
  await host.close()
  await end(child, 'SIGTERM')
}
