import assert from 'node:assert/strict'
import { test } from 'node:test'
import { objectOf } from '../../apiserver/contract.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import { memoryStore } from '../../store/memory.ts'
import { explainWebhookRejections, repairIpAddresses } from './start-webhooks.ts'

const IP_ADDRESSES = 'networking.k8s.io/ipaddresses//'

test('repairIpAddresses follows the Services, and keeps the IPAddresses of other allocators', async () => {
  const range = await memoryStore().open('test')
  const put = (key, object) => range.write([{ type: 'put', key, encode: createEncoder(object) }])
  const putService = (name, ...clusterIPs) =>
    put(`core/services/a/${name}`, { metadata: { namespace: 'a', name }, spec: { clusterIPs } })
  const repair = async () => {
    await repairIpAddresses(range, 0)
    const objects = range.list(IP_ADDRESSES).entries.map(objectOf)
    return objects.map(({ metadata, spec }) => `${metadata.name} ${spec.parentRef.name}`)
  }
  await put(`${IP_ADDRESSES}192.0.2.1`, { metadata: { name: '192.0.2.1' }, spec: { parentRef: { name: 'gateway' } } })
  await putService('web', '10.96.0.5', 'fd00::5')
  await putService('headless', 'None')
  assert.deepEqual(await repair(), ['10.96.0.5 web', '192.0.2.1 gateway', 'fd00::5 web'])
  const { revision } = range
  await repair()
  assert.equal(range.revision, revision)
  await putService('web', '10.96.0.6')
  await putService('other', '10.96.0.5')
  assert.deepEqual(await repair(), ['10.96.0.5 other', '10.96.0.6 web', '192.0.2.1 gateway'])
})

test('explainWebhookRejections names each webhook that has rejected a write once', () => {
  const series = (name, operation) =>
    `apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name="${name}",operation="${operation}"} 1`
  const metrics = [series('a.example', 'CREATE'), series('a.example', 'UPDATE'), series('b.example', 'CREATE')]
  assert.match(explainWebhookRejections(metrics.join('\n'))!, /the webhook a\.example, b\.example, and /)
  assert.equal(explainWebhookRejections('apiserver_admission_webhook_request_total{name="a.example"} 1'), undefined)
})
