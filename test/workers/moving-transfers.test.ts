import assert from 'node:assert/strict'
import { createWriteStream } from 'node:fs'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { restoreBackup, selectBackups } from '../../src/operations/backup/restore.ts'
import { saveBackup } from '../../src/operations/backup/save.ts'
import { at } from '../support/managers.ts'
import { SupervisedManager } from '../support/workers.ts'

const where = { namespace: 'default' }

test('a backup and a restore follow a cluster that changes workers after they have got their endpoint', async () => {
  await using cleanup = new AsyncDisposableStack()
  const manager = cleanup.use(await SupervisedManager.start())
  const { host } = manager
  const connection = parseKubeconfig(host.kubeconfig)
  const client = cleanup.adopt(new HttpsClient(connection), (one) => one.close())
  const user = { client, connection, again: (words) => words, notify() {} }
  /** A client reads the kubeconfig Secret between the announcement and its request. */
  function moveBeforeTransfer(worker, ...workers) {
    const get = client.get.bind(client)
    client.get = async (resource, ...rest) => {
      if (resource === resources.secrets) {
        client.get = get
        await host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body: { spec: { worker } } }, at)
        await manager.waitForWorkers(...workers)
      }
      return get(resource, ...rest)
    }
  }
  await manager.create('red')

  const file = host.path('red.backup')
  moveBeforeTransfer('dedicated', '0', '1', `${at.namespace}/red`)
  await saveBackup(user, await host.get('red'), cleanup.use(createWriteStream(file)), 600)
  await (await manager.connect('red')).create(resources.configmaps, { metadata: { name: 'later' } }, where)

  const [backup] = await selectBackups(file, file, [])
  moveBeforeTransfer('shared', '0', '1')
  await restoreBackup(user, backup, { timeoutSeconds: 600 })
  await assert.rejects((await manager.connect('red')).get(resources.configmaps, 'later', where), /not found/)
})
