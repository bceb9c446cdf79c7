/** On simulated nodes a pod waits for a missing ConfigMap, Secret or key as it does with a kubelet. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import type { HostCluster, KubeObject, TestVirtualCluster } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const { pods, configmaps, secrets } = resources
const container = (name: string, more: object = {}) => ({ name, image: 'web', ...more })
const mounting = (volume: object) => ({
  containers: [container('c', { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
  volumes: [{ name: 'v', ...volume }],
})

let host: HostCluster
let tenant: TestVirtualCluster
before(async () => {
  host = await createCluster({ nodes: 1 })
  tenant = await createVirtualCluster({ host, name: 'acme' })
})
after(async () => {
  await tenant[Symbol.asyncDispose]()
  await host[Symbol.asyncDispose]()
})

for (const where of ['host', 'virtual cluster'])
  suite(`missing configuration in the ${where}`, { concurrency: true }, () => {
    const client = (): Client => (where === 'host' ? host.client : tenant.client)
    const createPod = (name: string, spec: object) =>
      eventually(`pod ${name} is created`, () =>
        client().create(
          pods,
          { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { terminationGracePeriodSeconds: 0, ...spec } },
          at,
        ),
      )
    const create = (resource: typeof secrets, name: string) =>
      client().create(
        resource,
        { apiVersion: 'v1', kind: resource.kind, metadata: { name }, data: { other: 'eA==' } },
        at,
      )
    const addKey = (resource: typeof secrets, name: string) =>
      client().patch(resource, name, { type: 'merge', body: { data: { key: 'eA==' } } }, at)
    const statusWhen = (name: string, check: (status: KubeObject['status']) => boolean) =>
      eventually(`the status of ${name}`, async () => {
        const { status } = await client().get(pods, name, at)
        return check(status) && status
      })
    const runs = (name: string) => statusWhen(name, ({ phase }) => phase === 'Running')
    const warned = (name: string, reason: string, message: string) =>
      eventually(`${reason} on ${name}: ${message}`, async () =>
        (await client().list(resources.events, at)).items.some(
          (event) =>
            event['involvedObject'].name === name &&
            event['type'] === 'Warning' &&
            event['reason'] === reason &&
            event['message'] === message,
        ),
      )

    test('a container with a missing variable waits while the others run', async () => {
      const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key: 'key' } } }]
      await createPod('variable', { containers: [container('waits', { env }), container('runs')] })
      await warned('variable', 'Failed', 'Error: configmap "settings" not found')
      await create(configmaps, 'settings')
      const message = "couldn't find key key in ConfigMap default/settings"
      const status = await statusWhen(
        'variable',
        (now) => now.containerStatuses?.[0].state.waiting?.message === message,
      )
      assert.equal(status.phase, 'Pending')
      assert.equal(status.containerStatuses[0].state.waiting.reason, 'CreateContainerConfigError')
      assert.ok(status.containerStatuses[1].state.running)
      await addKey(configmaps, 'settings')
      const { containerStatuses, startTime } = await runs('variable')
      assert.ok(containerStatuses[0].state.running.startedAt > startTime, 'the container starts when the key exists')
    })

    test('an init container with a missing Secret holds the pod', async () => {
      const initContainers = [container('init', { envFrom: [{ secretRef: { name: 'login' } }] })]
      await createPod('init', { initContainers, containers: [container('c')] })
      await warned('init', 'Failed', 'Error: secret "login" not found')
      await statusWhen('init', (now) => now.containerStatuses?.[0].state.waiting?.reason === 'PodInitializing')
      await create(secrets, 'login')
      await runs('init')
    })

    for (const [name, resource, volume, missingKey] of [
      [
        'files',
        secrets,
        { secret: { secretName: 'files', items: [{ key: 'key', path: 'k' }] } },
        'references non-existent secret key: key',
      ],
      [
        'projected',
        configmaps,
        { projected: { sources: [{ configMap: { name: 'projected', items: [{ key: 'key', path: 'k' }] } }] } },
        'configmap references non-existent config key: key',
      ],
    ] as const)
      test(`a pod with a missing ${resource.kind} volume gets no address and no container`, async () => {
        await createPod(name, mounting(volume))
        const failed = 'MountVolume.SetUp failed for volume "v" : '
        await warned(name, 'FailedMount', `${failed}${resource.kind.toLowerCase()} "${name}" not found`)
        await create(resource, name)
        await warned(name, 'FailedMount', `${failed}${missingKey}`)
        const status = await statusWhen(name, (now) => now.containerStatuses !== undefined)
        assert.deepEqual(
          [status.phase, status.podIP, status.containerStatuses[0].state],
          ['Pending', undefined, { waiting: { reason: 'ContainerCreating' } }],
        )
        await addKey(resource, name)
        assert.ok((await runs(name)).podIP)
      })

    test('optional references and unused volumes do not hold a pod', async () => {
      const none = { name: 'none', optional: true }
      const more = {
        envFrom: [{ configMapRef: none }],
        env: [{ name: 'A', valueFrom: { secretKeyRef: { ...none, key: 'key' } } }],
        volumeMounts: [{ name: 'v', mountPath: '/v' }],
      }
      const volumes = [
        { name: 'v', configMap: none },
        { name: 'unused', secret: { secretName: 'none' } },
      ]
      await createPod('optional', { containers: [container('c', more)], volumes, imagePullSecrets: [{ name: 'none' }] })
      await runs('optional')
    })
  })
