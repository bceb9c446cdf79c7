/** Slow pod admission on the host does not reduce the number of concurrent creates. */
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'
import { deploy, ManagedHost, running } from '../support/managers.ts'

/** Milliseconds that a pod takes; more than 500 are slow for the syncer. */
const SLOW = 600
/** Admission releases pods in groups of this size, so a client with lower concurrency waits a long time. */
const TOGETHER = 8
const ROUNDS = 20
/** Milliseconds without another pod after which those that wait are let in. Too long for a syncer that brings few. */
const ALONE = 10_000

test('slow host webhooks do not limit the number of pods that are created at once', async () => {
  await using host = await ManagedHost.start()
  await using gateway = new Gateway(host.kubeconfig)
  await gateway.start()
  await using manager = await host.manager('state', { route: gateway.kubeconfig })
  const { metadata } = await host.create('acme')
  const tenant = await eventually('it is served', () => manager.manager.controlPlane(metadata.uid!)?.admin)
  // The limiter first measures the latency without a delay.
  await deploy(tenant)
  let waiting: (() => void)[] = []
  let alone: NodeJS.Timeout | undefined
  const admit = (after: number): void => {
    const all = waiting
    waiting = []
    void sleep(after).then(() => all.forEach((go) => go()))
  }
  gateway.hold = (request) => {
    if (!/^POST \/api\/v1\/namespaces\/[^/]+\/pods$/.test(request)) return undefined
    const { promise, resolve } = Promise.withResolvers<void>()
    waiting.push(resolve)
    clearTimeout(alone)
    if (waiting.length === TOGETHER) admit(SLOW)
    else alone = setTimeout(() => admit(0), ALONE)
    return promise
  }
  const replicas = 2 + TOGETHER * ROUNDS
  const at = { namespace: 'default' }
  await tenant.patch(resources.deployments, 'web', { type: 'merge', body: { spec: { replicas } } }, at)
  await running(tenant, replicas)
})
