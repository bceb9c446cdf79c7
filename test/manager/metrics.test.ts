/** A host administrator sees the queueing metrics of all tenants; a tenant sees none of another's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Pool } from 'undici'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { ManagedHost } from '../support/managers.ts'

test('the host exposes queue waits by tenant, and tenants see none of them', async () => {
  await using host = await createCluster()
  await using red = await createVirtualCluster({ host, name: 'red' })
  await using blue = await createVirtualCluster({ host, name: 'blue' })
  for (const tenant of [red, blue]) {
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'p', namespace: 'default' },
      spec: { containers: [{ name: 'c', image: 'x:1' }] },
    }
    await tenant.client.create(resources.pods, pod, { namespace: 'default' })
    await eventually(
      'the pod runs',
      async () =>
        (await tenant.client.get(resources.pods, 'p', { namespace: 'default' }))['status']?.phase === 'Running',
    )
  }
  const onHost = await host.client.raw('GET', '/metrics')
  for (const name of ['red', 'blue']) {
    for (const direction of ['down', 'up']) {
      assert.match(
        onHost,
        new RegExp(
          `tenantry_syncer_queue_wait_seconds_count\\{virtual_cluster="tenantry/${name}",direction="${direction}"\\} [1-9]`,
        ),
      )
    }
  }
  await red.client.raw('GET', '/livez')
  const inTenant = await red.client.raw('GET', '/metrics')
  assert.match(inTenant, /apiserver_request_total/)
  assert.doesNotMatch(inTenant, /blue|tenantry\/|virtual\//)
})

test('upstream’s metric names are served to authorized users', async () => {
  await using cluster = await createCluster({ nodes: 0 })
  const { client } = cluster
  const map = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } })
  const { server, ca, clientCertificate, clientKey } = parseKubeconfig(cluster.kubeconfig)
  const pool = new Pool(server, { connections: 3, connect: { ca: ca!, cert: clientCertificate!, key: clientKey! } })
  const anonymous = new Pool(server, { connections: 1, connect: { ca: ca! } })
  const path = '/api/v1/namespaces/default/configmaps'
  const watch = await pool.request({ method: 'GET', path: `${path}?watch=true` })
  await client.create(resources.configmaps, map('one'), { namespace: 'default' })
  const send = async (from: Pool, what: string) => {
    const response = await from.request({ method: 'GET', path: what })
    return { code: response.statusCode, text: await response.body.text(), headers: response.headers }
  }
  const listed = await send(pool, path)
  assert.match(String(listed.headers['x-kubernetes-pf-flowschema-uid']), /^[0-9a-f-]{36}$/)
  assert.match(String(listed.headers['x-kubernetes-pf-prioritylevel-uid']), /^[0-9a-f-]{36}$/)
  const text = await eventually('the event is counted', async () => {
    const { text: exposed } = await send(pool, '/metrics')
    return /apiserver_watch_events_total\{group="",resource="configmaps",version="v1"\} [1-9]/.test(exposed) && exposed
  })
  for (const expected of [
    /^apiserver_request_total\{code="200",component="apiserver",dry_run="",group="",resource="configmaps",scope="namespace",subresource="",verb="LIST",version="v1"\} 1$/m,
    /^apiserver_current_inflight_requests\{request_kind="readOnly"\} 1$/m,
    /^apiserver_longrunning_requests\{component="apiserver",group="",resource="configmaps",scope="namespace",subresource="",verb="WATCH",version="v1"\} 1$/m,
    /^apiserver_resource_objects\{group="",resource="configmaps"\} [1-9]/m,
    /^apiserver_storage_objects\{resource="deployments.apps"\} 0$/m,
    /^authentication_attempts\{result="success"\} [1-9]/m,
    /^apiserver_flowcontrol_dispatched_requests_total\{flow_schema="exempt",priority_level="exempt"\} [1-9]/m,
    /^process_resident_memory_bytes [1-9]/m,
    /^workqueue_depth\{name="controllers"\} \d/m,
    /^workqueue_adds_total\{name="[a-z-]+"\} [1-9]/m,
  ])
    assert.match(text, expected)
  watch.body.on('error', () => undefined)
  watch.body.destroy()
  await eventually('the watch is no longer counted', async () =>
    /apiserver_longrunning_requests\{[^}]*verb="WATCH",[^}]*\} 0$/m.test((await send(pool, '/metrics')).text),
  )
  assert.match((await send(pool, '/metrics/slis')).text, /^kubernetes_healthcheck\{name="ping",type="livez"\} 1$/m)
  const shown = await send(pool, '/metrics')
  assert.equal(shown.headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores')
  const reset = await pool.request({ method: 'DELETE', path: '/metrics' })
  assert.equal(await reset.body.text(), 'metrics reset\n')
  assert.doesNotMatch((await send(pool, '/metrics')).text, /^apiserver_request_total\{[^}]*configmaps[^}]*\} [1-9]/m)
  for (const hidden of ['/metrics', '/metrics/slis', '/debug/pprof/heap', '/debug/flags/v', '/configz'])
    assert.equal((await send(anonymous, hidden)).code, 403, hidden)
  for (const missing of [
    '/debug/pprof/heap',
    '/debug/flags/v',
    '/debug/api_priority_and_fairness/dump_priority_levels',
  ])
    assert.equal((await send(pool, missing)).code, 404, missing)
  await Promise.all([pool.destroy(), anonymous.destroy()])
})

const readGauge = ({ registry }, name) => Number(new RegExp(`^${name}\\S* (.*)$`, 'm').exec(registry.render())[1])

test('tenantry_reconcile_queue_depth counts the virtual clusters that wait for a worker', async () => {
  await using host = await ManagedHost.start()
  await using running = await host.manager('data')
  const read = () => readGauge(running.runtime, 'tenantry_reconcile_queue_depth')
  const workers = 64
  for (let i = 0; i < workers + 10; i++) running.manager.enqueue({ namespace: 'tenantry', name: `c-${i}` })
  assert.equal(read(), 10)
  await eventually('the queue is empty', () => read() === 0)
})

test('workqueue_depth counts the keys that wait for a worker, and no delayed key', async () => {
  await using host = await ManagedHost.start()
  await using running = await host.manager('data')
  const { runtime } = running
  let context
  const createController = (own) => {
    context = own
    return { name: 'test', start() {}, async reconcile() {} }
  }
  runtime.engine.add({ id: 'test', client: host.client }, [createController])
  context.enqueue('next-run', 3_600_000)
  assert.equal(readGauge(runtime, 'workqueue_depth'), 0)
  const workersPerCluster = 32
  for (let i = 0; i < workersPerCluster + 10; i++) context.enqueue(`key-${i}`)
  assert.equal(readGauge(runtime, 'workqueue_depth'), 10)
})
