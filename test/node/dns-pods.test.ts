/**
 * Cluster DNS of an installation on a real node, with enforced network isolation. A tenant's pod looks up a Service five times
 * a second with glibc's resolver, while the manager and the DNS pods are upgraded, killed and removed.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { KubeObject } from '../../src/machinery/object.ts'
import type { Endpoint } from '../../src/machinery/types/kinds.ts'
import { buildEarlierCommit, REPOSITORY } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminOf } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'
import { Processes } from '../support/processes.ts'
import { Tenantry } from '../support/tenantry.ts'

const plugin = join(kubernetesDir(), 'kube-router')
const skip =
  skipWithoutNode() ||
  skipWithout(existsSync(plugin) ? plugin : undefined, 'kube-router') ||
  skipWithout(findTool('ipset') && findTool('iptables'), 'ipset', 'install the packages ipset and iptables')

/** A commit whose manager serves DNS itself. */
const EARLIER = 'e858158d02b9c3d229b068e3b2396843fd7af119'
const ABSENCE_MS = Number(process.env['TENANTRY_ABSENCE_SECONDS'] ?? 300) * 1000
/** How long after a crash of a DNS pod lookups may fail: nodes reject its share of the queries until kube-proxy has synced. */
const CRASH_WINDOW_MS = 10_000

const toList = (...items: object[]) => ({ stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
const HOST_OBJECTS = toList(
  {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'tenantry', labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
  },
  {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'state' },
    spec: { capacity: { storage: '10Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/var/lib/tenantry' } },
  },
)

/** Prints a line when a lookup starts and another with its result. Times are seconds since the machine's boot. */
const LOOK_UP = `
while sleep 0.2; do
  read started _ </proc/uptime
  echo "$started pending $started"
  (set -- $(getent ahostsv4 web); read ended _ </proc/uptime; echo "$started \${1:-failed} $ended") &
done`
const readUptimeMs = () => Math.round(uptime() * 1000)
const buildClient = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'client', image: images.shell, command: ['sh', '-c', LOOK_UP] }] },
})
const APPLICATION = toList(
  { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } },
  buildClient('client'),
)

test('cluster DNS outlives the manager and either DNS pod', { skip }, async (t) => {
  using cli = new Tenantry()
  const kubeconfig = join(cli.home, 'host')
  const earlier = buildEarlierCommit(EARLIER)
  const image = join(cli.home, 'image.tar')
  const built = promisify(execFile)(process.execPath, [
    join(import.meta.dirname, '../../scripts/image.ts'),
    image,
    '--name',
    `${REPOSITORY}:today`,
  ])
  await using node = await startNode()
  await built
  for (const file of [earlier.image, image]) await node.importImage(file)
  new Processes(node).start(
    'kube-router',
    plugin,
    [
      '--run-firewall=true',
      '--run-router=false',
      '--run-service-proxy=false',
      `--hostname-override=${node.name}`,
      `--kubeconfig=${join(node.logs, 'admin.kubeconfig')}`,
      '--service-cluster-ip-range=10.96.0.0/16',
      '--health-port=0',
      '--metrics-port=0',
    ],
    join(node.logs, 'kube-router.log'),
  )
  writeFileSync(kubeconfig, node.kubeconfig)
  using host = new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig)
  await node.run('mkdir', ['--mode=777', '/var/lib/tenantry'])
  await host.run('create -f -', HOST_OBJECTS)

  const run = async (words: string, bin = cli.bin): Promise<void> => {
    const { code, stdout, stderr } = await cli.run(`${words} --timeout 600`, { KUBECONFIG: kubeconfig }, bin)
    assert.equal(code, 0, `tenantry ${words}\n${stdout}${stderr}`)
  }
  const install = (tag: string, more = '', bin?: string) =>
    run(`install --set image.repository=${REPOSITORY},image.tag=${tag}${more}`, bin)
  await install(earlier.tag, '', earlier.bin)
  await run('create team --set isolation.networkPolicy.enabled=true', earlier.bin)
  using tenant = await adminOf(node, 'team')
  await tenant.run('create -f -', APPLICATION)
  await tenant.run('wait --for=condition=Ready pod/client --timeout=300s')
  const web = await tenant.run('get service web -o jsonpath={.spec.clusterIP}')

  const getClient = async () => JSON.parse(await host.run('get pods -A -l tenantry.dev/managed-by -o json')).items[0]
  const client = await getClient()
  const inClient = `--namespace ${client.metadata.namespace} ${client.metadata.name}`
  /** The pod that is created after the upgrade, and so has the current resolver options. */
  let inNewer: string | undefined
  const listLookups = async (pod = inClient) => {
    const lines = (await host.run(`logs ${pod}`)).trim().split('\n')
    const lookups = lines.map((line) => {
      const [started, result, ended] = line.split(' ')
      return {
        at: Math.round(Number(started) * 1000),
        result,
        ms: Math.round((Number(ended) - Number(started)) * 1000),
      }
    })
    return [...new Map(lookups.map((lookup) => [lookup.at, lookup])).values()]
  }
  /** Waits until 25 new lookups in a row have succeeded and all earlier ones have ended, and returns all of these. */
  const waitForLookups = () => {
    const since = readUptimeMs()
    return eventually('lookups succeed', async () => {
      const all = await listLookups()
      const pending = all.findIndex(({ result }) => result === 'pending')
      const ended = pending < 0 ? all : all.slice(0, pending)
      return ended.length >= 25 && ended.slice(-25).every(({ at, result }) => at >= since && result === web) && ended
    })
  }
  /** Asserts that no lookup fails from `toleranceMs` after the start of `disrupt` until some seconds after its end. */
  const assertNoFailure = async (disrupt: () => Promise<unknown>, toleranceMs = 0): Promise<void> => {
    const since = readUptimeMs()
    await disrupt()
    const lookups = (await waitForLookups()).filter(({ at }) => at >= since)
    const failures = lookups.filter(({ result }) => result !== web).map(({ at }) => at - since)
    const slowestMs = Math.max(...lookups.map(({ ms }) => ms))
    t.diagnostic(`${lookups.length} lookups, the slowest ${slowestMs} ms; failed at: [${failures.join(', ')}] ms`)
    if (inNewer !== undefined) {
      const newer = (await listLookups(inNewer)).filter(({ at, result }) => at >= since && result !== 'pending')
      const failed = newer.filter(({ result }) => result !== web).map(({ at }) => at - since)
      t.diagnostic(`${newer.length} lookups of the newer pod; failed at: [${failed.join(', ')}] ms`)
      failures.push(...failed)
    }
    assert.deepEqual(
      failures.filter((ms) => ms >= toleranceMs),
      [],
    )
  }

  const listEndpoints = async (service: string): Promise<string[]> => {
    const { endpoints } = JSON.parse(await host.run(`-n tenantry get endpointslice ${service}-ipv4 -o json`))
    return (endpoints ?? []).map(({ targetRef }: Endpoint) => targetRef?.name).toSorted()
  }
  const listDnsPods = async (): Promise<KubeObject[]> =>
    JSON.parse(await host.run('-n tenantry get pods -l tenantry.dev/component=dns -o json')).items
  /** Waits until two DNS pods remain and both are the endpoints. */
  const waitForDnsPods = () =>
    eventually(
      'two DNS pods serve the tenant',
      async () => {
        const pods = await listDnsPods()
        const names = pods.map(({ metadata }) => metadata.name!).toSorted()
        assert.deepEqual(await listEndpoints('team-dns'), names)
        return names.length === 2 && pods
      },
      300_000,
    )
  const waitForApi = () =>
    eventually('the API server answers', async () => (await tenant.run('get --raw /readyz')) === 'ok', 300_000)
  const killContainer = (pod: KubeObject) => node.killContainers('tenantry', 'dns', pod.metadata.name)

  await t.test('a running pod keeps its resolver address through the upgrade to DNS pods', async () => {
    await waitForLookups()
    await install('today')
    await waitForDnsPods()
    await waitForLookups()
    const now = await getClient()
    assert.deepEqual(now.spec.dnsConfig, client.spec.dnsConfig)
    assert.equal(now.status.containerStatuses[0].containerID, client.status.containerStatuses[0].containerID)
  })

  await t.test("network isolation allows the tenant's DNS port, and neither the link nor a pod's address", async () => {
    const { status } = (await waitForDnsPods())[0]!
    const readyz = await host.try(`exec ${inClient} -- curl --silent --max-time 3 http://${status.podIP}:8081/readyz`)
    assert.notEqual(readyz.code, 0)
    const { items } = JSON.parse(await host.run('get networkpolicies -A -o json'))
    const rules = JSON.stringify(items.map(({ spec }: KubeObject) => spec))
    const managerIp = await host.run('-n tenantry get pod tenantry-0 -o jsonpath={.status.podIP}')
    for (const text of [`${status.podIP}/32`, `${managerIp}/32`, '"port":10999']) assert.ok(!rules.includes(text), text)
  })

  await t.test('no lookup fails when spec.dns changes, and a new pod gets the cluster domain', async () => {
    const dns = { clusterDomain: 'team.test', hosts: [{ ip: '192.0.2.9', hostnames: ['db.example'] }] }
    await assertNoFailure(async () => {
      await host.run(['-n', 'tenantry', 'patch', 'vc', 'team', '--type=merge', '-p', JSON.stringify({ spec: { dns } })])
      await host.run('-n tenantry wait vc/team --for=condition=DnsApplied --timeout=300s')
      await tenant.run('create -f -', toList(buildClient('newer')))
      await tenant.run('wait --for=condition=Ready pod/newer --timeout=300s')
    })
    const { items } = JSON.parse(await host.run('get pods -A -l tenantry.dev/managed-by -o json'))
    const { metadata } = items.find((pod: KubeObject) => pod.metadata.name!.startsWith('newer'))
    inNewer = `--namespace ${metadata.namespace} ${metadata.name}`
    assert.match(await host.run(`exec ${inNewer} -- getent ahostsv4 web`), /web\.default\.svc\.team\.test/)
    assert.match(await host.run(`exec ${inClient} -- getent ahostsv4 db.example.`), /^192\.0\.2\.9 /)
  })

  await t.test('no lookup fails through an upgrade that replaces the manager and both DNS pods', () =>
    assertNoFailure(async () => {
      const before = (await listDnsPods()).map(({ metadata }) => metadata.name)
      await install('today', ',podLabels.release=next')
      for (const { metadata } of await waitForDnsPods()) assert.ok(!before.includes(metadata.name))
      await waitForApi()
    }),
  )

  await t.test('no lookup fails when the manager is killed, and later changes are served', () =>
    assertNoFailure(async () => {
      const readGeneration = () =>
        host.run('-n tenantry get endpointslice team-dns-ipv4 -o jsonpath={.metadata.generation}')
      const generation = await readGeneration()
      await node.killContainers('tenantry', 'manager')
      await waitForApi()
      await tenant.run('create service clusterip later --tcp=80')
      await eventually('the new name resolves', () => host.run(`exec ${inClient} -- getent ahostsv4 later`))
      // A change of the endpoints can lose a query, which the resolver repeats after 5 seconds.
      t.diagnostic(`the endpoints changed ${Number(await readGeneration()) - Number(generation)} times`)
    }),
  )

  await t.test('no lookup fails without any manager, even while a DNS pod is deleted', () =>
    assertNoFailure(async () => {
      const absence = delay(ABSENCE_MS)
      await host.run('-n tenantry scale statefulset tenantry --replicas=0')
      await host.run('-n tenantry wait --for=delete pod/tenantry-0 --timeout=300s')
      assert.deepEqual(await listEndpoints('team'), [])
      const [first] = await waitForDnsPods()
      await host.run(`-n tenantry delete pod ${first!.metadata.name} --wait=false`)
      await waitForDnsPods()
      await absence
    }),
  )

  // The network plug-in blocks the pod as soon as its object is gone, which can be before kube-proxy has synced.
  await t.test('lookups recover from the forced deletion of a DNS pod as from a crash', async () => {
    const getCreation = ({ metadata }: KubeObject) => Date.parse(metadata.creationTimestamp!)
    const [oldest] = (await waitForDnsPods()).toSorted((a, b) => getCreation(a) - getCreation(b))
    await assertNoFailure(async () => {
      await host.run(`-n tenantry delete pod ${oldest!.metadata.name} --force --grace-period=0`)
      await waitForDnsPods()
    }, CRASH_WINDOW_MS)
  })

  await t.test('a killed DNS pod leaves the endpoints at once, and returns with the zones of the other', async () => {
    for (const pod of await waitForDnsPods())
      await assertNoFailure(async () => {
        await killContainer(pod)
        await eventually('the container has restarted', async () =>
          (await listDnsPods()).some(
            ({ metadata, status }) =>
              metadata.name === pod.metadata.name && status.containerStatuses[0].restartCount === 1,
          ),
        )
        await waitForDnsPods()
      }, CRASH_WINDOW_MS)
  })

  await t.test("the manager's address is removed when its pod vanishes without a shutdown", () =>
    assertNoFailure(async () => {
      await host.run('-n tenantry scale statefulset tenantry --replicas=1')
      await waitForApi()
      assert.deepEqual(await listEndpoints('team'), ['tenantry-0'])
      await node.killContainers('tenantry', 'manager')
      await host.run('-n tenantry scale statefulset tenantry --replicas=0')
      await eventually('the endpoint is removed', async () => (await listEndpoints('team')).length === 0)
    }),
  )
})
