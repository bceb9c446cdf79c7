import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RemoteHosts } from './hosts.ts'

const kubeconfig = (port: number, user: object = { token: 'a' }): string =>
  JSON.stringify({
    clusters: [{ name: 'a', cluster: { server: `https://127.0.0.1:${port}` } }],
    users: [{ name: 'a', user }],
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    'current-context': 'a',
  })

test('RemoteHosts keeps a connection open while a control plane uses it', async () => {
  let open = 0
  const hosts = new RemoteHosts((client) => {
    open++
    return [client, () => void open--]
  })
  const first = hosts.use('red', 'a', kubeconfig(1))
  assert.equal(hosts.use('blue', 'a', kubeconfig(1)), first)
  assert.equal(open, 1)
  hosts.use('red', 'a', kubeconfig(2))
  assert.equal(open, 2)
  // The last user moves to another host and stays there.
  const second = hosts.use('blue', 'a', kubeconfig(2))
  assert.equal(open, 1)
  assert.equal(hosts.use('red', 'a', kubeconfig(2)), second)
  await hosts.release('red')
  assert.equal(open, 1)
  await hosts.release('blue')
  assert.equal(open, 0)
})

test('RemoteHosts rejects a kubeconfig that refers to files or programs', () => {
  const hosts = new RemoteHosts((client) => [client, () => undefined])
  for (const user of [{ exec: { command: 'id' } }, { tokenFile: '/etc/hostname' }, { 'client-key': 'a' }])
    assert.throws(() => hosts.use('red', 'a', kubeconfig(1, user)), /which refers to a file or program/)
})
