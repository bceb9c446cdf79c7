/** A cluster with `spec.kubernetes.version` in an installation on a real node, where only restricted pods may run. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import type { KubeObject } from '../../src/machinery/object.ts'
import { REPOSITORY } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { KUBERNETES_VERSION, kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { archiveOf, images } from '../support/node/images.ts'
import { adminOf } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'
import { upstreamImages } from '../support/node/upstream-images.ts'
import { Tenantry } from '../support/tenantry.ts'

const skip = skipWithoutNode() || skipWithout(findTool('setcap'), 'setcap', 'install the package libcap2-bin')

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
const labels = { app: 'web' }
const containers = [
  { name: 'client', image: images.shell, command: ['sh', '-c', 'echo started; exec sleep 9999'] },
  { name: 'web', image: images.agnhost, args: ['netexec', '--http-port=8080'] },
]
const APPLICATION = toList(
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } },
    },
  },
  { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { selector: labels, ports: [{ port: 8080 }] } },
)
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'

const getContainerIds = ({ status }: KubeObject): Record<string, string> =>
  Object.fromEntries(
    [...(status.initContainerStatuses ?? []), ...status.containerStatuses].map((one) => [one.name, one.containerID]),
  )

test('kube-apiserver and kube-controller-manager run in the pod of a control plane', { skip }, async (t) => {
  using cli = new Tenantry()
  const [kubeconfig, image] = [join(cli.home, 'host'), join(cli.home, 'image.tar')]
  const script = join(import.meta.dirname, '../../scripts/image.ts')
  const built = promisify(execFile)(process.execPath, [script, image, '--name', `${REPOSITORY}:today`])
  await using node = await startNode()
  await built
  for (const file of [image, archiveOf(upstreamImages)]) await node.importImage(file)
  writeFileSync(kubeconfig, node.kubeconfig)
  using host = new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig)
  await node.run('mkdir', ['--mode=777', '/var/lib/tenantry'])
  await host.run('create -f -', HOST_OBJECTS)

  const run = async (words: string): Promise<void> => {
    const { code, stdout, stderr } = await cli.run(`${words} --timeout 600`, { KUBECONFIG: kubeconfig })
    assert.equal(code, 0, `tenantry ${words}\n${stdout}${stderr}`)
  }
  await run(`install --set image.repository=${REPOSITORY},image.tag=today,dns.replicas=1`)
  await run(`create team --kubernetes-version ${KUBERNETES_VERSION}`)
  using tenant = await adminOf(node, 'team')
  await tenant.run('create -f -', APPLICATION)
  await tenant.run('wait --for=condition=Available deployment/web --timeout=300s')

  const list = async (words: string): Promise<KubeObject[]> => JSON.parse(await host.run(`get ${words} -o json`)).items
  const listPods = () => list('pods -n tenantry -l tenantry.dev/component=control-plane')
  const getTenantPod = async () => (await list('pods -A -l tenantry.dev/managed-by'))[0]!
  const tenantIds = getContainerIds(await getTenantPod())
  const podName = await tenant.run('get pods -o jsonpath={.items[0].metadata.name}')
  const exec = (words: string) => tenant.run(`exec ${podName} -c client -- ${words}`)
  let checks = 0
  /** Returns the pod of the control plane, once both programs work and the tenant's pod is unchanged. */
  const checkCluster = async (isExpected = (_pod: KubeObject) => true): Promise<KubeObject> => {
    const pod = await eventually(
      'the only pod of the control plane is ready',
      async () => {
        const [first, ...others] = await listPods()
        const ready = first!['status'].conditions.find(({ type }) => type === 'Ready')
        return others.length === 0 && ready.status === 'True' && isExpected(first!) && first
      },
      TIMEOUT_MS,
    )
    const namespace = `check-${checks++}`
    await eventually(
      "kube-controller-manager creates a service account, and the tenant's pod reaches kube-apiserver",
      async () => {
        await tenant.run('apply -f -', toList({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }))
        await tenant.run(`get serviceaccount default -n ${namespace}`)
        const curl = `curl --silent --fail --max-time 30 --cacert ${ACCOUNT}/ca.crt`
        const token = await exec(`cat ${ACCOUNT}/token`)
        const version = await exec(`${curl} --oauth2-bearer ${token} https://kubernetes.default.svc/version`)
        // The own API server reports the compiler `tenantry`.
        return JSON.parse(version).compiler === 'gc'
      },
      TIMEOUT_MS,
    )
    assert.deepEqual(getContainerIds(await getTenantPod()), tenantIds)
    return pod
  }
  let pod = await checkCluster()

  await t.test("a tenant's pod has logs, exec and DNS", async () => {
    assert.equal(await tenant.run(`logs ${podName} -c client`), 'started\n')
    await eventually(
      'the Service has a name and an endpoint',
      async () => (await exec('curl --silent --fail --max-time 10 web:8080/hostname')) === podName,
      TIMEOUT_MS,
    )
    assert.deepEqual(
      pod['status'].containerStatuses.map(({ name, restartCount }) => [name, restartCount]),
      [
        ['kube-apiserver', 0],
        ['kube-controller-manager', 0],
      ],
    )
  })

  await t.test("a tenant's pod has port-forward", async () => {
    let port: string | undefined
    await tenant.watch(
      `port-forward ${podName} :8080`,
      (output) => (port ??= /127\.0\.0\.1:(\d+)/.exec(output)?.[1]) !== undefined,
      async () => {
        await eventually('the port is open', () => port)
        assert.equal(await (await fetch(`http://127.0.0.1:${port}/hostname`)).text(), podName)
      },
    )
  })

  await t.test('a restarted manager adopts all running containers', async () => {
    await node.killContainers('tenantry', 'manager')
    assert.deepEqual(getContainerIds(await checkCluster()), getContainerIds(pod))
  })

  await t.test('each killed container comes back in the same pod', async () => {
    for (const name of ['kube-apiserver', 'kube-controller-manager', 'control-plane']) {
      const { uid } = pod.metadata
      const killed = getContainerIds(pod)[name]
      await node.killContainers('tenantry', name, pod.metadata.name)
      pod = await checkCluster((one) => getContainerIds(one)[name] !== killed)
      assert.equal(pod.metadata.uid, uid, name)
    }
  })

  await t.test('a deleted pod is replaced', async () => {
    await host.run(`-n tenantry delete pod ${pod.metadata.name} --wait=false`)
    pod = await checkCluster(({ metadata }) => metadata.uid !== pod.metadata.uid)
  })

  await t.test('a deleted cluster leaves no pod', async () => {
    await run('delete team')
    await eventually('no pod is left', async () => (await listPods()).length === 0, TIMEOUT_MS)
  })
})
