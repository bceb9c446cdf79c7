/**
 * Network isolation on a real node, enforced by a NetworkPolicy controller. All addresses belong to the node; two of
 * them represent the internet and a host on the local network.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminOf, startManager, tenantryOn } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'
import { Processes } from '../support/processes.ts'

const plugin = join(kubernetesDir(), 'kube-router')
const skip =
  skipWithoutNode() ||
  skipWithout(existsSync(plugin) ? plugin : undefined, 'kube-router') ||
  skipWithout(findTool('ipset') && findTool('iptables'), 'ipset', 'install the packages ipset and iptables')

const WORLD = '198.51.100.7'
const NEIGHBOUR = '10.99.0.7'
const PORT = 8123

const web = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: { containers: [{ name: 'web', image: images.agnhost, args: ['netexec', `--http-port=${PORT}`] }] },
})
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: PORT }] },
}
const policy = (name: string, spec: object): object => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name },
  spec,
})

test("a tenant's network isolation is enforced on a real node", { skip }, async (t) => {
  await using node = await startNode()
  for (const address of [WORLD, NEIGHBOUR]) await node.run('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
  const processes = new Processes(node)
  const start = (name: string, program: string, ...args: string[]) =>
    processes.start(name, program, args, join(node.logs, `${name}.log`))
  start('outside', join(kubernetesDir(), 'agnhost'), 'netexec', `--http-port=${PORT}`)
  start(
    'kube-router',
    plugin,
    '--run-firewall=true',
    '--run-router=false',
    '--run-service-proxy=false',
    `--hostname-override=${node.name}`,
    `--kubeconfig=${join(node.logs, 'admin.kubeconfig')}`,
    '--service-cluster-ip-range=10.96.0.0/16',
    '--health-port=0',
    '--metrics-port=0',
  )
  await startManager(node)
  await tenantryOn(node, 'create', 'isolated', '--set', 'isolation.networkPolicy.enabled=true')
  await tenantryOn(node, 'create', 'other')
  using ends = new DisposableStack()
  const [isolated, other, host] = [
    ends.use(await adminOf(node, 'isolated')),
    ends.use(await adminOf(node, 'other')),
    ends.use(new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig)),
  ]
  const run = async (caller: Kubectl, name: string): Promise<string> => {
    await caller.run('create -f -', { stdin: JSON.stringify(web(name)) })
    await caller.run(`wait --for=condition=Ready pod/${name} --timeout=300s`)
    return caller.run(`get pod ${name} -o jsonpath={.status.podIP}`)
  }
  await isolated.run('create -f -', { stdin: JSON.stringify(service) })
  const [mine, theirs, hosts] = [await run(isolated, 'web'), await run(other, 'web'), await run(host, 'web')]
  await run(isolated, 'shell')

  const reaches = async (caller: Kubectl, pod: string, where: string): Promise<boolean> => {
    const words = [
      'exec',
      pod,
      '--',
      'curl',
      '--silent',
      '--insecure',
      '--output',
      '/dev/null',
      '--max-time',
      '4',
      where,
    ]
    return (await caller.try(words)).code === 0
  }
  const at = (address: string, port = PORT) => `http://${address}:${port}/hostname`
  /** Checks which destinations the tenant's pod can and cannot reach. */
  const holds = async (): Promise<void> => {
    for (const where of ['http://web/hostname', at(mine), 'https://kubernetes.default/version', at(WORLD)])
      await eventually(`the isolated pod reaches ${where}`, () => reaches(isolated, 'shell', where))
    for (const where of [
      at(theirs),
      at(hosts),
      at(NEIGHBOUR),
      at(node.address),
      'https://10.96.0.1/version',
      `https://${node.address}:10250/`,
    ])
      assert.equal(await reaches(isolated, 'shell', where), false, where)
  }

  await t.test('its pods reach each other, their servers and the world, and nothing of the host', async () => {
    await eventually("a tenant without isolation reaches the host's pod", () => reaches(other, 'web', at(hosts)))
    await eventually('isolation applies', async () => !(await reaches(isolated, 'shell', at(hosts))))
    await holds()
  })

  await t.test('the host and the world reach them, other tenants do not', async () => {
    await eventually('the host', () => reaches(host, 'web', at(mine)))
    await eventually('the world', () => node.run('curl', ['--silent', '--fail', '--max-time', '5', at(mine)]))
    assert.equal(await reaches(other, 'web', at(mine)), false)
  })

  await t.test('policies of the tenant open nothing in it, and hold within', async () => {
    const everything = {
      podSelector: {},
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{}],
      egress: [{}, { to: [{ ipBlock: { cidr: '0.0.0.0/0' } }] }],
    }
    await isolated.run('create -f -', { stdin: JSON.stringify(policy('everything', everything)) })
    await eventually('the NetworkPolicy is on the host', async () =>
      (await host.run('get networkpolicies -A')).includes('everything'),
    )
    await holds()
    assert.equal(await reaches(other, 'web', at(mine)), false)
    await isolated.run('delete networkpolicy everything')
    const closed = { podSelector: { matchLabels: { app: 'web' } }, policyTypes: ['Ingress'] }
    await isolated.run('create -f -', { stdin: JSON.stringify(policy('closed', closed)) })
    await eventually('ingress is blocked', async () => !(await reaches(isolated, 'shell', at(mine))))
  })
})
