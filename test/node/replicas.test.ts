/**
 * The life of a highly available installation on two real nodes: an earlier release is upgraded, moved to PostgreSQL and
 * scaled to three replicas, which are then upgraded, killed, drained and cut off. A tenant's pod resolves names all the time.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { ClientGoLoad, skipWithoutClientGo } from '../support/client-go-load.ts'
import { buildEarlierCommit, REPOSITORY } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminKubeconfig, adminOf } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { exposeOnNode } from '../support/node/relay.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { Processes } from '../support/processes.ts'
import { findName, haveEqualShares, readHolders } from '../support/replicas.ts'
import { Tenantry } from '../support/tenantry.ts'
import { checkPromisedTime } from '../support/promised-times.ts'

const plugin = join(kubernetesDir(), 'kube-router')
const skip =
  skipWithoutNode() ||
  skipWithoutPostgres() ||
  skipWithoutClientGo() ||
  skipWithout(existsSync(plugin) ? plugin : undefined, 'kube-router') ||
  skipWithout(findTool('ipset') && findTool('iptables'), 'ipset', 'install the packages ipset and iptables')

const EARLIER = 'e858158d02b9c3d229b068e3b2396843fd7af119'
const LONG_MS = 600_000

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
const LOOK_UP = 'while sleep 0.2; do getent ahostsv4 web >/dev/null && echo found || echo failed; done'
const APPLICATION = toList(
  { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } },
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'client' },
    spec: {
      containers: [
        { name: 'client', image: images.shell, command: ['sh', '-c', LOOK_UP] },
        { name: 'web', image: images.agnhost, args: ['netexec', '--http-port=8080'] },
      ],
    },
  },
)

/** Returns the milliseconds from the end of `disrupt` until a new connection to the API server is answered. */
async function measureOutage(kubeconfig: string, disrupt: () => Promise<unknown>): Promise<number> {
  const { server, ca, clientCertificate: cert, clientKey: key, tlsServerName: servername } = parseKubeconfig(kubeconfig)
  await disrupt()
  const start = performance.now()
  let outageMs: number | undefined
  for (; outageMs === undefined; await delay(250)) {
    assert.ok(performance.now() - start < LONG_MS, 'the API server has not returned')
    const options = { ca, cert, key, servername, agent: false, signal: AbortSignal.timeout(5000) }
    get(`${server}/api/v1/namespaces/default`, options, (response) => {
      if (response.resume().statusCode === 200) outageMs ??= Math.round(performance.now() - start)
    }).on('error', () => undefined)
  }
  return outageMs
}

test('an installation with three replicas survives upgrades and the loss of a node', { skip }, async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  const earlier = buildEarlierCommit(EARLIER)
  const image = join(cli.home, 'image.tar')
  const built = promisify(execFile)(process.execPath, [
    join(import.meta.dirname, '../../scripts/image.ts'),
    image,
    '--name',
    `${REPOSITORY}:today`,
  ])
  const database = cleanup.use(await PostgresServer.start())
  const url = await database.createDatabase()
  const node = cleanup.use(await startNode())
  cleanup.use(await exposeOnNode(node, database.port))
  await node.importImage(earlier.image)
  const routerFlags = [
    '--run-firewall=true',
    '--run-router=false',
    '--run-service-proxy=false',
    `--hostname-override=${node.name}`,
    `--kubeconfig=${join(node.logs, 'admin.kubeconfig')}`,
    '--service-cluster-ip-range=10.96.0.0/16',
    '--health-port=0',
    '--metrics-port=0',
  ]
  new Processes(node).start('kube-router', plugin, routerFlags, join(node.logs, 'kube-router.log'))
  const kubeconfig = join(cli.home, 'host')
  writeFileSync(kubeconfig, node.kubeconfig)
  const host = cleanup.use(new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig))
  await node.run('mkdir', ['--mode=777', '/var/lib/tenantry'])
  await host.run('create -f -', HOST_OBJECTS)
  await host.run(
    `-n tenantry create secret generic database --from-literal=url=${url.replace('127.0.0.1', node.address)}?sslmode=disable`,
  )

  const run = async (words: string, bin = cli.bin): Promise<void> => {
    const { code, stdout, stderr } = await cli.run(`${words} --timeout 600`, { KUBECONFIG: kubeconfig }, bin)
    assert.equal(code, 0, `tenantry ${words}\n${stdout}${stderr}`)
  }
  const install = (more: string) => run(`install --set image.repository=${REPOSITORY},image.tag=today${more}`)
  await run(`install --set image.repository=${REPOSITORY},image.tag=${earlier.tag}`, earlier.bin)
  await run('create team --set isolation.networkPolicy.enabled=true', earlier.bin)
  const tenant = cleanup.use(await adminOf(node, 'team'))
  await tenant.run('create -f -', APPLICATION)
  await tenant.run('wait --for=condition=Ready pod/client --timeout=300s')
  const readClient = async () => JSON.parse(await host.run('get pods -A -l tenantry.dev/managed-by -o json')).items[0]
  const client = await readClient()
  const readLookups = () => host.run(`logs -n ${client.metadata.namespace} ${client.metadata.name} -c client`)

  await built
  await node.importImage(image)
  await install('')
  await eventually(
    'the DNS pods serve the tenant',
    async () => {
      const names = await host.run(
        '-n tenantry get endpointslice team-dns-ipv4 -o jsonpath={.endpoints[*].targetRef.name}',
      )
      return names.match(/tenantry-dns/g)?.length === 2 && (await readLookups()).endsWith('found\n'.repeat(25))
    },
    LONG_MS,
  )
  // The earlier release served DNS from its only pod, so lookups count from here.
  const lookupsBefore = (await readLookups()).length

  const waitForShares = (count: number) =>
    eventually(
      `${count} replicas have equal shares`,
      async () => haveEqualShares(await readHolders(url), count),
      LONG_MS,
    )
  const findPodOn = async (name: string) =>
    await host.run(
      `-n tenantry get pods -l tenantry.dev/component=manager --field-selector spec.nodeName=${name} -o jsonpath={.items[0].metadata.name}`,
    )
  /** Returns the kubeconfig of a new virtual cluster that a replica holds. */
  const createOn = async (replica: string, prefix: string) => {
    const name = findName(await readHolders(url), replica, prefix)
    await run(`create ${name}`)
    assert.equal(await host.run(`-n tenantry get virtualcluster ${name} -o jsonpath={.status.replica}`), replica)
    const text = await adminKubeconfig(node, name)
    await measureOutage(text, async () => undefined)
    return text
  }
  const assertUndisturbed = async (text: string, change: () => Promise<unknown>) => {
    using load = await ClientGoLoad.start(text)
    await change()
    const { failures, leasesLost, requests, resumes, slow } = await load.stop()
    t.diagnostic(
      `${requests} requests, the slowest ${Math.max(0, ...slow.map(([, ms]) => ms))} ms; ${resumes} watches resumed`,
    )
    assert.deepEqual({ failures, leasesLost }, { failures: [], leasesLost: 0 })
    assert.ok(resumes > 0, 'the virtual cluster has not moved')
  }

  await t.test('the data moves to PostgreSQL', async () => {
    await install(',database.existingSecret=database,database.migrateTo=postgres')
    await eventually('the API server answers', () => tenant.run('get pod client'), LONG_MS)
  })

  const second = await node.join('node-2')
  await second.importImage(image)
  const replicated = ',database.existingSecret=database,replicas=3'

  await t.test('three replicas spread over both nodes, and share the shards', async () => {
    await install(`${replicated} --unset database.migrateTo`)
    await waitForShares(3)
    for (const name of ['node-1', 'node-2']) assert.match(await findPodOn(name), /^tenantry-\d$/)
  })

  await t.test('a rolling upgrade fails no request', async () =>
    assertUndisturbed(await adminKubeconfig(node, 'team'), async () => {
      await install(`${replicated},podAnnotations.release=next`)
      await waitForShares(3)
    }),
  )

  await t.test('exec, port-forward and backup work, and an isolated pod reaches its API server', async () => {
    const version = await tenant.run('exec client -c client -- kubectl get --raw /version')
    assert.match(version, /gitVersion/)
    const { status } = JSON.parse(await host.run('-n tenantry get pod tenantry-0 -o json'))
    const probe = await tenant.try(
      `exec client -c client -- curl --silent --max-time 3 http://${status.podIP}:8081/readyz`,
    )
    assert.notEqual(probe.code, 0)
    let port: string | undefined
    const fetchName = async () => {
      await eventually('the port is open', () => port)
      assert.equal(await (await fetch(`http://127.0.0.1:${port}/hostname`)).text(), 'client')
    }
    await tenant.watch(
      'port-forward client :8080',
      (output) => (port ??= /127\.0\.0\.1:(\d+)/.exec(output)?.[1]) !== undefined,
      fetchName,
    )
    const file = join(cli.home, 'team.backup')
    await run(`backup team -o ${file}`)
    await run(`restore ${file}`)
  })

  await t.test('the other replicas take over from a killed one', async () => {
    const victim = await findPodOn('node-1')
    const text = await createOn(victim, 'killed')
    const outageMs = await measureOutage(text, () => node.killContainers('tenantry', 'manager', victim))
    await waitForShares(3)
    const logs = await host.run('-n tenantry logs -l tenantry.dev/component=manager --tail=-1')
    assert.match(logs, new RegExp(`the replica ${victim} has ended`), 'the takeover has waited for the Lease')
    checkPromisedTime(t, 'the takeover from a killed replica', [outageMs])
  })

  await t.test('a drain fails no request', async () =>
    assertUndisturbed(await createOn(await findPodOn('node-2'), 'drained'), async () => {
      await host.run('drain node-2 --ignore-daemonsets --delete-emptydir-data --timeout=600s')
      await waitForShares(3)
    }),
  )

  await t.test('no lookup has failed so far', async () =>
    assert.doesNotMatch((await readLookups()).slice(lookupsBefore), /failed/),
  )

  await t.test('the other replicas take over from one whose node is cut off', async () => {
    await host.run('uncordon node-2')
    await host.run('-n tenantry delete pod tenantry-2')
    assert.equal(await eventually('a replica runs on node-2', () => findPodOn('node-2')), 'tenantry-2')
    await waitForShares(3)
    const text = await createOn('tenantry-2', 'cut')
    const outageMs = await measureOutage(text, () => second.run('ip', ['link', 'set', 'node0', 'down']))
    await waitForShares(2)
    await eventually('the first tenant works', () =>
      tenant.run('exec client -c client -- kubectl get --raw /version --request-timeout=5s'),
    )
    checkPromisedTime(t, 'the takeover after the loss of a node', [outageMs])
  })

  await t.test("the tenant's pod was never restarted, and no lookup has failed", async () => {
    const listIds = ({ status }: { status: { containerStatuses: { containerID: string }[] } }) =>
      status.containerStatuses.map(({ containerID }) => containerID)
    assert.deepEqual(listIds(await readClient()), listIds(client))
    assert.doesNotMatch((await readLookups()).slice(lookupsBefore), /failed/)
  })
})
