/** A sleeping virtual cluster runs nothing, loses nothing, and wakes for a user's request only. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { after, before, suite, test } from 'node:test'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { ClusterRuntime } from '../../src/manager/runtime/cluster-runtime.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'
import { liftQuarantine, stopSyncByQuarantine, waitForReason } from '../support/quarantine.ts'
import { createToken, openResponse, readConnection, send } from '../support/sleep.ts'
import { Tenantry } from '../support/tenantry.ts'

const HOUR = 3_600_000
const MAPS = '/api/v1/namespaces/default/configmaps'

suite('spec.sleep', () => {
  const cli = new Tenantry()
  const clock = new JumpingClock(Date.now())
  let host: ManagedHost
  let manager: RunningManager
  const start = async () => void (manager = await host.manager('state', { clock, leaseSeconds: 2_000_000 }))
  const restart = async () => (await manager[Symbol.asyncDispose](), start())
  const run = (line: string) => cli.run(`${line} --kubeconfig ${host.path('host')}`)
  const getPhase = async (name: string) => {
    await manager.manager.settled(at.namespace, name)
    return (await host.get(name)).status!.phase
  }
  const getPlane = async (name: string) => manager.manager.controlPlane((await host.get(name)).metadata.uid!)
  const patch = (name: string, body: object) =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, at)
  const remove = (name: string) => host.client.delete(resources.virtualclusters, name, at)
  const fallAsleep = async (name: string) => {
    // Certificates are backdated by a day, so the jumps of this file must add up to less.
    if ((await getPhase(name)) !== 'Sleeping') clock.jump(1.1 * HOUR)
    await eventually(`${name} is asleep`, async () => (clock.jump(1000), (await getPhase(name)) === 'Sleeping'))
  }
  before(async () => {
    host = await ManagedHost.start()
    writeFileSync(host.path('host'), host.kubeconfig)
    await start()
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  test('afterIdle stops the pods, and only a request of a user wakes the cluster, also after a restart', async () => {
    assert.equal((await run('create idle --sleep-after 1h')).code, 0)
    const admin = await readConnection(host, 'idle')
    const tenant = new HttpsClient(admin)
    await deploy(tenant)
    const pods = await running(tenant, 2)
    const { server, ca } = admin
    const asPod = { server, ca, token: await createToken(tenant, pods[0]) }
    const asAccount = { server, ca, token: await createToken(tenant) }
    const { resourceVersion } = (await tenant.list(resources.configmaps)).metadata
    await tenant.close()
    const watch = `${MAPS}?watch=true&resourceVersion=${resourceVersion}`
    const makeNoise = async () => {
      const watching = await openResponse(admin, watch)
      const codes = [
        watching.statusCode,
        (await send(admin, '/readyz')).code,
        (await send({ server, ca }, MAPS)).code,
        (await send({ server, ca, token: 'guessed' }, MAPS)).code,
        (await send(asPod, MAPS)).code,
      ]
      return { watching, codes }
    }

    clock.jump(0.6 * HOUR)
    await send(admin, MAPS)
    clock.jump(0.6 * HOUR)
    assert.equal(await getPhase('idle'), 'Running')
    assert.deepEqual((await makeNoise()).codes, [200, 200, 403, 401, 403])
    clock.jump(0.6 * HOUR)
    const { status } = await host.phase('idle', 'Sleeping')
    assert.equal(status!.conditions!.find(({ type }) => type === 'Ready')!.reason, 'Sleeping')
    assert.equal((await host.client.list(resources.pods)).items.length, 0)
    assert.equal(await getPlane('idle'), undefined)
    assert.match((await run('list')).stdout, /idle +tenantry +Sleeping .* the next API request wakes it/)

    await restart()
    await eventually('the endpoint is open', () => send(admin, '/livez'))
    const { watching, codes } = await makeNoise()
    assert.deepEqual(codes, [200, 200, 401, 401, 503])
    assert.equal((await send(admin, `${MAPS}?watch=true`)).code, 503)
    assert.equal(await getPhase('idle'), 'Sleeping')

    // The request that wakes the cluster is authorized like any other.
    const denied = await send(asAccount, MAPS)
    assert.match(denied.body, /system:serviceaccount:default:default.* cannot list/)
    assert.deepEqual(await watching.toArray(), [])
    const awake = (await getPlane('idle'))!.admin
    const uids = (all: typeof pods) => all.map(({ metadata }) => metadata.uid)
    assert.deepEqual(uids(await running(awake, 2)), uids(pods))
    assert.equal((await host.phase('idle', 'Running')).status!.endpoint, server)
    await remove('idle')
  })

  test('ignored clients neither keep a cluster awake nor wake it, and its schedule does, also after a restart', async () => {
    const secret =
      'kubeconfigSecrets[0].name=argo,kubeconfigSecrets[0].format=argocd,kubeconfigSecrets[0].clusterRole=view'
    const users = '--sleep-ignore-user tenantry:kubeconfig:* --sleep-ignore-user system:serviceaccount:default:default'
    const flags = `--sleep-after 10m --sleep-wake-schedule @hourly --sleep-ignore-user-agent kustomize-controller/*`
    // The next full hour comes after the sleep.
    clock.jump(HOUR - (clock.now() % HOUR))
    const created = await run(`create polled ${flags} ${users} --set ${secret}`)
    assert.equal(created.code, 0, created.stderr)
    const admin = await readConnection(host, 'polled')
    const { server, ca } = admin
    const { data } = await eventually('the Secret is written', () => host.client.get(resources.secrets, 'argo', at))
    const clients = [
      { server, ca, token: JSON.parse(atob(data.config)).bearerToken },
      { server, ca, token: await eventually('a token', async () => createToken((await getPlane('polled'))!.admin)) },
      { ...admin, userAgent: 'kustomize-controller/v1.6.0 (linux/amd64)' },
    ]
    const poll = (path) => Promise.all(clients.map(async (client) => (await send(client, path)).code))
    const waitForWake = (cause) =>
      eventually(`the event names ${cause}`, async () => {
        clock.jump(1000)
        const { items } = await host.client.list(resources.events, at)
        return items.some(
          (one) => one['reason'] === 'Waking' && one['involvedObject'].name === 'polled' && cause.test(one['message']),
        )
      })
    clock.jump(HOUR / 10)
    assert.deepEqual(await poll('/api'), [200, 200, 200])
    clock.jump(HOUR / 10)
    assert.match((await host.phase('polled', 'Sleeping')).status!.nextWake!.time, /:00:00Z$/)

    await restart()
    await eventually('the endpoint is open', () => send(admin, '/livez'))
    for (const path of ['/api', '/version', MAPS, `${MAPS}?watch=true`, `${MAPS}?watch=true&sendInitialEvents=true`])
      assert.deepEqual(await poll(path), [503, 503, 503], path)
    const rejected = await openResponse(clients[0], MAPS)
    assert.equal(rejected.headers['retry-after'], undefined)
    assert.match(JSON.parse((await rejected.toArray()).join('')).message, /asleep.*spec\.sleep\.ignoreClients/)
    assert.equal(await getPhase('polled'), 'Sleeping')

    assert.equal((await send({ ...admin, userAgent: 'kubectl/v1' }, MAPS)).code, 200)
    await waitForWake(/because of an API request of the user "kubernetes-admin" with the user agent "kubectl\/v1"$/)
    assert.equal((await host.phase('polled', 'Running')).status!.nextWake, undefined)
    clock.jump(HOUR / 5)
    await host.phase('polled', 'Sleeping')
    await manager[Symbol.asyncDispose]()
    clock.jump(0.7 * HOUR)
    await start()
    await waitForWake(/because of spec\.sleep\.wakeSchedule$/)
    await host.phase('polled', 'Running')
    await remove('polled')
  })

  for (const engine of ['packed', 'dedicated'])
    test(`a ${engine} cluster sleeps on schedule, and answers concurrent writes that wake it`, async () => {
      await host.create(engine, { spec: { engine, sleep: { schedule: '30 * * * *', timeZone: 'Asia/Kathmandu' } } })
      const next = await eventually('the time is known', async () => (await host.get(engine)).status?.nextSleep)
      assert.match(next.time, /:45:00Z$/)
      const admin = await readConnection(host, engine)
      for (const round of [1, 2]) {
        await fallAsleep(engine)
        assert.equal(await getPlane(engine), undefined)
        const create = (i: number) => send(admin, MAPS, { metadata: { name: `map-${round}-${i}` } })
        const responses = await Promise.all([0, 1, 2].map(create))
        assert.deepEqual(
          responses.map(({ code }) => code),
          [201, 201, 201],
          responses[0]!.body,
        )
        await host.phase(engine, 'Running')
      }
      assert.equal((await send(admin, MAPS)).body.match(/"name":"map-/g)!.length, 6)
      await remove(engine)
    })

  test('a list, or a watch with initial events, that wakes a cluster gets all of a large response', async () => {
    await host.create('large', { spec: { sleep: { afterIdle: '1m' } } })
    await host.phase('large', 'Running')
    const admin = await readConnection(host, 'large')
    const data = { text: 'x'.repeat(900_000) }
    for (const name of 'abcde') await send(admin, MAPS, { metadata: { name, labels: { large: '' } }, data })
    const waitForSleep = () =>
      eventually('it is asleep', async () => (clock.jump(5000), (await getPhase('large')) === 'Sleeping'))
    const path = `${MAPS}?labelSelector=large`
    await waitForSleep()
    assert.equal(JSON.parse((await send(admin, path)).body).items.length, 5)

    await waitForSleep()
    const options = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'
    const input = await openResponse(admin, `${path}&watch=true&${options}`)
    const types = []
    for await (const line of createInterface({ input })) if (types.push(JSON.parse(line).type) === 6) break
    input.destroy()
    assert.deepEqual(types, [...Array(5).fill('ADDED'), 'BOOKMARK'])
    await remove('large')
  })

  test('a dedicated cluster measures its idle time in its own process', async () => {
    await host.create('own', { spec: { engine: 'dedicated' } })
    await host.phase('own', 'Running')
    const admin = await readConnection(host, 'own')
    assert.equal((await send(admin, '/tenantry/idle')).code, 404)
    await patch('own', { spec: { sleep: { afterIdle: '0.2s' } } })
    await host.phase('own', 'Sleeping')
    await remove('own')
    await eventually('the port is closed', () =>
      send(admin, '/livez').then(
        () => false,
        () => true,
      ),
    )
  })

  test("a sleeping cluster ignores another tenant's credentials, and follows the commands and its spec", async () => {
    for (const name of ['mine', 'other']) await host.create(name, { spec: { sleep: { afterIdle: '1h' } } })
    for (const name of ['mine', 'other']) await host.phase(name, 'Running')
    const [mine, other] = [await readConnection(host, 'mine'), await readConnection(host, 'other')]
    const token = await createToken((await getPlane('other'))!.admin)
    await fallAsleep('mine')
    const target = { server: mine.server, ca: mine.ca }
    assert.equal((await send({ ...other, ...target }, MAPS)).code, 401)
    assert.equal((await send({ ...target, token }, MAPS)).code, 401)
    await host.client.delete(resources.secrets, 'mine-kubeconfig', at)
    assert.deepEqual(await eventually('the Secret is back', () => readConnection(host, 'mine')), mine)
    const backup = await run(`backup mine -o ${host.path('mine.backup')}`)
    assert.equal(backup.code, 0, backup.stderr)
    assert.equal(await getPhase('mine'), 'Sleeping')

    assert.equal((await run('resume mine')).code, 0)
    await fallAsleep('mine')
    const connected = await run('connect mine --print')
    assert.match(connected.stderr, /is asleep; the first request wakes it/)
    assert.ok(connected.stdout.includes(mine.server))
    await host.phase('mine', 'Sleeping')
    await patch('mine', { spec: { paused: true } })
    await host.phase('mine', 'Paused')
    await assert.rejects(send(mine, MAPS), { code: 'ECONNREFUSED' })

    await fallAsleep('other')
    await patch('other', { spec: { sleep: null } })
    await host.phase('other', 'Running')
    assert.equal((await send(other, MAPS)).code, 200)
  })

  test('a cluster whose sync is stopped by a quarantine stays awake, because its pods could not return', async () => {
    await host.create('suspect', { spec: { sleep: { schedule: '0 0 1 1 *' } } })
    await host.phase('suspect', 'Running')
    await stopSyncByQuarantine(host, 'suspect')
    await waitForReason(host, 'suspect', 'SyncStopped')
    await patch('suspect', { spec: { sleep: { afterIdle: '0.001s' } } })
    await eventually('the change is applied', async () => (await host.get('suspect')).status!.observedGeneration === 2)
    assert.equal(await getPhase('suspect'), 'Running')
    await liftQuarantine(host, 'suspect')
    await eventually('it sleeps', async () => (clock.jump(1000), (await getPhase('suspect')) === 'Sleeping'))
    await remove('suspect')
  })

  test('the library and a class set it, also with a store in memory', async () => {
    const localClock = new JumpingClock(Date.now())
    using _ = localClock.replaceSystemClock()
    await using local = await createCluster({ store: 'memory' })
    await local.manager()
    const spec = { defaults: { sleep: { afterIdle: '10m' } } }
    await local.client.create(resources.virtualclusterclasses, {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualClusterClass',
      metadata: { name: 'drowsy' },
      spec,
    })
    for (const options of [
      { name: 'own', ...spec.defaults },
      { name: 'classed', className: 'drowsy' },
    ]) {
      await using tenant = await createVirtualCluster({ host: local, ...options })
      await tenant.client.create(resources.configmaps, { metadata: { name: 'kept' } }, { namespace: 'default' })
      localClock.jump(HOUR / 6)
      await eventually('it sleeps', async () => {
        localClock.jump(1000)
        return (await local.client.get(resources.virtualclusters, options.name, at))['status'].phase === 'Sleeping'
      })
      await tenant.client.get(resources.configmaps, 'kept', { namespace: 'default' })
    }
  })

  test('a sleeping cluster serves the documents of its token issuer, and stays asleep', async () => {
    const spec = { sleep: { afterIdle: '1h' }, serviceAccountIssuer: 'https://oidc.example/{name}' }
    await host.create('issuer', { spec })
    await host.phase('issuer', 'Running')
    const { server, ca } = await readConnection(host, 'issuer')
    const paths = ['/issuer/.well-known/openid-configuration', '/keys.json']
    const readDocuments = () => Promise.all(paths.map((path) => send({ server, ca }, path)))
    const awake = await readDocuments()
    assert.deepEqual([awake[0]!.code, awake[1]!.code], [200, 200])
    await fallAsleep('issuer')
    assert.deepEqual(await readDocuments(), awake)
    assert.equal(await getPhase('issuer'), 'Sleeping')
    await remove('issuer')
  })

  test('the endpoint of a new cluster fails no request while the cluster goes to sleep', async () => {
    await host.create('seamless', { spec: { sleep: { afterIdle: '1h' } } })
    const connection = await eventually('it has a kubeconfig', () => readConnection(host, 'seamless'))
    await host.phase('seamless', 'Running')
    let isAsleep = false
    // Probes leave the cluster idle. Each has a new connection, and is not repeated.
    const probe = async () => {
      while (!isAsleep) {
        const [response] = await once(
          get(`${connection.server}/readyz`, { ca: connection.ca, agent: false }),
          'response',
        )
        await once(response.resume(), 'end')
      }
    }
    await Promise.all([probe(), probe(), fallAsleep('seamless').finally(() => (isAsleep = true))])
  })

  test('the retries of a failing spec.init do not keep a cluster awake', async () => {
    const init = { manifests: [{ inline: '{apiVersion: example.com/v1, kind: Widget, metadata: {name: a}}' }] }
    await host.create('failing', { spec: { init, sleep: { afterIdle: '8m' } } })
    const getInitReason = async () =>
      (await host.get('failing')).status?.conditions?.find(({ type }) => type === 'Initialized')?.reason
    await eventually('it has failed', async () => (await getInitReason()) === 'InitFailed')
    await eventually('it is asleep', async () => (clock.jump(60_000), (await getPhase('failing')) === 'Sleeping'))
    await remove('failing')
  })

  test('a request while the pods terminate cancels the sleep', async () => {
    await host.create('late', { spec: { sleep: { afterIdle: '1h' } } })
    await host.phase('late', 'Running')
    await deploy((await getPlane('late'))!.admin)
    const { metadata } = (await host.client.list(resources.pods)).items.find((pod) =>
      pod.metadata.namespace!.includes('late'),
    )!
    const setFinalizers = (finalizers: string[]) =>
      host.client.patch(
        resources.pods,
        metadata.name!,
        { type: 'merge', body: { metadata: { finalizers } } },
        { namespace: metadata.namespace! },
      )
    await setFinalizers(['example.com/hold'])
    clock.jump(2 * HOUR)
    await host.phase('late', 'Pausing')
    const response = send(await readConnection(host, 'late'), MAPS)
    await setFinalizers([])
    assert.equal((await response).code, 200)
    await host.phase('late', 'Running')
  })

  test('a request that a packed control plane serves just before it stops cancels the sleep', async (t) => {
    await host.create('last', { spec: { sleep: { afterIdle: '10m' } } })
    await host.phase('last', 'Running')
    const admin = await readConnection(host, 'last')
    const stop = Reflect.get(ClusterRuntime.prototype, 'stop')
    let code: number | undefined
    t.mock.method(ClusterRuntime.prototype, 'stop', async function (this: ClusterRuntime) {
      if (this.key.endsWith('/last')) code ??= (await send(admin, MAPS)).code
      await stop.call(this)
    })
    await manager.manager.settled(at.namespace, 'last')
    clock.jump(HOUR / 5)
    assert.equal(await eventually('the request is served', () => code), 200)
    await manager.manager.settled(at.namespace, 'last')
    await host.phase('last', 'Running')
  })
})
