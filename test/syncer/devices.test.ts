/** Host devices in virtual clusters: kube-scheduler allocates the devices that a driver would publish. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject, type Resource } from '../../src/index.ts'
import { podOf } from '../support/chain.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }
const VERSION = 'resource.k8s.io/v1'
const { pods, resourceclaims, resourceclaimtemplates, deviceclasses } = resources
const resourceslices: Resource = { ...deviceclasses, resource: 'resourceslices', kind: 'ResourceSlice' }
const programs = findControlPlane()

const request = { devices: { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu' } }] } }
const claimed = (by: object) => ({
  resourceClaims: [{ name: 'gpu', ...by }],
  containers: [{ name: 'c', image: 'registry.example/c:1', resources: { claims: [{ name: 'gpu' }] } }],
})

test(
  'a ResourceClaim allocates a host device to one tenant pod at a time',
  { skip: skipWithout(programs, 'Kubernetes') },
  async () => {
    using cli = new Tenantry()
    await using plane = await startControlPlane({ programs: programs! })
    const kubeconfig = join(cli.home, 'host')
    writeFileSync(kubeconfig, plane.kubeconfig)
    const children = [await cli.start(`nodes --kubeconfig ${kubeconfig} --nodes 1`)]
    const clients: HttpsClient[] = []
    const connect = (text: string): HttpsClient => {
      const client = new HttpsClient(parseKubeconfig(text))
      clients.push(client)
      return client
    }
    try {
      const host = connect(plane.kubeconfig)
      await host.create(deviceclasses, {
        apiVersion: VERSION,
        kind: 'DeviceClass',
        metadata: { name: 'gpu' },
        spec: {
          selectors: [{ cel: { expression: 'device.driver == "gpu.example.com"' } }],
          config: [{ opaque: { driver: 'gpu.example.com', parameters: { secret: 'of the host' } } }],
        },
      })
      const node = await eventually('a node', async () => (await host.list(resources.nodes)).items[0])
      await host.create(resourceslices, {
        apiVersion: VERSION,
        kind: 'ResourceSlice',
        metadata: { name: 'one' },
        spec: {
          driver: 'gpu.example.com',
          pool: { name: node.metadata.name!, generation: 1, resourceSliceCount: 1 },
          nodeName: node.metadata.name!,
          devices: [{ name: 'gpu-0' }],
        },
      })
      const slices = '{"resource":"resourceslices.resource.k8s.io","kind":"ResourceSlice","version":"v1"}'
      children.push(
        await cli.start(
          `manager --kubeconfig ${kubeconfig} --store memory --rules {"deviceClasses":["gpu"],"fromHost":[${slices}]}`,
        ),
      )
      const result = await cli.run(`create acme --timeout 300 --kubeconfig ${kubeconfig}`)
      assert.equal(result.code, 0, result.stderr)
      const secret = await host.get(resources.secrets, 'acme-kubeconfig', { namespace: 'tenantry' })
      const tenant = connect(Buffer.from(secret['data'].kubeconfig as string, 'base64').toString())
      const pod = (name: string, phase: string): Promise<KubeObject> =>
        eventually(`pod ${name} is ${phase}`, async () => {
          const now = await tenant.get(pods, name, at)
          return now['status'].phase === phase && now
        })

      const mirrored = await eventually('the class', () => tenant.get(deviceclasses, 'gpu'))
      assert.deepEqual(mirrored['spec'], {}, 'without what it says to the driver')
      await eventually('the devices', async () => (await tenant.list(resourceslices)).items.length === 1)

      await eventually('the account is there', () => tenant.get(resources.serviceaccounts, 'default', at))
      const template = {
        apiVersion: VERSION,
        kind: 'ResourceClaimTemplate',
        metadata: { name: 'gpu' },
        spec: { spec: request },
      }
      await tenant.create(resourceclaimtemplates, template, at)
      await tenant.create(pods, podOf('first', claimed({ resourceClaimTemplateName: 'gpu' })), at)
      const first = await pod('first', 'Running')
      const [{ name, resourceClaimName }] = first['status'].resourceClaimStatuses
      assert.equal(name, 'gpu')
      const own = await eventually('the event is recorded', async () => {
        const now = await tenant.get(resourceclaims, resourceClaimName as string, at)
        return now['status']?.reservedFor?.length === 1 && now
      })
      assert.deepEqual(own['status'].reservedFor, [{ resource: 'pods', name: 'first', uid: first.metadata.uid }])
      const { results, config } = own['status'].allocation.devices
      assert.deepEqual([results[0].device, config], ['gpu-0', undefined])

      // There is one device, which a claim of several pods gets next.
      const claim = { apiVersion: VERSION, kind: 'ResourceClaim', metadata: { name: 'shared' }, spec: request }
      await tenant.create(resourceclaims, claim, at)
      for (const one of ['second', 'third'])
        await tenant.create(pods, podOf(one, claimed({ resourceClaimName: 'shared' })), at)
      await eventually('the pods have a warning event', async () =>
        (await tenant.list(resources.events, at)).items.some(
          (event) => event['involvedObject'].name === 'second' && /cannot allocate all claims/.test(event['message']),
        ),
      )
      await tenant.delete(pods, 'first', at)
      for (const one of ['second', 'third']) await pod(one, 'Running')
      await eventually(
        'the claim of the first is gone',
        async () => (await tenant.list(resourceclaims, at)).items.length === 1,
      )
    } finally {
      await Promise.all(clients.map((client) => client.close()))
      for (const { child } of children.reverse()) await end(child, 'SIGTERM')
    }
  },
)
