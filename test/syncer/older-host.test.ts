/** An older host that silently drops the pod fields that it does not know. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { podOf } from '../support/chain.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { olderControlPlane, skipWithout, SKIP_VARIANT } from '../support/kubernetes.ts'
import { ManagedHost } from '../support/managers.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }

/** Returns the warnings about pod fields that the host dropped. */
async function waitForWarning(tenant: Client, name: string): Promise<string> {
  const { message } = await eventually('the event is recorded', async () => {
    const { items } = await tenant.list(resources.events, at)
    return items.find(
      ({ reason, message: text, involvedObject }) =>
        involvedObject.name === name && reason === 'NotCarried' && /dropped these fields/.test(text as string),
    )
  })
  return message as string
}

/** As 1.28 has it without its feature gates: no user namespaces, no sidecars. */
function dropFields(client: Client): Client {
  const create: Client['create'] = (resource, object, ...more) => {
    if (resource.resource !== 'pods') return client.create(resource, object, ...more)
    const known = structuredClone(object) as KubeObject
    delete known['spec'].hostUsers
    for (const container of known['spec'].initContainers ?? []) delete container.restartPolicy
    return client.create(resource, known as typeof object, ...more)
  }
  return new Proxy(client, {
    get(target, name) {
      if (name === 'create') return create
      const value = Reflect.get(target, name, target) as unknown
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
}

test('a tenant is warned about pod fields that the host dropped', async () => {
  await using host = await ManagedHost.start()
  await using manager = await host.manager('state', { host: dropFields(host.client) })
  const { metadata } = await host.create('acme')
  const tenant = await eventually('the control plane runs', () => manager.manager.controlPlane(metadata.uid!)?.admin)
  await eventually('the account is there', () => tenant.get(resources.serviceaccounts, 'default', at))
  const initContainers = [{ name: 'proxy', image: 'registry.example/proxy:1', restartPolicy: 'Always' }]
  await tenant.create(resources.pods, podOf('modern', { hostUsers: false, initContainers }), at)
  assert.match(
    await waitForWarning(tenant, 'modern'),
    /: spec\.initContainers\[proxy\]\.restartPolicy, spec\.hostUsers$/,
  )
})

const older = olderControlPlane('v1.31.4')
test(
  'a kube-apiserver of six versions ago leaves out what it does not know',
  {
    skip:
      SKIP_VARIANT ||
      skipWithout(older, 'kube-apiserver v1.31.4', 'run "node scripts/older-kubernetes.ts" (needs micromamba)'),
  },
  async () => {
    using cli = new Tenantry()
    // Nothing has to run there.
    await using plane = await startControlPlane({ programs: older!, controllers: false })
    const kubeconfig = join(cli.home, 'host')
    writeFileSync(kubeconfig, plane.kubeconfig)
    const manager = await cli.start(`manager --kubeconfig ${kubeconfig} --store memory`)
    try {
      const result = await cli.run(`create acme --timeout 300 --kubeconfig ${kubeconfig}`)
      assert.equal(result.code, 0, result.stderr)
      await using host = closing(plane.kubeconfig)
      const secret = await host.client.get(resources.secrets, 'acme-kubeconfig', { namespace: 'tenantry' })
      await using tenant = closing(Buffer.from(secret['data'].kubeconfig as string, 'base64').toString())
      await eventually('the account is there', () => tenant.client.get(resources.serviceaccounts, 'default', at))
      const modern = { hostUsers: false, hostnameOverride: 'web.example', resources: { limits: { cpu: '1' } } }
      await tenant.client.create(resources.pods, podOf('modern', modern), at)
      assert.match(
        await waitForWarning(tenant.client, 'modern'),
        /: spec\.hostUsers, spec\.resources, spec\.hostnameOverride$/,
      )
    } finally {
      await end(manager.child, 'SIGTERM')
    }
  },
)

function closing(kubeconfig: string): AsyncDisposable & { readonly client: HttpsClient } {
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  return { client, [Symbol.asyncDispose]: () => client.close() }
}
