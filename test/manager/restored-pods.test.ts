/** The pods of a restored copy start after its Services, so that they get the Services' environment variables. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '../../src/client/clock.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'
import { ManagedHost } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }
const PATIENCE_MS = 30_000

test("a restored copy's pods wait for a delayed Service, and start without it after 30 seconds", async () => {
  let skippedMs = 0
  const clock = { ...systemClock, steady: () => systemClock.steady() + skippedMs }
  using cli = new Tenantry()
  await using host = await ManagedHost.start()
  await using gateway = new Gateway(host.kubeconfig)
  await gateway.start()
  await using running = await host.manager('state', { route: gateway.kubeconfig, clock, leaseSeconds: 3600 })
  writeFileSync(join(cli.home, 'host'), host.kubeconfig)
  async function run(words: string): Promise<void> {
    const { code, stderr } = await cli.run(`${words} --kubeconfig ${cli.home}/host`)
    assert.equal(code, 0, stderr)
  }
  const connect = (name: string) =>
    eventually(
      `${name} is served`,
      async () => running.manager.controlPlane((await host.get(name)).metadata.uid!)?.admin,
    )
  const findOnHost = async (kind: 'pods' | 'services', cluster: string) =>
    (await host.client.list(resources[kind])).items.find(({ metadata }) =>
      metadata.namespace!.startsWith(`tc-${cluster}-`),
    )
  async function warned(cluster: string, text: string): Promise<void> {
    const client = await connect(cluster)
    await eventually(`a pod of ${cluster} has the warning "${text}"`, async () =>
      (await client.list(resources.events, at)).items.some(({ message }) => message.includes(text)),
    )
  }

  await host.create('red')
  const original = await connect('red')
  await original.create(resources.services, { metadata: { name: 'db' }, spec: { ports: [{ port: 80 }] } }, at)
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  await original.create(
    resources.deployments,
    { metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } },
    at,
  )
  await eventually('the original has a pod', () => findOnHost('pods', 'red'))
  await run(`backup red -o ${cli.home}/red.backup`)

  const failing = new Set(['late', 'never'])
  gateway.fault = (request) =>
    failing.has(/^POST .*\/tc-(\w+)-.*\/services$/.exec(request)?.[1] ?? '')
      ? { code: 500, headers: {}, body: 'unavailable' }
      : undefined
  /** Restores a copy whose Service the host does not accept. Returns a check that fails if the pod starts too early. */
  async function restore(name: string): Promise<() => Promise<void>> {
    const start = clock.steady()
    await run(`restore ${cli.home}/red.backup --as ${name}`)
    await warned(name, 'waits for Service default/db')
    return async () => {
      const isEarly =
        (await findOnHost('pods', name)) !== undefined && (await findOnHost('services', name)) === undefined
      assert.ok(!isEarly || clock.steady() - start >= PATIENCE_MS, `the pod of ${name} started before its Service`)
    }
  }

  const assertLateWaits = await restore('late')
  await assertLateWaits()
  failing.delete('late')
  await eventually('the pod starts', () => findOnHost('pods', 'late'))
  await assertLateWaits()

  const assertNeverWaits = await restore('never')
  await assertNeverWaits()
  skippedMs = PATIENCE_MS
  await warned('never', 'the pod starts without the environment variables')
  await eventually('the pod starts without the Service', () => findOnHost('pods', 'never'))
  assert.equal(await findOnHost('services', 'never'), undefined)
})
