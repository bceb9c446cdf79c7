import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { Transport } from '../../src/client/transport.ts'
import { silentLog as log } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { createManager } from '../../src/manager/setup.ts'
import { ManagedHost } from '../support/managers.ts'

/**
 * Stops a manager while its start waits for the response with this number. Returns the resources whose watches outlast its
 * client and would keep the process alive, or undefined if the start needs fewer responses.
 */
async function stopAtResponse(host, number) {
  const choice = { store: 'sqlite', dataDir: host.path('data') }
  const connection = parseKubeconfig(host.kubeconfig)
  const transport = new Transport(connection, {})
  const client = new HttpsClient(transport)
  const runtime = new Runtime({ log, store: await openStore(choice) })
  const [call, watch] = [transport.call.bind(transport), client.watch.bind(client)]
  let responses = 0
  let stopped
  const watches = []
  transport.call = async (request) => {
    const response = call(request)
    await Promise.allSettled([response])
    if (++responses === number) {
      stopped = manager.stop()
      // The stop may wait for this very response.
      await Promise.race([stopped, delay(200)])
    }
    return response
  }
  client.watch = (resource, query) => {
    watches.push({ ...resource, signal: query.signal })
    return watch(resource, query)
  }
  const manager = createManager({ ...choice, host: client, connection, runtime, log })
  await manager.start().catch((error) => assert.ok(stopped, error))
  responses = Infinity
  await (stopped ?? manager.stop())
  // A watch that the start has left behind first needs a response.
  await client.raw('GET', '/api/v1/namespaces')
  await runtime.close()
  await client.close()
  return stopped && watches.filter(({ signal }) => !signal.aborted).map(({ resource }) => resource)
}

test('Manager leaves no watch behind after a stop at any point of its start', async () => {
  await using host = await ManagedHost.start()
  {
    await using _ = await host.manager('data')
    await host.create('a')
    await host.phase('a', 'Running')
  }
  let number = 1
  for (let watches; (watches = await stopAtResponse(host, number)) !== undefined; number++)
    assert.deepEqual(watches, [], `after a stop at response ${number}`)
  assert.ok(number > 5, `the start had only ${number} responses`)
})
