/** The life of a virtual cluster on kube-apiserver, through the commands. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster, createVirtualCluster } from '../../src/index.ts'
import { typeTable } from '../../src/machinery/types/index.ts'
import { isServed } from '../../src/operations/import/served.ts'
import { waitForBackup } from '../support/backups.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import {
  findControlPlane,
  findKubectl,
  KUBERNETES_VERSION,
  OLDER_VERSIONS,
  olderControlPlane,
  skipWithout,
  skipWithoutUpgrade,
  UPGRADE_VERSIONS,
} from '../support/kubernetes.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const programs = findControlPlane()
const [OLDEST] = OLDER_VERSIONS
const skipOldest = skipWithout(
  olderControlPlane(OLDEST),
  `Kubernetes ${OLDEST}`,
  'run "node scripts/older-kubernetes.ts"',
)
const skipUpgrade = skipWithoutUpgrade()
const where = { namespace: 'default' }

suite('a virtual cluster on kube-apiserver', { skip: skipWithout(programs, 'Kubernetes') }, () => {
  const parts = new AsyncDisposableStack()
  const cli = parts.use(new Tenantry())
  let host: ManagedHost
  /** Keeps the kubeconfig of the first start. */
  let tenant: HttpsClient
  let original

  const tryRun = (words) => cli.run(`${words} --kubeconfig ${host.path('host')}`)
  const run = async (words) => {
    const { code, stdout, stderr } = await tryRun(words)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const upgrade = (flags) => `create red --upgrade --timeout 300 ${flags}`
  const patch = (body) => host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body }, at)
  const readKubeconfig = async (name) => {
    const { data } = await host.client.get(resources.secrets, `${name}-kubeconfig`, at)
    return Buffer.from(data.kubeconfig, 'base64').toString()
  }
  const connect = async (name) => {
    const client = new HttpsClient(parseKubeconfig(await readKubeconfig(name)))
    return parts.adopt(client, () => client.close())
  }
  /** Only the own API server names Tenantry as its compiler. */
  const assertServer = async (version, name = 'red') => {
    using kubectl = new Kubectl(findKubectl()!, await readKubeconfig(name))
    const { gitVersion, compiler } = JSON.parse(await kubectl.run('get --raw /version'))
    const { status } = await host.get(name)
    assert.deepEqual([compiler === 'tenantry' ? undefined : gitVersion, status.kubernetes?.version], [version, version])
    assert.equal(status.version, version ?? KUBERNETES_VERSION)
  }
  const describeObjects = async (client) => {
    const lists = await Promise.all(
      ['deployments', 'replicasets', 'pods', 'services', 'configmaps'].map((kind) =>
        client.list(resources[kind], where),
      ),
    )
    return lists.flatMap(({ items }) =>
      items.map(({ metadata, spec }) => [metadata.name, metadata.uid, spec?.clusterIP].join(' ')),
    )
  }
  /** A rollout of the new controllers would come before their ReplicaSet for a later Deployment. */
  const waitForControllers = async () => {
    const { spec } = await tenant.get(resources.deployments, 'web', where)
    const other = { namespace: 'kube-public' }
    const { metadata } = await tenant.create(
      resources.deployments,
      { metadata: { generateName: 'probe-' }, spec: { ...spec, replicas: 0 } },
      other,
    )
    await eventually('the controllers run', async () => {
      return (await tenant.get(resources.deployments, metadata.name, other)).status.observedGeneration === 1
    })
  }
  const assertNothingChanged = async () => {
    await waitForControllers()
    await running(tenant, 2)
    assert.deepEqual([await describeObjects(tenant), await host.listSyncedObjects()], original)
  }
  const deployApplication = async () => {
    tenant = await connect('red')
    const service = { metadata: { name: 'web' }, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } }
    await tenant.create(resources.services, service, where)
    await deploy(tenant)
    original = [await describeObjects(tenant), await host.listSyncedObjects()]
  }
  /** Compares the prediction of `import --dry-run` with discovery. */
  const assertPredictedKinds = async (version) => {
    for (const [path, known] of Map.groupBy(typeTable.resources, (one) => `${one.group}/${one.version}`)) {
      const text = await ignoreNotFound(tenant.raw('GET', path.startsWith('/') ? `/api${path}` : `/apis/${path}`))
      const served = JSON.parse(text ?? '{"resources":[]}').resources.map(({ name }) => name)
      for (const one of known) assert.equal(isServed(one, version), served.includes(one.resource), one.resource)
    }
  }

  before(async () => {
    host = parts.use(await ManagedHost.start())
    writeFileSync(host.path('host'), host.kubeconfig)
    mkdirSync(host.path('backups'))
    const { child } = await cli.start(
      `manager --kubeconfig ${host.path('host')} --data-dir ${host.path('data')} --kubernetes-dir ${dirname(programs!)} --memory-limit 4Gi --backup-dir ${host.path('backups')}`,
    )
    parts.defer(async () => void (await end(child, 'SIGTERM')))
  })
  after(() => parts.disposeAsync())

  test('create runs the known patch release, and its controllers run pods on the host', async () => {
    await run(`create red --timeout 300 --kubernetes-version ${KUBERNETES_VERSION.replace(/\.\d+$/, '')}`)
    await assertServer(KUBERNETES_VERSION)
    assert.match(await run('status red'), /Engine: +dedicated\nAPI server: kube-apiserver v1\./)
    await deployApplication()
    await assertPredictedKinds(KUBERNETES_VERSION)
  })

  test('create names a version that the folder lacks', async () => {
    const { code, stderr } = await tryRun('create missing --kubernetes-version v1.35.99')
    assert.notEqual(code, 0)
    assert.match(stderr, /v1\.35\.99 has no executable kube-apiserver/)
    await run('delete missing')
  })

  test('create and fork name an unknown feature gate once, and fail', async () => {
    for (const command of [`create wrong --kubernetes-version ${KUBERNETES_VERSION}`, 'fork red mistaken']) {
      const { code, stderr } = await tryRun(`${command} --set kubernetes.featureGates.Unheard=true --timeout 300`)
      assert.deepEqual([code, stderr.match(/unrecognized feature gate: Unheard/g)?.length], [1, 1], stderr)
      assert.doesNotMatch(stderr, /deprecated/)
    }
    await run('delete wrong')
  })

  test('moves to the own server and back keep uids, cluster IPs, the kubeconfig and the pods', async () => {
    await run(upgrade('--kubernetes-version='))
    await assertServer(undefined)
    await assertNothingChanged()
    await run(upgrade(`--kubernetes-version ${KUBERNETES_VERSION}`))
    await assertServer(KUBERNETES_VERSION)
    await assertNothingChanged()
  })

  test('an unknown feature gate is rolled back', async () => {
    const { stderr } = await tryRun(upgrade('--set kubernetes.featureGates.Unheard=true'))
    assert.match(stderr, /kube-apiserver v1\S+ stays in use: .*unrecognized feature gate: Unheard/s)
    await assertServer(KUBERNETES_VERSION)
    await assertNothingChanged()
    assert.match(await run('list'), /unrecognized feature gate: Unheard/)
    await run(`backup red -o ${host.path('rolled-back')}`)
    await run(`restore ${host.path('rolled-back')} --as copy --set paused=true`)
    assert.deepEqual((await host.get('copy')).spec.kubernetes.featureGates, {})
    await run('delete copy')
    await patch({ spec: { kubernetes: { featureGates: null } } })
  })

  test('a downgrade to the oldest version needs a decision, and keeps the same', { skip: skipOldest }, async () => {
    await run(`backup red -o ${host.path('newer')}`)
    assert.match((await tryRun(upgrade(`--kubernetes-version ${OLDEST}`))).stderr, /is a downgrade/)
    await run(upgrade(`--kubernetes-version ${OLDEST} --accept-version ${OLDEST}`))
    await assertServer(OLDEST)
    await eventually(
      'the decision is used up',
      async () => (await host.get('red')).metadata.annotations['tenantry.dev/accept-version'] === undefined,
    )
    await assertNothingChanged()
    await assertPredictedKinds(OLDEST)
    assert.match(await run('explain deployment/web --cluster red'), /web-/)
    const restore = `restore ${host.path('newer')} --timeout 300`
    assert.match((await tryRun(restore)).stderr, /is a downgrade/)
    await run(`${restore} --accept-version ${OLDEST}`)
    await assertServer(OLDEST)
    await assertNothingChanged()
    assert.match((await tryRun(restore)).stderr, /is a downgrade/)
    assert.match((await tryRun(upgrade(`--kubernetes-version ${KUBERNETES_VERSION}`))).stderr, /skips a minor version/)
    assert.match((await tryRun(upgrade('--kubernetes-version='))).stderr, /own API server \S+ skips a minor version/)
    await run(upgrade(`--kubernetes-version= --accept-version ${KUBERNETES_VERSION}`))
    await assertNothingChanged()
    await run(upgrade(`--kubernetes-version ${KUBERNETES_VERSION}`))
    await assertNothingChanged()
  })

  test('a fork has the version and the objects of its source', async () => {
    await run('fork red blue --timeout 300')
    await assertServer(KUBERNETES_VERSION, 'blue')
    const fork = await connect('blue')
    await running(fork, 2)
    const readUid = async (client) => (await client.get(resources.deployments, 'web', where)).metadata.uid
    assert.equal(await readUid(fork), await readUid(tenant))
    await run('delete blue')
  })

  test('pause and resume keep the objects', async () => {
    await run('pause red')
    assert.deepEqual((await host.client.list(resources.pods)).items, [])
    await run('resume red --timeout 300')
    await running(tenant, 2)
    await assertServer(KUBERNETES_VERSION)
    assert.deepEqual(await describeObjects(tenant), original[0])
  })

  test('the cluster falls asleep although its programs write, and a request wakes it', async () => {
    await patch({ spec: { sleep: { afterIdle: '3s' } } })
    await host.phase('red', 'Sleeping')
    assert.equal((await tenant.get(resources.configmaps, 'settings', where)).data.mode, 'fast')
    await patch({ spec: { sleep: null } })
    await host.phase('red', 'Running')
    await running(tenant, 2)
    await assertServer(KUBERNETES_VERSION)
  })

  test('renewed Leases cause no scheduled backup', async () => {
    await patch({ spec: { backup: { schedule: '@every 1m', storage: { type: 'volume' } } } })
    let last = (await waitForBackup(host.client, 'red')).backup
    const isSkipped = async () => {
      const [before, { backup }] = [last, (await host.get('red')).status]
      last = backup
      return backup.location === before.location && backup.revisionHash !== before.revisionHash
    }
    // The controllers may still follow the previous test during the first interval.
    await eventually('a newer revision needs no backup', isSkipped, 200_000)
    await patch({ spec: { backup: null } })
  })

  test('a backup is restored in place and as a copy', async () => {
    const file = host.path('backup')
    await run(`backup red -o ${file}`)
    await tenant.patch(resources.configmaps, 'settings', { type: 'merge', body: { data: { mode: 'slow' } } }, where)
    await run(`restore ${file} --timeout 300`)
    await run(`restore ${file} --as green --timeout 300`)
    for (const [name, client] of [
      ['red', tenant],
      ['green', await connect('green')],
    ]) {
      assert.equal((await client.get(resources.configmaps, 'settings', where)).data.mode, 'fast')
      await running(client, 2)
      await assertServer(KUBERNETES_VERSION, name)
    }
    await run('delete red green')
  })

  test('a restore into a new cluster and a fork need the decision for an older version', async () => {
    for (const command of [`restore ${host.path('backup')} --as older`, 'fork older oldest']) {
      const words = `${command} --set kubernetes.version=v1.36,paused=true`
      assert.match((await tryRun(words)).stderr, /is a downgrade/)
      await run(`${words} --accept-version v1.36`)
    }
    assert.equal((await host.get('oldest')).status.dataVersion, KUBERNETES_VERSION)
    await run('delete older oldest')
  })

  test('an upgrade by one minor version needs no decision, and keeps the same', { skip: skipUpgrade }, async () => {
    const [from, to] = UPGRADE_VERSIONS
    await run(`create red --timeout 300 --kubernetes-version ${from}`)
    await assertServer(from)
    await deployApplication()
    await assertPredictedKinds(from)
    const kubeconfig = await readKubeconfig('red')
    await run(upgrade(`--kubernetes-version ${to}`))
    await assertServer(to)
    await assertNothingChanged()
    await assertPredictedKinds(to)
    assert.equal(await readKubeconfig('red'), kubeconfig)
    const { metadata } = await tenant.get(resources.deployments, 'web', where)
    assert.equal(metadata.annotations['deployment.kubernetes.io/revision'], '1')
    await run('delete red')
  })

  test('a class that drops the version moves its cluster only after the decision', { skip: skipOldest }, async () => {
    const spec = { defaults: { kubernetes: { version: OLDEST } } }
    await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'old' }, spec })
    await run('create member --class old --timeout 300')
    const body = { spec: { defaults: { kubernetes: null, storeLimit: '100Mi' } } }
    await host.client.patch(resources.virtualclusterclasses, 'old', { type: 'merge', body })
    await eventually('the other field applies', async () => (await host.get('member')).status.store.limit === '100Mi')
    await run('create member --upgrade --set weight=2 --timeout 300')
    await run(`backup member -o ${host.path('held')}`)
    await run(`restore ${host.path('held')} --timeout 300`)
    await assertServer(OLDEST, 'member')
    await run(`create member --upgrade --accept-version ${KUBERNETES_VERSION} --timeout 300`)
    await assertServer(undefined, 'member')
    await run('delete member')
  })

  test('the library passes the version and the feature gates', { skip: skipOldest }, async () => {
    await using own = await createCluster({ kubernetesDir: dirname(programs!) })
    const kubernetes = { version: OLDEST, featureGates: { ImageVolume: true } }
    const { client, object } = await createVirtualCluster({ host: own, name: 'gated', kubernetes })
    assert.deepEqual(object.status.kubernetes, kubernetes)
    // Without the gate, this version drops the volume's source.
    const spec = {
      containers: [{ name: 'main', image: 'web' }],
      volumes: [{ name: 'data', image: { reference: 'data' } }],
    }
    const { template } = await client.create(resources.podtemplates, { metadata: { name: 'web' }, template: { spec } })
    assert.equal(template.spec.volumes[0].image.reference, 'data')
  })
})
