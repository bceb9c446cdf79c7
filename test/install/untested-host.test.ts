/** The warnings about a host that is newer than the tested versions. The host is real, except for its `/version`. */
import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster } from '../../src/index.ts'
import { resolveOptions } from '../../src/install/values.ts'
import { applyInstallation } from '../../src/operations/install.ts'
import { serveManager } from '../../src/serving/manager.ts'
import { eventually } from '../support/eventually.ts'
import { freePort } from '../support/processes.ts'

const WARNING = /the host runs Kubernetes v1\.99\.0, but .* tested only up to/

test('install and the manager warn about a newer host', async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  await using directory = await mkdtempDisposable(join(tmpdir(), 'tenantry-'))
  await using parts = new AsyncDisposableStack()
  const connection = parseKubeconfig(cluster.kubeconfig)
  const client = parts.adopt(new HttpsClient(connection), (one) => one.close())
  const lines = []
  const record = (line) => void lines.push(line)
  const host = { client, connection, label: 'host', again: String, notify: record }
  const takeWarnings = () => lines.splice(0).filter((line) => line.includes('tested only up to'))
  const install = () =>
    applyInstallation(host, resolveOptions({}), {
      namespaceObject: { metadata: { name: 'default' } },
      version: '0.1.0',
      chosen: {},
      dryRun: true,
    })

  await install()
  assert.deepEqual(takeWarnings(), [])

  const raw = client.raw.bind(client)
  client.raw = async (...args) => (args[1] === '/version' ? '{"gitVersion":"v1.99.0"}' : raw(...args))
  await install()
  assert.match(takeWarnings().join(), new RegExp(`^warning: ${WARNING.source}`))

  const ended = Promise.withResolvers()
  const metricsPort = await freePort()
  const serving = serveManager({
    settings: { dataDir: directory.path, store: 'memory' },
    metricsPort,
    namespaces: [],
    log: { debug() {}, info() {}, warn: record, error: record },
    ended: ended.promise,
    openHost: async () => ({ ...host, [Symbol.asyncDispose]: async () => {} }),
    onReady: () => record('ready'),
  })
  parts.defer(() => (ended.resolve(), serving))
  await eventually('the manager is ready', () => lines.includes('ready'))
  assert.match(takeWarnings().join(), WARNING)
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  assert.match(metrics, /^tenantry_host_version_untested 1$/m)
})
