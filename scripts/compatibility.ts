/**
 * Records the stored data of another version for test/compatibility: a host with four active virtual clusters.
 *
 *   clean     the data directory after a clean shutdown, and a backup of all clusters
 *   killed    the data directory after a kill
 *   postgres  the host's data directory and a dump of the manager's database, after a clean shutdown
 *
 * Prepare: git worktree add ../then COMMIT && npm --prefix ../then ci
 * Usage:   node bin/run.js scripts/compatibility.ts ../then [RECORDING …]
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { brotliCompressSync, constants } from 'node:zlib'
import { ignoreNotFound } from '../src/client/errors.ts'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import { DUMP_FILE, startInstallation } from '../test/compatibility/installation.ts'
import {
  application,
  BUNDLE,
  BUNDLED,
  CLASS_CHANGE,
  closeAll,
  DEFAULT_CLASS,
  listInitSecrets,
  PAUSED_FORK,
  PODS,
  SLEEPING_FORK,
  takeSnapshot,
  TENANTS,
  TOKEN,
  UNSYNCED_INGRESS,
  widget,
  widgets,
  type Recording,
} from '../test/compatibility/tenants.ts'
import { eventually } from '../test/support/eventually.ts'
import { dumpDatabase, PostgresServer } from '../test/support/postgres.ts'
import { Tenantry } from '../test/support/tenantry.ts'

const RECORDINGS = ['clean', 'killed', 'postgres']
const at = { namespace: 'tenantry' }

const [tree, ...chosen] = process.argv.slice(2)
if (tree === undefined || chosen.some((name) => !RECORDINGS.includes(name)))
  throw new Error(`usage: node bin/run.js scripts/compatibility.ts TREE [${RECORDINGS.join('|')} …]`)
const program = resolve(tree, 'bin/tenantry.js')
const commit = execFileSync('git', ['rev-parse', '--short=7', 'HEAD'], { cwd: tree, encoding: 'utf8' }).trim()
const out = join(import.meta.dirname, '../test/compatibility', commit)
mkdirSync(out, { recursive: true })
for (const name of chosen.length > 0 ? chosen : RECORDINGS) await record(name)

async function record(recording: string): Promise<void> {
  using cli = new Tenantry(program)
  const dataDir = join(cli.home, 'data')
  await using server = recording === 'postgres' ? await PostgresServer.start() : undefined
  const databaseUrl = await server?.createDatabase()
  await using installation = await startInstallation(cli, dataDir, databaseUrl)
  const then = JSON.stringify(await createTenants(cli, installation.host))
  if (recording === 'clean') await run(cli, `backup --all -o ${join(out, 'all.backup')}`)
  await installation.stop(recording === 'killed' ? 'SIGKILL' : 'SIGTERM')
  writeFileSync(join(dataDir, 'then.json'), then)
  if (databaseUrl !== undefined) writeFileSync(join(dataDir, DUMP_FILE), dumpDatabase(databaseUrl))
  const tar = execFileSync('tar', ['-C', dataDir, '--exclude=compile-cache', '-c', '.'], { maxBuffer: 64 << 20 })
  // Identical database pages can be far apart.
  const params = {
    [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
    [constants.BROTLI_PARAM_QUALITY]: 9,
  }
  writeFileSync(join(out, `${recording}.tar.br`), brotliCompressSync(tar, { params }))
}

async function run(cli: Tenantry, words: string): Promise<void> {
  const { code, stderr } = await cli.run(`${words.trim()} --timeout 300`)
  if (code !== 0) throw new Error(`tenantry ${words} exited with ${code}: ${stderr}`)
}

async function readKubeconfig(host: HttpsClient, name: string): Promise<string> {
  const secret = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  return Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()
}

/** Uses the features that the recorded version has. */
async function createTenants(cli: Tenantry, host: HttpsClient): Promise<Recording> {
  const hasClasses = await ignoreNotFound(host.create(resources.virtualclusterclasses, DEFAULT_CLASS))
  const hasTtl = (await cli.run('help extend')).code === 0
  for (const { name, flags } of TENANTS) await run(cli, `create ${name} ${flags}`)
  const revokedKubeconfig = await readKubeconfig(host, 'red')
  if (hasTtl) await addLifecycle(cli, host)
  const kubeconfigs: Record<string, string> = {}
  const clients: Record<string, HttpsClient> = {}
  for (const { name } of TENANTS) {
    kubeconfigs[name] = await readKubeconfig(host, name)
    clients[name] = new HttpsClient(parseKubeconfig(kubeconfigs[name]))
    await fill(clients[name])
  }
  if (hasClasses) await host.patch(resources.virtualclusterclasses, 'team', { type: 'merge', body: CLASS_CHANGE })
  if (hasClasses) await run(cli, `fork red ${PAUSED_FORK} --paused`)
  if (hasTtl) await createSleepingFork(cli, host)
  const splitsContent = (await cli.run('help orphans')).code === 0
  const bundle = splitsContent && { bundle: await createBundled(cli, host) }
  // Syncing has settled when two consecutive reads of both sides are equal.
  let before = ''
  const picture = await eventually('the cluster is idle', async () => {
    await delay(2000)
    const now = await takeSnapshot(host, clients)
    const same = before === JSON.stringify(now)
    before = JSON.stringify(now)
    return same && now
  })
  const tokens: Record<string, string> = {}
  for (const [name, client] of Object.entries(clients)) {
    const secret = await client.get(resources.secrets, TOKEN, { namespace: 'shop' })
    tokens[name] = Buffer.from(secret['data'].token as string, 'base64').toString()
  }
  await closeAll(clients)
  if (!hasTtl) return { picture, kubeconfigs, tokens }
  const { expiry } = (await host.get(resources.virtualclusters, 'red', at))['status']
  const sleepingKubeconfig = await readKubeconfig(host, SLEEPING_FORK)
  return { picture, kubeconfigs, tokens, lifecycle: { expiry, revokedKubeconfig, sleepingKubeconfig }, ...bundle }
}

/** Gives `red` initial content, new credentials, and a time to live that the wall clock will have passed in a test. */
async function addLifecycle(cli: Tenantry, host: HttpsClient): Promise<void> {
  const format = (kind: string): string => `{apiVersion: v1, kind: ${kind}, metadata: {name: initial}}`
  await host.create(resources.configmaps, { metadata: { name: 'content' }, data: { all: format('ConfigMap') } }, at)
  const manifests = [{ inline: format('Secret') }, { configMapKeyRef: { name: 'content', key: 'all' } }]
  const spec = { ttl: '30m', init: { manifests } }
  await host.patch(resources.virtualclusters, 'red', { type: 'merge', body: { spec } }, at)
  await eventually('red has its content and its expiry', async () => {
    const { status } = await host.get(resources.virtualclusters, 'red', at)
    return status.init !== undefined && status.expiry.uptime !== undefined
  })
  await run(cli, 'rotate-credentials red')
}

async function createSleepingFork(cli: Tenantry, host: HttpsClient): Promise<void> {
  await run(cli, `fork red ${SLEEPING_FORK} --set sleep.afterIdle=15s`)
  await eventually(`${SLEEPING_FORK} sleeps`, async () => {
    const { status } = await host.get(resources.virtualclusters, SLEEPING_FORK, at)
    return status.phase === 'Sleeping'
  })
}

async function createBundled(cli: Tenantry, host: HttpsClient): Promise<NonNullable<Recording['bundle']>> {
  const file = join(cli.home, 'bundle.json')
  writeFileSync(file, JSON.stringify(BUNDLE))
  await run(cli, `create ${BUNDLED} --init ${file}`)
  const kubeconfig = await readKubeconfig(host, BUNDLED)
  const tenant = new HttpsClient(parseKubeconfig(kubeconfig))
  await tenant.create(resources.ingresses, UNSYNCED_INGRESS, { namespace: 'default' })
  await tenant.close()
  await eventually(`${BUNDLED} counts its Ingress`, async () => {
    const { status } = await host.get(resources.virtualclusters, BUNDLED, at)
    return status.unsyncedObjects === 1
  })
  return { secrets: await listInitSecrets(host), kubeconfig }
}

async function fill(tenant: HttpsClient): Promise<void> {
  for (const [resource, object] of application)
    await tenant.create(resource, object, resource.namespaced ? { namespace: 'shop' } : {})
  await eventually('the CRD is served', () => tenant.create(widgets, widget, { namespace: 'shop' }))
  await eventually('pods run', async () => {
    const { items } = await tenant.list(resources.pods)
    return items.length === PODS && items.every((pod) => pod['status'].phase === 'Running')
  })
}
