/** Tenant pods in gVisor sandboxes, on the same node as other pods, behave like ordinary containers for the tenant. */
import assert from 'node:assert/strict'
import { release } from 'node:os'
import { test } from 'node:test'
import { eventually } from '../support/eventually.ts'
import type { Kubectl } from '../support/kubectl.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminOf, startManager, tenantryOn } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'

const skip = skipWithoutNode() || skipWithout(findTool('runsc'), 'gVisor', 'install the package runsc')
const PORT = 8123

const gvisor = { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name: 'gvisor' }, handler: 'runsc' }

/** A web server and a Service that become ready once a file is created in the container. */
function application(name: string, runtimeClassName?: string): object[] {
  const labels = { app: name }
  const container = {
    name: 'web',
    image: images.agnhost,
    args: ['netexec', `--http-port=${PORT}`],
    startupProbe: { httpGet: { path: '/healthz', port: PORT }, periodSeconds: 1, failureThreshold: 120 },
    readinessProbe: { exec: { command: ['cat', '/tmp/open'] }, periodSeconds: 1 },
  }
  const template = { metadata: { labels }, spec: { runtimeClassName, containers: [container] } }
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { selector: { matchLabels: labels }, template },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { selector: labels, ports: [{ port: 80, targetPort: PORT }] },
    },
  ]
}

const create = (tenant: Kubectl, ...items: readonly object[]) =>
  tenant.run('create -f -', { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })

test('the same application with the kernel of the node and in sandboxes', { skip }, async (t) => {
  await using node = await startNode()
  await node.run('kubectl', ['create', '-f', '-'], { input: JSON.stringify(gvisor) })
  await startManager(node, ['--sandbox-class', 'gvisor'])
  using ends = new DisposableStack()
  const createTenant = async (name: string, isolation: string) => {
    await tenantryOn(node, 'create', name, '--set', isolation)
    return ends.use(await adminOf(node, name))
  }
  const choosy = await createTenant('choosy', 'isolation.runtimeClasses={gvisor}')
  const boxed = await createTenant('boxed', 'isolation.profile=sandboxed')
  // A class of the tenant's own means the one that it is offered, by the handler.
  await create(choosy, { ...gvisor, metadata: { name: 'mine' } })

  const applications = [
    { tenant: choosy, name: 'plain', kernel: release() },
    { tenant: choosy, name: 'chosen', runtimeClassName: 'mine', kernel: '4.4.0' },
    { tenant: boxed, name: 'plain', kernel: '4.4.0' },
  ]
  /** Returns the output of a command in an application's container. */
  const inside = ({ tenant, name }: (typeof applications)[number], script: string) =>
    tenant.try(['exec', `deployment/${name}`, '--', 'sh', '-c', script])

  await t.test('probes report readiness, and exec works', async () => {
    for (const { tenant, name, runtimeClassName } of applications)
      await create(tenant, ...application(name, runtimeClassName))
    for (const one of applications) {
      const wait = (what: string) => one.tenant.run(`wait pod --selector app=${one.name} --timeout=300s ${what}`)
      await wait('--for=create')
      await wait('--for=jsonpath={.status.containerStatuses[0].started}=true')
      await wait('--for=condition=Ready=false')
      assert.equal((await inside(one, 'touch /tmp/open')).code, 0)
      await wait('--for=condition=Ready')
    }
  })

  await t.test('the profile or the pod chooses the kernel', async () => {
    for (const one of applications) assert.equal((await inside(one, 'uname -r')).stdout.trim(), one.kernel, one.name)
  })

  await t.test('sandboxes have a network stack of their own', async () => {
    // The kernel of the node knows the socket of a web server that runs on it, and none of those in sandboxes.
    const listening = `0*:${PORT.toString(16).toUpperCase()} 0*:0000 0A`
    const script = `for one in /run/netns/*; do nsenter --net=$one grep -lE ' ${listening}' /proc/net/tcp6 || true; done`
    assert.equal((await node.run('sh', ['-c', script])).trim().split('\n').length, 1)
  })

  await t.test('Services, names and the API server are reached, by each from each', async () => {
    for (const one of applications) {
      for (const { name } of applications.filter(({ tenant }) => tenant === one.tenant)) {
        const command = `curl --silent --fail --max-time 20 http://${name}.default.svc.cluster.local/hostname`
        await eventually(`${name} answers ${one.name}`, async () =>
          (await inside(one, command)).stdout.startsWith(`${name}-`),
        )
      }
      const token = '/var/run/secrets/kubernetes.io/serviceaccount'
      const request = `curl --silent --fail --cacert ${token}/ca.crt --header "authorization: Bearer $(cat ${token}/token)" https://kubernetes.default/version`
      assert.match((await inside(one, request)).stdout, /"gitVersion"/)
    }
  })

  await t.test('logs, and codes of what ends', async () => {
    for (const one of applications) {
      const log = () => one.tenant.run(`logs deployment/${one.name}`)
      await eventually("the request is in the pod's log", async () => (await log()).includes('GET /hostname'))
      assert.equal((await inside(one, 'exit 3')).code, 3)
    }
    for (const [index, { tenant, runtimeClassName }] of applications.entries()) {
      const containers = [{ name: 'c', image: images.shell, command: ['sh', '-c', 'echo bye; exit 5'] }]
      const spec = { runtimeClassName, restartPolicy: 'Never', containers }
      await create(tenant, { apiVersion: 'v1', kind: 'Pod', metadata: { name: `ends-${index}` }, spec })
      const code = '{.status.containerStatuses[0].state.terminated.exitCode}'
      await tenant.run(`wait pod/ends-${index} --for=jsonpath=${code}=5 --timeout=300s`)
      await eventually('the pod has written its log', async () => (await tenant.run(`logs ends-${index}`)) === 'bye\n')
    }
  })
})
