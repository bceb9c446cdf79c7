/** Deleted virtual clusters leave no connections to the host open. */
import { test } from 'node:test'
import { resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'
import { at, ManagedHost } from '../support/managers.ts'

test('a referenced configuration is watched only while its virtual cluster exists', async () => {
  await using host = await ManagedHost.start()
  await using gateway = new Gateway(host.kubeconfig)
  await gateway.start()
  await using _ = await host.manager('state', { route: gateway.kubeconfig })
  const data = {
    'config.yaml': JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' }),
  }
  await host.client.create(resources.configmaps, { metadata: { name: 'auth' }, data }, at)
  const spec = { authenticationFrom: { configMapKeyRef: { name: 'auth', key: 'config.yaml' } } }
  const following = () =>
    [...gateway.watches].filter(({ url }) => decodeURIComponent(url).includes('metadata.name=auth'))
  for (const name of ['one', 'two', 'three']) {
    await host.create(name, { spec })
    await host.phase(name, 'Running')
    await eventually(`one watch follows it for ${name}`, () => following().length === 1)
    await host.client.delete(resources.virtualclusters, name, at)
    await eventually(`no watch remains after ${name}`, () => following().length === 0)
  }
})
