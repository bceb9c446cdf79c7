import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { waitFor } from '../../src/operations/virtual-clusters.ts'
import { at, ManagedHost } from '../support/managers.ts'

test('waitFor reports a host that has stopped instead of the last known state', async () => {
  await using cleanup = new AsyncDisposableStack()
  await using running = new AsyncDisposableStack()
  const host = running.use(await ManagedHost.start())
  await host.create('red')
  const client = cleanup.adopt(new HttpsClient(parseKubeconfig(host.kubeconfig)), (one) => one.close())
  const informer = client.informer(resources.virtualclusters, { ...at, fieldSelector: 'metadata.name=red' })
  cleanup.defer(informer.onEvent(() => {}))
  await informer.ready()
  const user = { client, again: (words) => words, notify() {} }
  const wait = () => waitFor(user, { ...at, name: 'red', seconds: 0.1, subject: 'red', done() {} })
  await assert.rejects(wait(), { code: 4, message: /no manager has reconciled it yet/ })

  await running.disposeAsync()
  await assert.rejects(wait(), { code: 4, message: /waiting for red: https:\S+ does not answer/ })
})
