/**
 * The current version opens and continues with the stored data of earlier versions. The test runs in a network namespace,
 * in which the recorded ports are free, so the earlier kubeconfigs must work unchanged.
 *
 * TENANTRY_RECORDINGS=all opens every recording.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { existsSync, globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { isReason } from '../../src/machinery/status.ts'
import { syncPods } from '../support/barrier.ts'
import { eventually } from '../support/eventually.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
import { Tenantry } from '../support/tenantry.ts'
import { DUMP_FILE, startInstallation, unpackRecording } from './installation.ts'
import {
  BUNDLE,
  BUNDLED,
  closeAll,
  listInitSecrets,
  PAUSED_FORK,
  PODS,
  SLEEPING_FORK,
  takeSnapshot,
  TENANTS,
  UNSYNCED_INGRESS,
  widget,
  widgets,
  type Snapshot,
  type Recording,
} from './tenants.ts'

const MANAGED = { labelSelector: 'tenantry.dev/managed-by=tenantry' }
const OLDEST_AND_NEWEST = ['2f898dd/killed.tar.br', 'c46d4b5/clean.tar.br']
const others = process.env['TENANTRY_RECORDINGS'] === 'all' ? globSync('*/*.tar.br', { cwd: import.meta.dirname }) : []
/** Without root, the namespace maps only one user, as root, and PostgreSQL does not run as root. */
const hasOneUser = readFileSync('/proc/self/uid_map', 'utf8').endsWith(' 1\n')

for (const archive of new Set([...OLDEST_AND_NEWEST, ...others.sort()])) {
  const hasDatabase = archive.includes('postgres')
  const skip =
    hasDatabase && (skipWithoutPostgres() || (hasOneUser && skipWithout(undefined, 'root', 'run it as root')))
  test(`the data in ${archive} stays usable`, { skip }, async () => {
    using cli = new Tenantry()
    const dataDir = join(cli.home, 'data')
    const then = unpackRecording(archive, dataDir)
    await using database = hasDatabase ? await PostgresServer.start() : undefined
    const url = await database?.createDatabase()
    if (url !== undefined) await query(url, readFileSync(join(dataDir, DUMP_FILE), 'utf8'))
    const hostKubeconfig = readFileSync(join(dataDir, 'host.kubeconfig'), 'utf8')
    await using installation = await startInstallation(cli, dataDir, url)
    const { host } = installation
    await readUsername(parseKubeconfig(hostKubeconfig))
    const clients: Record<string, HttpsClient> = {}
    try {
      for (const [name, text] of Object.entries(then.kubeconfigs)) {
        const config = parseKubeconfig(text)
        const robot = { server: config.server, ca: config.ca!, token: then.tokens[name]! }
        const username = await eventually(`${name} serves at ${config.server}`, () => readUsername(robot))
        assert.equal(username, 'system:serviceaccount:shop:robot')
        clients[name] = new HttpsClient(config)
      }

      await eventually('no object is missing', async () => (await missing()).length === 0).catch(async () =>
        assert.deepEqual(await missing(), []),
      )
      // A pod that is wrongly recreated or deleted shows once the syncer has reconciled it.
      for (const client of Object.values(clients)) await syncPods(client, host)
      assert.deepEqual(await missing(), [])
      assert.equal((await host.list(resources.pods, MANAGED)).items.length, then.picture.pods.length)

      for (const [name, client] of Object.entries(clients)) {
        const body = { spec: { replicas: 3 } }
        await client.patch(resources.deployments, 'web', { type: 'merge', body }, { namespace: 'shop' })
        await eventually(`a new pod of ${name} runs`, async () => {
          const { items } = await client.list(resources.pods, { namespace: 'shop' })
          return items.length === PODS + 1 && items.every((pod) => pod['status'].phase === 'Running')
        })
      }
      assert.deepEqual(await missing(), [])

      if (then.picture.records?.some((line) => line.startsWith(`${PAUSED_FORK} fork `))) {
        assert.equal((await cli.run(`resume ${PAUSED_FORK}`)).code, 0)
        const { stdout } = await cli.run(`connect ${PAUSED_FORK} --print`)
        const fork = (clients[PAUSED_FORK] = new HttpsClient(parseKubeconfig(stdout)))
        await fork.get(widgets, widget.metadata.name!, { namespace: 'shop' })
        assert.equal((await cli.run(`delete ${PAUSED_FORK}`)).code, 0)
      }

      if (then.lifecycle !== undefined) {
        await checkLifecycle(host, then.lifecycle)
        assert.equal((await cli.run(`delete ${SLEEPING_FORK}`)).code, 0)
      }

      if (then.bundle !== undefined) await checkBundle(cli, host, then.bundle)

      assert.equal((await cli.run(`delete ${TENANTS.map(({ name }) => name).join(' ')}`)).code, 0)
      const kinds = ['pods', 'services', 'configmaps', 'secrets', 'namespaces'] as const
      for (const kind of kinds) assert.deepEqual((await host.list(resources[kind], MANAGED)).items, [])
      const dedicated = join(dataDir, 'dedicated')
      for (const name of existsSync(dedicated) ? readdirSync(dedicated) : []) assert.equal(name, 'compile-cache')
    } finally {
      await closeAll(clients)
    }
    for (const status of await installation.stop('SIGTERM')) assert.equal(status, 0)

    async function missing(): Promise<string[]> {
      const now = new Set(lines(await takeSnapshot(host, clients)))
      return lines(then.picture).filter((line) => !now.has(line))
    }
  })
}

const reviews = {
  group: 'authentication.k8s.io',
  version: 'v1',
  resource: 'selfsubjectreviews',
  kind: 'SelfSubjectReview',
  namespaced: false,
}

async function readUsername(connection: ConstructorParameters<typeof HttpsClient>[0]): Promise<string> {
  const client = new HttpsClient(connection)
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview', metadata: {} }
  try {
    return (await client.create(reviews, review))['status'].userInfo.username
  } finally {
    await client.close()
  }
}

async function checkLifecycle(host: HttpsClient, then: NonNullable<Recording['lifecycle']>): Promise<void> {
  const readStatus = async (name: string) =>
    (await host.get(resources.virtualclusters, name, { namespace: 'tenantry' }))['status']
  const { uptime } = await eventually('the time since the recording postpones the expiry', async () => {
    const { expiry } = await readStatus('red')
    return expiry.time > then.expiry.time && expiry
  })
  assert.deepEqual(uptime, then.expiry.uptime)
  await assert.rejects(readUsername(parseKubeconfig(then.revokedKubeconfig)), (error) =>
    isReason(error, 'Unauthorized'),
  )
  assert.equal((await readStatus(SLEEPING_FORK)).phase, 'Sleeping')
  await eventually(`a request wakes ${SLEEPING_FORK}`, () => readUsername(parseKubeconfig(then.sleepingKubeconfig)))
}

async function checkBundle(cli: Tenantry, host: HttpsClient, then: NonNullable<Recording['bundle']>): Promise<void> {
  const at = { namespace: 'default' }
  const countUnsynced = async () =>
    (await host.get(resources.virtualclusters, BUNDLED, { namespace: 'tenantry' }))['status'].unsyncedObjects
  const tenant = new HttpsClient(parseKubeconfig(then.kubeconfig))
  await using _ = { [Symbol.asyncDispose]: () => tenant.close() }
  await eventually('the Ingress is counted', async () => (await countUnsynced()) === 1)
  await tenant.delete(resources.ingresses, UNSYNCED_INGRESS.metadata.name!, at)

  // A further manifest makes the manager read the recorded Secrets, which the command must recognize as its own.
  assert.equal(then.secrets.length, 2)
  const [bundle, further] = [join(cli.home, 'bundle.json'), join(cli.home, 'further.yaml')]
  writeFileSync(bundle, JSON.stringify(BUNDLE))
  const upgrade = async (flags: string) => {
    const { code, stderr } = await cli.run(`create ${BUNDLED} --upgrade --init ${bundle} ${flags}`.trim())
    assert.equal(code, 0, stderr)
  }
  await upgrade('')
  assert.deepEqual(await listInitSecrets(host), then.secrets)
  await tenant.delete(resources.configmaps, 'a', at)
  writeFileSync(further, '{apiVersion: v1, kind: ConfigMap, metadata: {name: further}}')
  await upgrade(`--init ${further}`)
  assert.ok((await listInitSecrets(host)).some((secret) => then.secrets.includes(secret)))
  await tenant.get(resources.configmaps, 'further', at)
  // The record of what was applied still holds, so the deleted object does not return.
  await assert.rejects(tenant.get(resources.configmaps, 'a', at), (error) => isReason(error, 'NotFound'))
  for (const { metadata, data } of BUNDLE.items.slice(1))
    assert.deepEqual((await tenant.get(resources.configmaps, metadata.name!, at))['data'], data)

  await eventually('the Ingress is no longer counted', async () => (await countUnsynced()) === undefined)
  assert.equal((await cli.run(`delete ${BUNDLED}`)).code, 0)
  await eventually('the Secrets are deleted', async () => (await listInitSecrets(host)).length === 0)
}

function lines({ tenants, pods, services, records = [] }: Snapshot): string[] {
  return [
    ...Object.entries(tenants).flatMap(([name, list]) => list.map((line) => `${name}: ${line}`)),
    ...[...pods, ...services, ...records].map((line) => `host: ${line}`),
  ]
}
