/** A dedicated control plane in a pod of its own on a real node, with enforced network isolation and restricted pods. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import type { KubeObject } from '../../src/machinery/object.ts'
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

/** A commit whose dedicated control planes are child processes, each with a SQLite file. */
const EARLIER = 'e858158d02b9c3d229b068e3b2396843fd7af119'
const TIMEOUT_MS = 300_000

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
const APPLICATION = toList(
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'note' }, data: { text: 'kept' } },
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'client' },
    spec: {
      terminationGracePeriodSeconds: 1,
      containers: [
        { name: 'client', image: images.shell, command: ['sh', '-c', 'echo started; exec sleep 9999'] },
        { name: 'web', image: images.agnhost, args: ['netexec', '--http-port=8080'] },
      ],
    },
  },
)
const CURL = 'curl --silent --fail --max-time 3 --cacert /var/run/secrets/kubernetes.io/serviceaccount/ca.crt'

test('a dedicated control plane runs in a pod of its own', { skip }, async (t) => {
  using cli = new Tenantry()
  const [kubeconfig, image] = [join(cli.home, 'host'), join(cli.home, 'image.tar')]
  const earlier = buildEarlierCommit(EARLIER)
  const script = join(import.meta.dirname, '../../scripts/image.ts')
  const built = promisify(execFile)(process.execPath, [script, image, '--name', `${REPOSITORY}:today`])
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
    const { code, stdout, stderr } = await cli.run(words, { KUBECONFIG: kubeconfig }, bin)
    assert.equal(code, 0, `tenantry ${words}\n${stdout}${stderr}`)
  }
  const install = (tag: string, more = '', bin?: string) =>
    run(`install --timeout 600 --set image.repository=${REPOSITORY},image.tag=${tag}${more}`, bin)
  const upgrade = (more = '') => install('today', `,dns.replicas=1,networkPolicy.enabled=true${more}`)
  await install(earlier.tag, '', earlier.bin)
  await run('create team --timeout 600 --engine dedicated --set isolation.networkPolicy.enabled=true', earlier.bin)
  using tenant = await adminOf(node, 'team')
  await tenant.run('create -f -', APPLICATION)
  await tenant.run('wait --for=condition=Ready pod/client --timeout=300s')

  const list = async (words: string): Promise<KubeObject[]> => JSON.parse(await host.run(`get ${words} -o json`)).items
  const listPods = () => list('pods -n tenantry -l tenantry.dev/component=control-plane')
  const getContainerId = (pod: KubeObject): string => pod['status'].containerStatuses[0].containerID
  const getClientId = async () => getContainerId((await list('pods -A -l tenantry.dev/managed-by'))[0]!)
  const clientId = await getClientId()
  const patch = (spec: object) =>
    host.run(`-n tenantry patch virtualcluster team --type=merge -p ${JSON.stringify({ spec })}`)
  const getCondition = async () =>
    (await list('virtualclusters -n tenantry'))[0]!['status'].conditions.find(({ type }) => type === 'ControlPlanePod')
  /** The tenant has its data and its pod, and the isolated pod reaches its API server. */
  const checkTenant = async (): Promise<void> => {
    const words = `exec client -c client -- ${CURL} https://kubernetes.default.svc/readyz`
    await eventually(
      "the tenant's pod reaches the API server",
      async () => (await tenant.run(words)) === 'ok',
      TIMEOUT_MS,
    )
    assert.equal(await tenant.run('get configmap note -o jsonpath={.data.text}'), 'kept')
    assert.equal(await getClientId(), clientId)
  }
  const waitForPod = async (isExpected = (_pod: KubeObject) => true): Promise<KubeObject> => {
    const found = await eventually(
      'the control plane runs in its only pod',
      async () => {
        const pods = await listPods()
        const message = `the pod tenantry/${pods[0]?.metadata.name} runs the control plane`
        assert.deepEqual([pods.length, (await getCondition())?.message], [1, message])
        return isExpected(pods[0]!) && pods[0]
      },
      TIMEOUT_MS,
    )
    await checkTenant()
    return found
  }
  let pod: KubeObject
  const isOther = ({ metadata }: KubeObject) => metadata.uid !== pod.metadata.uid

  await t.test('an upgrade moves the child process of an earlier release into a pod', async () => {
    await upgrade()
    pod = await waitForPod()
    assert.equal(await tenant.run('logs client -c client'), 'started\n')
    // The API server connects to the isolated pod, as it does for a webhook.
    assert.equal(await tenant.run('get --raw /api/v1/namespaces/default/pods/client:8080/proxy/hostname'), 'client')
    assert.deepEqual(
      pod['spec'].volumes.map(({ name }) => name),
      ['tmp', 'identity'],
    )
    assert.notEqual(
      (await tenant.try(`exec client -c client -- ${CURL} -k https://${pod['status'].podIP}:10998/readyz`)).code,
      0,
    )
  })

  await t.test('a restarted and an upgraded manager adopt the running container', async () => {
    await node.killContainers('tenantry', 'manager')
    await checkTenant()
    await upgrade(',storeLimit=300Mi')
    assert.equal(getContainerId(await waitForPod()), getContainerId(pod))
  })

  await t.test('a killed container and an evicted pod come back', async () => {
    await node.killContainers('tenantry', 'control-plane', pod.metadata.name)
    await waitForPod((one) => one['status'].containerStatuses[0].restartCount > 0)
    await host.run(
      `drain ${node.name} --pod-selector=tenantry.dev/component=control-plane --delete-emptydir-data --dry-run=server`,
    )
    await host.run(`-n tenantry delete pod ${pod.metadata.name} --wait=false`)
    pod = await waitForPod(isOther)
  })

  await t.test('the old pod serves while a new one runs out of memory, and the condition gives the fix', async () => {
    await patch({ controlPlaneResources: { requests: { memory: '16Mi' }, limits: { memory: '16Mi' } } })
    await eventually(
      'the condition names the memory',
      async () => /ran out of memory/.test((await getCondition()).message),
      TIMEOUT_MS,
    )
    await checkTenant()
    await patch({ controlPlaneResources: { requests: null, limits: { memory: '512Mi' } } })
    pod = await waitForPod(({ spec }) => spec.containers[0].resources.limits.memory === '512Mi')
  })

  await t.test('a backup is saved and restored', async () => {
    const file = join(cli.home, 'team.backup')
    await run(`backup team --output ${file}`)
    await tenant.run('delete configmap note')
    await run(`restore ${file} --timeout 600`)
    assert.equal(getContainerId(await waitForPod()), getContainerId(pod))
  })

  await t.test('the engine changes to packed and back, and a deletion leaves nothing', async () => {
    const listOwn = () => list('pods,secrets -n tenantry -l tenantry.dev/control-plane-of')
    const waitUntilGone = () => eventually('no pod or Secret is left', async () => (await listOwn()).length === 0)
    await patch({ engine: 'packed' })
    await waitUntilGone()
    await checkTenant()
    await patch({ engine: 'dedicated' })
    await waitForPod()
    await run('delete team --timeout 600')
    await waitUntilGone()
  })
})
