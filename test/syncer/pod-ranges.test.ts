/** Network isolation on a host whose pods have addresses outside the podCIDRs of its nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/index.ts'
import { isInIpBlock } from '../../src/syncer/resources/network-policy.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

const inDefault = { namespace: 'default' }
const merge = (body) => ({ type: 'merge', body })
/** No node runs the pod, so the test assigns its addresses. */
const podOf = (name) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { nodeSelector: { absent: 'yes' }, containers: [{ name: 'c', image: 'c' }] },
})
const OF_TENANT = ['198.19.2.20', '2001:db8:1:a:2::20']
const OF_HOST = '198.18.0.7'

test('pods outside the known ranges are kept apart and reported, until the ranges are named', async () => {
  await using host = await ManagedHost.start()
  const setAddresses = ({ metadata: { name, namespace } }, ips) => {
    const status = { podIP: ips[0], podIPs: ips.map((ip) => ({ ip })) }
    return host.client.patch(resources.pods, name, merge({ status }), { namespace, subresource: 'status' })
  }
  const listOnHost = async (resource, name) => {
    const labelSelector = `tenantry.dev/cluster-uid=${(await host.get(name)).metadata.uid}`
    return (await host.client.list(resource, { labelSelector })).items
  }
  const listOpen = async (addresses) => {
    const rules = (await listOnHost(resources.networkpolicies, 'red')).flatMap(({ spec }) => [
      ...(spec.ingress ?? []),
      ...(spec.egress ?? []),
    ])
    const blocks = rules.flatMap(({ from, to }) => (from ?? to).flatMap(({ ipBlock }) => ipBlock ?? []))
    return addresses.filter((address) => blocks.some((block) => isInIpBlock(address, block)))
  }
  const findCondition = async (name) =>
    (await host.get(name)).status.conditions.find(({ type }) => type === 'PodRangesKnown')
  const readMetric = ({ runtime }) => /^tenantry_syncer_guessed_pod_ranges (.*)/m.exec(runtime.registry.render())[1]
  await setAddresses(await host.client.create(resources.pods, podOf('own'), inDefault), [OF_HOST])

  {
    await using running = await host.manager('state')
    const startPod = async (name, spec) => {
      await host.create(name, { spec })
      const { uid } = (await host.phase(name, 'Running')).metadata
      const { admin } = await eventually('the cluster is served', () => running.manager.controlPlane(uid))
      await eventually('a pod is admitted', () =>
        admin.create(resources.pods, podOf('web'), inDefault).catch(() => false),
      )
      return eventually('the pod is on the host', async () => (await listOnHost(resources.pods, name))[0])
    }
    const other = await startPod('blue', {})
    assert.equal(readMetric(running), '0')
    await startPod('red', { isolation: { networkPolicy: {} } })
    assert.deepEqual(await listOpen([OF_HOST, ...OF_TENANT]), OF_TENANT)

    await setAddresses(other, OF_TENANT)
    await eventually("the other tenant's pod is blocked", async () => (await listOpen(OF_TENANT)).length === 0)
    const { status, reason, message } = await eventually('the condition names the ranges', async () => {
      const condition = await findCondition('red')
      return condition?.message.includes('198.18.0.0/16, 198.19.0.0/16, 2001:db8:1::/56') && condition
    })
    assert.deepEqual([status, reason, readMetric(running)], ['False', 'PodOutsideRanges', '3'])
    await eventually('an event reports the ranges', async () =>
      (await host.client.list(resources.events, at)).items.some(
        (one) => one.reason === reason && one.message === message,
      ),
    )
    assert.equal(await findCondition('blue'), undefined)
  }

  await using running = await host.manager('state', { podCidrs: ['198.18.0.0/24', '198.19.0.0/20', '2001:db8:1::/48'] })
  await eventually('the condition is gone', async () => (await findCondition('red')) === undefined)
  const probes = [OF_HOST, ...OF_TENANT, '2001:db8:1:ffff::1', '198.19.16.1']
  await eventually('only the named ranges are blocked', async () => (await listOpen(probes)).join() === '198.19.16.1')
  assert.equal(readMetric(running), '0')
})
