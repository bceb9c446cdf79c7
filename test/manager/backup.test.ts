/** Backups taken while the tenant writes, and restored into clusters in every possible state. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { BACKUP_ENDPOINT_ANNOTATION } from '../../src/manager/api/virtual-cluster.ts'
import { createManager } from '../../src/manager/setup.ts'
import { startNode } from '../cli/connect/node.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { at, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'
import { goProgram } from '../support/programs.ts'
import { bin, end, Tenantry } from '../support/tenantry.ts'

const where = { namespace: 'default' }

for (const engine of ['packed', 'dedicated'] as const) {
  suite(`a ${engine} virtual cluster`, () => {
    // Skips tests of code that both engines share.
    const skip = engine === 'dedicated' && 'the packed one shows it'
    const cli = new Tenantry()
    const file = join(cli.home, 'red.backup')
    let host: ManagedHost
    let manager: RunningManager
    before(async () => {
      host = await ManagedHost.start()
      writeFileSync(join(cli.home, 'host'), host.kubeconfig)
      manager = await host.manager('one')
    })
    after(async () => {
      await manager[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
      cli[Symbol.dispose]()
    })

    async function ran(words: string): Promise<void> {
      const { code, stderr } = await cli.run(`${words} --kubeconfig ${cli.home}/host`)
      assert.equal(code, 0, stderr)
    }
    const served = (name: string): Promise<Client> =>
      eventually(
        `${name} is served`,
        async () => manager.manager.controlPlane((await host.get(name)).metadata.uid!)?.admin,
      )
    const note = (name: string, data = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data })
    const names = async (tenant: Client) =>
      (await tenant.list(resources.configmaps, where)).items.map(({ metadata }) => metadata.name!)
    const pods = async () => (await host.listSyncedObjects()).filter((line) => line.startsWith('pods'))

    test('is backed up at one revision during concurrent writes', async () => {
      await host.create('red', { spec: { engine } })
      const tenant = await served('red')
      await deploy(tenant)
      let last = 0
      let over = false
      const writing = (async () => {
        while (!over) {
          await tenant.create(resources.configmaps, note(`n-${String(last++).padStart(6, '0')}`), where)
          // The command may take long.
          await new Promise((resolve) => setTimeout(resolve, 2))
        }
      })()
      await eventually('something is written', () => last > 20)
      await ran(`backup red -o ${file}`)
      const then = last
      await eventually('more is written', () => last > then)
      over = true
      await writing
      const lines = gunzipSync(readFileSync(file)).toString().trimEnd().split('\n')
      const saved = lines.filter((line) => line.startsWith('["core/configmaps/default/n-'))
      assert.ok(saved.length >= 20 && saved.length < last)
      saved.forEach((line, i) => assert.ok(line.includes(`/n-${String(i).padStart(6, '0')}"`), 'none is left out'))
      assert.deepEqual(JSON.parse(lines.at(-1)!), { objects: lines.length - 2 })
    })

    test('is backed up by several commands at once', { skip }, async () => {
      await Promise.all(Array.from({ length: 6 }, (_, i) => ran(`backup red -o ${file}.${i}`)))
      assert.equal((await host.get('red')).metadata.annotations?.['tenantry.dev/transfer'], undefined)
    })

    test('gets its endpoint again if a concurrent request has replaced it', { skip }, async () => {
      for (const hash of ['a', 'b', 'a'].map((digit) => digit.repeat(64))) {
        const body = { metadata: { annotations: { 'tenantry.dev/transfer': `backup:${hash}` } } }
        await host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body }, at)
        await eventually('the endpoint is announced', async () =>
          (await host.get('red')).metadata.annotations![BACKUP_ENDPOINT_ANNOTATION]?.includes(hash),
        )
      }
    })

    test('is restored to that revision: later objects are deleted, and unchanged pods keep running', async () => {
      const tenant = await served('red')
      const synced = await pods()
      const before = Number((await tenant.list(resources.configmaps, where)).metadata.resourceVersion)
      await tenant.create(resources.configmaps, note('later'), where)
      await tenant.delete(resources.configmaps, 'settings', where)
      await ran(`restore ${file}`)
      const again = await served('red')
      const there = await names(again)
      assert.ok(there.includes('settings') && !there.includes('later'))
      assert.ok(Number((await again.list(resources.configmaps, where)).metadata.resourceVersion) > before)
      await running(again, 2)
      assert.deepEqual(await pods(), synced)
    })

    test('is copied with keys of its own', { skip }, async () => {
      await ran(`restore ${file} --as blue`)
      await running(await served('blue'), 2)
      assert.equal((await pods()).length, 4)
      const [red, blue] = await Promise.all(
        ['red', 'blue'].map(async (name) => {
          const secret = await host.client.get(resources.secrets, `${name}-kubeconfig`, at)
          const text = Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()
          return /certificate-authority-data: (\S+)/.exec(text)![1]
        }),
      )
      assert.notEqual(red, blue)
    })

    test('is restored into a manager that has lost it, and its pods keep running', async () => {
      const synced = await pods()
      await manager[Symbol.asyncDispose]()
      manager = await host.manager('empty')
      await host.phase('red', 'Waiting')
      await ran(`restore ${file}`)
      await running(await served('red'), 2)
      assert.deepEqual(await pods(), synced)
    })

    test('is created from a backup that a manager had received before it was killed', { skip }, async () => {
      await (await served('red')).delete(resources.configmaps, 'settings', where)
      await manager[Symbol.asyncDispose]()
      const id = (await host.get('red')).metadata.annotations!['tenantry.dev/state']!
      writeFileSync(host.path(`empty/incoming/${id}.same`), readFileSync(file))
      manager = await host.manager('empty')
      assert.ok((await names(await served('red'))).includes('settings'))
      assert.deepEqual(readdirSync(host.path('empty/incoming')), [])
    })

    test('is recreated if the virtual cluster no longer exists', { skip }, async () => {
      await ran('delete red')
      await ran(`restore ${file}`)
      const tenant = await served('red')
      await running(tenant, 2)
      assert.ok((await names(tenant)).includes('settings'))
    })

    test('is left unchanged when a backup file is invalid', { skip }, async () => {
      const text = gunzipSync(readFileSync(file)).toString()
      const state = async () => {
        const { items } = await (await served('red')).list(resources.configmaps, where)
        return items.map(({ metadata }) => `${metadata.name!}@${metadata.resourceVersion!}`)
      }
      const before = await state()
      for (const [bytes, message] of [
        [readFileSync(file).subarray(0, 4000), /truncated/],
        [gzipSync(text.slice(0, text.indexOf('\n', 9000) + 1)), /truncated/],
        [gzipSync(text.replace('"version":1', '"version":99')), /version 99/],
        [Buffer.from('kind: ConfigMap'), /not a Tenantry backup/],
      ] as const) {
        writeFileSync(join(cli.home, 'bad'), bytes)
        const { code, stderr } = await cli.run(`restore ${cli.home}/bad --kubeconfig ${cli.home}/host`)
        assert.equal(code, 1)
        assert.match(stderr, message)
      }
      assert.deepEqual(await state(), before)
    })
  })
}

suite('tenantry backup without a manager', () => {
  async function prepare(t) {
    const cli = new Tenantry()
    const host = await ManagedHost.start()
    t.after(() => host[Symbol.asyncDispose]().then(() => cli[Symbol.dispose]()))
    writeFileSync(join(cli.home, 'host'), host.kubeconfig)
    await (await host.manager('one'))[Symbol.asyncDispose]()
    await host.create('red')
    return { cli, host, words: `backup red -o ${cli.home}/red.backup --kubeconfig ${cli.home}/host` }
  }

  test('removes its temporary file when it is interrupted', async (t) => {
    const { cli, host, words } = await prepare(t)
    const child = spawn(process.execPath, [bin, ...words.split(' ')], { env: cli.env, stdio: 'ignore' })
    const listFiles = () => readdirSync(cli.home).filter((name) => name.startsWith('red.backup'))
    await eventually('the backup is requested', async () =>
      Object.hasOwn((await host.get('red')).metadata.annotations ?? {}, 'tenantry.dev/transfer'),
    )
    assert.equal(listFiles().length, 1)
    await end(child, 'SIGINT')
    assert.deepEqual(listFiles(), [])
  })

  test('ends after --timeout if other commands keep replacing its request', async (t) => {
    const { cli, host, words } = await prepare(t)
    const informer = host.client.informer(resources.virtualclusters, at)
    const annotations = { 'tenantry.dev/transfer': `backup:${'a'.repeat(64)}` }
    const patch = { type: 'merge', body: { metadata: { annotations } } }
    const stop = informer.onEvent(
      () => void host.client.patch(resources.virtualclusters, 'red', patch, at).catch(() => {}),
    )
    const { code, stderr } = await cli.run(`${words} --timeout 5`).finally(stop)
    assert.deepEqual([code, /timed out after 5 s/.test(stderr)], [4, true], stderr)
  })
})

suite('backup authorization', () => {
  const cli = new Tenantry()
  let host: ManagedHost
  let manager: RunningManager
  before(async () => {
    host = await ManagedHost.start()
    manager = await host.manager('one')
    await host.create('red')
    await host.phase('red', 'Running')
  })
  after(async () => {
    await manager[Symbol.asyncDispose]()
    await host[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  /** Returns a kubeconfig with these RBAC permissions in the virtual cluster's namespace. */
  async function user(name: string, rules: readonly object[]): Promise<string> {
    const { client } = host
    const role = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name }
    await client.create(resources.serviceaccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } }, at)
    const path = `/apis/rbac.authorization.k8s.io/v1/namespaces/${at.namespace}`
    await client.raw('POST', `${path}/roles`, JSON.stringify({ metadata: { name }, rules }))
    const subjects = [{ kind: 'ServiceAccount', name, namespace: at.namespace }]
    await client.raw('POST', `${path}/rolebindings`, JSON.stringify({ metadata: { name }, roleRef: role, subjects }))
    const file = join(cli.home, name)
    writeFileSync(file, await asAccount(client, host.kubeconfig, at.namespace, name))
    return file
  }
  const write = {
    apiGroups: ['tenantry.dev'],
    resources: ['virtualclusters'],
    verbs: ['get', 'list', 'watch', 'patch'],
  }
  const read = { apiGroups: [''], resources: ['secrets'], resourceNames: ['red-kubeconfig'], verbs: ['get'] }

  test('a user who may write the virtual cluster and read its kubeconfig', async () => {
    const { code, stderr } = await cli.run(
      `backup red -o ${cli.home}/red.backup --kubeconfig ${await user('both', [write, read])}`,
    )
    assert.equal(code, 0, stderr)
  })

  test('no user with only one of the two permissions', async () => {
    for (const [name, rules, message] of [
      ['writer', [write], /secrets "red-kubeconfig" is forbidden/],
      ['reader', [read, { ...write, verbs: ['get', 'list', 'watch'] }], /virtualclusters.* is forbidden/],
    ] as const) {
      const { code, stderr } = await cli.run(`backup red -o ${cli.home}/none --kubeconfig ${await user(name, rules)}`)
      assert.equal(code, 1)
      assert.match(stderr, message)
    }
    assert.ok(!existsSync(join(cli.home, 'none')))
  })

  test('no user who merely claims those permissions', async () => {
    const hash = createHash('sha256').update('mine').digest('hex')
    const annotations = { 'tenantry.dev/transfer': `backup:${hash}` }
    await host.client.patch(
      resources.virtualclusters,
      'red',
      { type: 'merge', body: { metadata: { annotations } } },
      at,
    )
    const { port } = await eventually('the backup endpoint is open for the user', async () => {
      const text = (await host.get('red')).metadata.annotations?.['tenantry.dev/transfer-door']
      const endpoint = text !== undefined && (JSON.parse(text) as { for: string; port: number })
      return endpoint && endpoint.for === hash && endpoint
    })
    for (const [authorization, code] of [
      ['Bearer other', 401],
      ['Bearer mine', 403],
    ] as const) {
      const response = await fetch(`http://127.0.0.1:${port}`, {
        headers: { authorization, 'x-kubeconfig-hash': hash },
      })
      assert.equal(response.status, code)
      await response.text()
    }
  })
})

const program = goProgram('streaming-kubelet')

test(
  'through the manager’s pod if only the host’s API server is reachable',
  { skip: skipWithout(program, 'test/clients/kubelet') },
  async () => {
    using cli = new Tenantry()
    await using world = await startNode(program!)
    const pod = { namespace: 'tenantry', name: 'tenantry-0' }
    await world.run(pod.namespace, pod.name)
    const { kubeconfig } = world.host
    writeFileSync(join(cli.home, 'host'), kubeconfig)
    const connection = parseKubeconfig(kubeconfig)
    const client = new HttpsClient(connection)
    const choice = { store: 'memory', dataDir: join(cli.home, 'data') } as const
    const runtime = new Runtime({ log: silentLog, store: await openStore(choice) })
    const manager = createManager({ ...choice, host: client, connection, runtime, log: silentLog, pod })
    await manager.start()
    try {
      const host = `--kubeconfig ${cli.home}/host`
      assert.equal((await cli.run(`create red ${host}`)).code, 0)
      const { uid } = (await client.get(resources.virtualclusters, 'red', at)).metadata
      const tenant = manager.controlPlane(uid!)!.admin
      // Larger than any buffer along the connection.
      const binaryData = { bytes: randomBytes(600_000).toString('base64') }
      for (let i = 0; i < 20; i++) {
        const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `large-${i}` }, binaryData }
        await tenant.create(resources.configmaps, map, where)
      }
      const saved = await cli.run(`backup red -o ${cli.home}/red.backup ${host}`)
      assert.equal(saved.code, 0, saved.stderr)
      await tenant.delete(resources.configmaps, 'large-7', where)
      const restored = await cli.run(`restore ${cli.home}/red.backup ${host}`)
      assert.equal(restored.code, 0, restored.stderr)
      const there = await manager.controlPlane(uid!)!.admin.get(resources.configmaps, 'large-7', where)
      assert.deepEqual(there['binaryData'], binaryData)
    } finally {
      await manager.stop()
      await runtime.close()
      await client.close()
    }
  },
)
