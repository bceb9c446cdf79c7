/** Features that involve more than one replica. test/node/replicas.test.ts has exec, port-forward and network isolation. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, get } from 'node:https'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { systemClock } from '../../src/client/clock.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { runNodeTunnel } from '../../src/client/node-tunnel/node-tunnel.ts'
import { resources } from '../../src/client/resources.ts'
import { Streams } from '../../src/client/streams/streams.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { installClusterApi, ManagementCluster } from '../support/cluster-api.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy } from '../support/managers.ts'
import { PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
import { closedPort } from '../support/processes.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'
import { migrateToPostgres } from '../../src/manager/backup/store-migration.ts'

const inDefault = { namespace: 'default' }
/** The first replica starts alone, so it keeps shard 0. It leaves in the last tests. */
const [LEAVING, STAYING] = ['127.0.0.2', '127.0.0.3']

describe('features with two replicas', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  let set: ReplicaSet
  /** Each of these runs after the first replica has handed its clusters over. */
  const afterMove = new Map<string, () => Promise<unknown>>()
  before(async () => {
    server = await PostgresServer.start()
    set = await ReplicaSet.create(server)
    set.flags = `--lease-duration 60 --audit-dir ${set.host.path('audit')} --rules {"ingressClasses":["web"],"exclusiveHosts":true}`
    await installClusterApi(set.host.client)
    await set.host.client.create(resources.ingressclasses, {
      metadata: { name: 'web' },
      spec: { controller: 'example.com/web' },
    })
    await set.start(2)
    await set.start(3)
    await set.balanced(2)
  })
  after(async () => {
    await set?.[Symbol.asyncDispose]()
    await server[Symbol.asyncDispose]()
  })

  /** Returns a client that connects through the replica that stays. */
  async function createTenant(holder: string, prefix: string, spec: object = {}) {
    const name = await set.findName(holder, prefix)
    await set.host.create(name, { spec })
    await set.host.phase(name, 'Running')
    return { name, tenant: await set.connect(name, STAYING) }
  }
  async function run(words: string): Promise<string> {
    const { code, stdout, stderr } = await set.cli.run(`${words} --kubeconfig ${set.host.path('kubeconfig')}`)
    assert.equal(code, 0, stderr)
    return stdout
  }

  it('applies a class change on the replica that holds the cluster, and keeps the class after a move', async () => {
    const classes = resources.virtualclusterclasses
    await set.host.client.create(classes, { metadata: { name: 'team' }, spec: { defaults: { engine: 'dedicated' } } })
    const { name } = await createTenant(STAYING, 'classed', { className: 'team' })
    const setLimit = async (storeLimit: string) => {
      await set.host.client.patch(classes, 'team', { type: 'merge', body: { spec: { defaults: { storeLimit } } } })
      await eventually('the cluster and the class report the change', async () => {
        const [cluster, { metadata, status }] = [await set.host.get(name), await set.host.client.get(classes, 'team')]
        return cluster.status?.store?.limit === storeLimit && status?.observedGeneration === metadata.generation
      })
    }
    assert.equal((await set.host.get(name)).spec.engine, 'dedicated')
    await setLimit('100Mi')
    // The other replica takes over the controller of the classes.
    afterMove.set('classes', () => setLimit('200Mi'))
  })

  it('restore a backup as a copy on another replica', async () => {
    const { name, tenant } = await createTenant(LEAVING, 'original')
    await tenant.create(resources.configmaps, { metadata: { name: 'saved' } }, inDefault)
    const file = set.host.path('backup')
    await run(`backup ${name} -o ${file}`)
    const copy = await set.findName(STAYING, 'copy')
    await run(`restore ${file} --as ${copy} --timeout 600`)
    await (await set.connect(copy, LEAVING)).get(resources.configmaps, 'saved', inDefault)

    const setPaused = (paused: boolean) =>
      set.host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { paused } } }, at)
    await tenant.delete(resources.configmaps, 'saved', inDefault)
    await setPaused(true)
    await set.host.phase(name, 'Paused')
    await run(`restore ${file} --timeout 600`)
    const countUploads = async () =>
      (await query(set.url, "SELECT FROM tenantry.ranges WHERE id LIKE 'upload/%'")).length
    await eventually('the uploads are removed', async () => (await countUploads()) === 0)

    // A comment in the gzip header is ignored by every reader.
    const bytes = readFileSync(file)
    bytes[3] |= 0x10
    writeFileSync(
      `${file}.padded`,
      Buffer.concat([bytes.subarray(0, 10), Buffer.alloc(8 << 20, 'x'), Buffer.of(0), bytes.subarray(10)]),
    )
    const padded = await set.cli.run(`restore ${file}.padded --timeout 600 --kubeconfig ${set.host.path('kubeconfig')}`)
    assert.match(padded.stderr, /much larger than its objects/)
    afterMove.set('resume a cluster that another replica has restored', async () => {
      await setPaused(false)
      await set.host.phase(name, 'Running')
      await eventually('the backup is restored', () => tenant.get(resources.configmaps, 'saved', inDefault))
      assert.equal(await countUploads(), 0)
    })
  })

  for (const engine of ['packed', 'dedicated'])
    it(`fork, export, rotate and expire a ${engine} cluster whose source and timer are on another replica`, async () => {
      const { name: source, tenant } = await createTenant(LEAVING, `source-${engine}`, { engine, ttl: '1h' })
      await tenant.create(resources.configmaps, { metadata: { name: 'copied' } }, inDefault)
      const name = await set.findName(STAYING, `fork-${engine}`)
      await run(`fork ${source} ${name} --ttl 2h --set kubeconfigSecrets[0].name=${name}-flux --timeout 600`)
      const { spec, status } = await set.host.get(name)
      assert.deepEqual([spec.engine, status.replica], [engine, STAYING])
      const revoked = await set.connect(name, LEAVING)
      await revoked.get(resources.configmaps, 'copied', inDefault)

      const patch = (cluster: string, change: object, metadata = {}) =>
        set.host.client.patch(
          resources.virtualclusters,
          cluster,
          { type: 'merge', body: { metadata, spec: change } },
          at,
        )
      const checkExport = (cluster: string) =>
        eventually('the exported Secret works', async () => {
          const { data } = await set.host.client.get(resources.secrets, `${cluster}-flux`, at)
          const client = new HttpsClient(parseKubeconfig(atob(data.kubeconfig)))
          await using _ = { [Symbol.asyncDispose]: () => client.close() }
          return await client.get(resources.configmaps, 'copied', inDefault)
        })
      await checkExport(name)
      await run(`rotate-credentials ${name} --timeout 600`)
      await checkExport(name)
      await eventually('the old kubeconfig is rejected', () =>
        assert.rejects(revoked.list(resources.pods), { code: 401 }).then(() => true),
      )

      // The first replica runs the timers of all clusters until it leaves.
      const expire = async (cluster: string) => {
        await patch(cluster, { ttl: '1s' }, { annotations: { 'tenantry.dev/keep-until': null } })
        await eventually(`${cluster} has expired`, () =>
          assert.rejects(set.host.get(cluster), { code: 404 }).then(() => true),
        )
        await assert.rejects(set.host.client.get(resources.secrets, `${cluster}-flux`, at), { code: 404 })
      }
      await expire(name)
      await patch(source, { kubeconfigSecrets: [{ name: '{name}-flux' }] })
      await run(`rotate-credentials ${source} --timeout 600`)
      await checkExport(source)
      const { expiry } = (await set.host.get(source)).status
      afterMove.set(`keep the rotation, the Secret and the time to live of a ${engine} cluster`, async () => {
        await eventually('the old kubeconfig is rejected', () =>
          assert.rejects(tenant.list(resources.pods), { code: 401 }).then(() => true),
        )
        await set.host.client.delete(resources.secrets, `${source}-flux`, at)
        await checkExport(source)
        await run(`extend ${source} 1h`)
        const moved = await eventually('the other replica applies the extension', async () => {
          const now = (await set.host.get(source)).status.expiry
          return now.keepUntil !== undefined && now
        })
        assert.equal(moved.uptime.counter, expiry.uptime.counter)
        assert.ok(moved.uptime.seconds >= expiry.uptime.seconds + 3590)
        await expire(source)
      })
    })

  it("never give a copied VirtualCluster the state of another replica's cluster", async () => {
    const { name } = await createTenant(LEAVING, 'owner')
    const { annotations, uid } = (await set.host.get(name)).metadata
    const copy = await set.findName(STAYING, 'copied')
    await set.host.create(copy, { metadata: { annotations } })
    assert.ok(!Object.values((await set.host.phase(copy, 'Running')).metadata.annotations!).includes(uid!))
  })

  it('log the address of a forwarded client in the audit log', async () => {
    const policy = { rules: [{ level: 'Metadata', verbs: ['get'], resources: [{ resources: ['namespaces'] }] }] }
    const { name, tenant } = await createTenant(LEAVING, 'audited', { audit: { policy } })
    const readLog = () => readFileSync(set.host.path(`audit/${at.namespace}.${name}.log`), 'utf8')
    const {
      server: url,
      ca,
      clientCertificate: cert,
      clientKey: key,
    } = parseKubeconfig(await set.readKubeconfig(name, STAYING))
    const [response] = await once(
      get(`${url}/api/v1/namespaces/kube-public`, { ca, cert, key, localAddress: '127.0.0.9', agent: false }),
      'response',
    )
    response.resume()
    await eventually('the event is written', () => readLog().includes('"sourceIPs":["127.0.0.9"]'))
    afterMove.set('continue the audit log in a shared directory', async () => {
      await tenant.get(resources.namespaces, 'kube-node-lease')
      await eventually('both events are in the file', () => /kube-public.*kube-node-lease/s.test(readLog()))
    })
  })

  it('keep a host name exclusive between tenants of different replicas', async () => {
    const tenants = await Promise.all([LEAVING, STAYING].map((holder, i) => createTenant(holder, `publisher${i}`)))
    const spec = { ingressClassName: 'web', rules: [{ host: 'shop.example' }] }
    await Promise.all(
      tenants.map(({ tenant }) => tenant.create(resources.ingresses, { metadata: { name: 'shop' }, spec }, inDefault)),
    )
    const listHolders = async () =>
      (await set.host.client.list(resources.ingresses)).items.map(({ metadata }) => metadata.uid)
    const holders = await eventually('one tenant has the name, and the other has a warning', async () => {
      const events = await Promise.all(tenants.map(({ tenant }) => tenant.list(resources.events, inDefault)))
      const uids = await listHolders()
      return JSON.stringify(events).includes('already in use') && uids.length === 1 && uids
    })
    afterMove.set('leave a host name with its holder', async () => assert.deepEqual(await listHolders(), holders))
  })

  it('enforce the quota, and serve explain and ui', async () => {
    const { name, tenant } = await createTenant(LEAVING, 'limited', { isolation: { quota: { pods: '2' } } })
    await deploy(tenant)
    const check = async () => {
      const pod = { metadata: { name: 'third' }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
      await assert.rejects(tenant.create(resources.pods, pod, inDefault), /exceeded quota/)
      assert.match(await run(`explain deployment/web --cluster ${name}`), /web-/)
      const { child, line } = await set.cli.start(`ui --no-open --kubeconfig ${set.host.path('kubeconfig')}`)
      await using _ = { [Symbol.asyncDispose]: async () => void (await end(child, 'SIGKILL')) }
      const cookie = (await fetch(line, { redirect: 'manual' })).headers.get('set-cookie')!.split(';')[0]!
      const changes = await fetch(new URL(`/changes?cluster=${at.namespace}/${name}`, line), { headers: { cookie } })
      let text = ''
      for await (const piece of changes.body!.pipeThrough(new TextDecoderStream()))
        if ((text += piece).includes('web-')) break
      assert.match(text, /web-/)
    }
    await check()
    afterMove.set('enforce the quota, and serve explain and ui', check)
  })

  it("reach a kubelet through a node's forwarded tunnel", async () => {
    const { name, tenant } = await createTenant(LEAVING, 'own', { nodes: 'own' })
    const now = Date.now()
    const { certificate: cert, key } = issueCertificate(createCa({ commonName: 'kubelet', now }), {
      commonName: 'node',
      usage: 'server',
      now,
    })
    const kubelet = createServer({ cert, key }, (_, response) => response.end('kubelet'))
      .listen(0, '127.0.0.1')
      .unref()
    await once(kubelet, 'listening')
    const closed = await closedPort()
    const status = {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: closed.port } },
    }
    await tenant.create(resources.nodes, { metadata: { name: 'far' }, status })
    const stop = new AbortController()
    const streams = new Streams(parseKubeconfig(await set.readKubeconfig(name, STAYING)))
    const target = { host: '127.0.0.1', port: (kubelet.address() as AddressInfo).port }
    void runNodeTunnel(
      { server: streams, node: 'far', kubelet: target, clock: systemClock, random: () => 0, log: silentLog },
      stop.signal,
    )
    const check = () =>
      eventually(
        'the kubelet answers',
        async () => (await tenant.raw('GET', '/api/v1/nodes/far/proxy/metrics')) === 'kubelet',
      )
    await check()
    afterMove.set('accept the tunnel of a node again', () =>
      check().finally(() => (stop.abort(), closed[Symbol.dispose]())),
    )
  })

  it('list and delete the orphans of both replicas', async () => {
    const orphans = async (words: string) => {
      const { code, stdout, stderr } = await set.cli.run(`orphans ${words} --kubeconfig ${set.host.path('kubeconfig')}`)
      assert.equal(code, 0, stderr)
      return stdout
    }
    const ids: string[] = []
    for (const replica of [LEAVING, STAYING]) {
      const { name } = await createTenant(replica, 'lost')
      const lose = { type: 'merge', body: { metadata: { finalizers: null } } } as const
      // A reconciliation may add the finalizer again.
      await eventually(`${name} is lost`, async () => {
        const { uid, resourceVersion } = (await set.host.client.patch(resources.virtualclusters, name, lose, at))
          .metadata
        await set.host.client.delete(resources.virtualclusters, name, { ...at, preconditions: { resourceVersion } })
        return ids.push(uid)
      })
    }
    await eventually('both are listed', async () => JSON.parse(await orphans('-o json')).length === 2)
    await orphans(`--delete ${ids.join(' ')}`)
    assert.deepEqual(await query(set.url, `SELECT id FROM tenantry.ranges WHERE id ~ '${ids.join('|')}'`), [])
  })

  it('restore an upload of which only the database has a copy, and name the database in their advice', async () => {
    await using moved = await ReplicaSet.create(server)
    const { host, cli, url } = moved
    const succeed = async (words: string) => {
      const { code, stderr } = await cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
      assert.equal(code, 0, stderr)
    }
    const { uid } = (await host.create('a')).metadata
    {
      await using single = await host.manager('sqlite')
      await host.phase('a', 'Running')
      const { admin } = single.manager.controlPlane(uid)
      await admin.create(resources.configmaps, { metadata: { name: 'saved' } }, inDefault)
      await succeed(`backup a -o ${host.path('backup')}`)
      await admin.delete(resources.configmaps, 'saved', inDefault)
      await succeed('pause a')
    }
    cpSync(host.path('backup'), host.path(`sqlite/incoming/${uid}.same`))
    await migrateToPostgres({ dataDir: host.path('sqlite'), database: { url }, report: () => undefined })
    await moved.start(4)
    await eventually(
      'the restore',
      async () => (await query(url, "SELECT FROM tenantry.ranges WHERE id LIKE 'upload/%'")).length === 0,
    )
    await succeed(`backup a -o ${host.path('restored')}`)
    assert.match(gunzipSync(readFileSync(host.path('restored'))).toString(), /default\/saved/)
    await host.create('lost', { metadata: { annotations: { 'tenantry.dev/state': 'unknown' } } })
    assert.match(JSON.stringify((await host.phase('lost', 'Waiting')).status), /PostgreSQL database.*tenantry restore/)
  })

  it('run the Cluster API provider on one replica', async () => {
    const management = new ManagementCluster(set.host.client, at.namespace)
    const provide = async (name: string) => {
      await management.create(name)
      await management.condition(name, 'Available', 'True')
    }
    assert.equal((await set.readHolders())[0], LEAVING)
    await provide('before')
    assert.doesNotMatch(set.replicas.get(STAYING)!.log, /starting the Cluster API provider/)
    afterMove.set('run the Cluster API provider', () => provide('after'))
  })

  it('after a handover', async (t) => {
    assert.equal(await end(set.replicas.get(LEAVING)!.child, 'SIGTERM'), 0)
    await set.balanced(1)
    for (const [title, check] of afterMove) await t.test(title, async () => void (await check()))
  })
})
