/**
 * Own service ranges, host Services and published Services in an installation on a real node, with the DNS pods, the node agent
 * and a NetworkPolicy controller. All addresses belong to the node; one of them represents a machine on the local network.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readOwnVersion } from '../../src/operations/version.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminOf, tenantryOn } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'
import { Processes } from '../support/processes.ts'

const plugin = join(kubernetesDir(), 'kube-router')
const skip =
  skipWithoutNode() ||
  skipWithout(existsSync(plugin) ? plugin : undefined, 'kube-router') ||
  skipWithout(findTool('ipset') && findTool('iptables'), 'ipset', 'install the packages ipset and iptables')

const HOST_SERVICES = '10.96.0.0/16'
const ADDRESS = '10.200.0.50'
const NEIGHBOUR = '10.99.0.7'
const [PORT, OTHER_PORT] = [8123, 8124]

const server = (port: number) => ({
  name: `port-${port}`,
  image: images.agnhost,
  args: ['netexec', `--http-port=${port}`, '--udp-port=-1'],
})
const pod = (name: string, app: string, spec: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app } },
  spec: { terminationGracePeriodSeconds: 1, containers: [server(PORT)], ...spec },
})
const service = (name: string, spec: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ port: 80, targetPort: PORT }], ...spec },
})
const slice = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'legacy', labels: { 'kubernetes.io/service-name': 'legacy' } },
  addressType: 'IPv4',
  endpoints: [{ addresses: [NEIGHBOUR] }],
  ports: [{ name: '', port: PORT }],
}
const teamClass = {
  apiVersion: 'tenantry.dev/v1alpha1',
  kind: 'VirtualClusterClass',
  metadata: { name: 'team' },
  spec: {
    defaults: { isolation: { networkPolicy: { enabled: true } } },
    rules: {
      hostServices: ['db', 'peers', 'legacy', 'alias'].map((name) => ({ from: `default/${name}`, to: `data/${name}` })),
      publishedServices: [{ from: 'default/web', to: 'default/{name}-web' }],
    },
  },
}

test('Services are shared and separated on a real node', { skip }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-shared-'))
  t.after(() => rmSync(dir, { recursive: true, force: true }))
  const image = join(dir, 'image.tar')
  execFileSync(process.execPath, [join(import.meta.dirname, '../../scripts/image.ts'), image], { stdio: 'pipe' })
  await using node = await startNode()
  await node.importImage(image)
  await node.run('ip', ['address', 'add', `${NEIGHBOUR}/32`, 'dev', 'lo'])
  const processes = new Processes(node)
  const start = (name: string, program: string, ...args: string[]) =>
    processes.start(name, program, args, join(node.logs, `${name}.log`))
  start('neighbour', join(kubernetesDir(), 'agnhost'), 'netexec', `--http-port=${PORT}`)
  start(
    'kube-router',
    plugin,
    '--run-firewall=true',
    '--run-router=false',
    '--run-service-proxy=false',
    `--hostname-override=${node.name}`,
    `--kubeconfig=${join(node.logs, 'admin.kubeconfig')}`,
    `--service-cluster-ip-range=${HOST_SERVICES}`,
    '--health-port=0',
    '--metrics-port=0',
  )
  await tenantryOn(
    node,
    'install',
    '--image',
    `tenantry:${readOwnVersion()}`,
    '--set',
    'persistence.enabled=false',
    '--set',
    'nodeServices.enabled=true',
    '--timeout',
    '600',
  )

  using ends = new DisposableStack()
  const host = ends.use(new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig))
  const create = (who: Kubectl, ...items: readonly object[]): Promise<string> =>
    who.run('create -f -', { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
  const waitForPods = (who: Kubectl): Promise<string> => who.run('wait --for=condition=Ready pod --all --timeout=600s')
  const getAddress = (who: Kubectl, name: string): Promise<string> =>
    who.run(`get pod ${name} -o jsonpath={.status.podIP}`)
  await create(
    host,
    teamClass,
    pod('db-1', 'db', { containers: [server(PORT), server(OTHER_PORT)], hostname: 'db-1', subdomain: 'peers' }),
    pod('vault', 'vault'),
    service('db'),
    service('vault'),
    service('peers', { clusterIP: 'None', selector: { app: 'db' } }),
    service('legacy', { selector: undefined }),
    slice,
    service('alias', { type: 'ExternalName', externalName: 'db.default.svc.cluster.local', selector: undefined }),
  )
  const ownRange = ['--set', 'isolation.services=node', '--set', 'serviceCIDR=10.200.0.0/16']
  await tenantryOn(node, 'create', 'red', '--class', 'team', ...ownRange)
  await tenantryOn(
    node,
    'create',
    'blue',
    '--set',
    'isolation.networkPolicy.enabled=true',
    '--placement',
    'single',
    ...ownRange,
  )
  await tenantryOn(node, 'create', 'plain', '--class', 'team')
  const [red, blue, plain] = [
    ends.use(await adminOf(node, 'red')),
    ends.use(await adminOf(node, 'blue')),
    ends.use(await adminOf(node, 'plain')),
  ]
  for (const [name, who] of Object.entries({ red, blue, plain }))
    await create(
      who,
      service('web', who === plain ? {} : { clusterIP: ADDRESS }),
      pod(name, 'web'),
      pod('client', 'client'),
    )
  for (const who of [host, red, blue, plain]) await waitForPods(who)
  // The pods of these two reach a cluster IP only through the node agent.
  const routed = [await getAddress(red, 'client'), await getAddress(blue, 'client')]
  await node.run('nft', [
    `add table ip unrouted; add chain ip unrouted pods { type filter hook prerouting priority -300; }; add rule ip unrouted pods ip saddr { ${routed.join(', ')} } ip daddr ${HOST_SERVICES} drop`,
  ])

  /** Returns the host name of the server that responds, or undefined. */
  const get = async (who: Kubectl, target: string, from = 'client'): Promise<string | undefined> => {
    const { code, stdout, stderr } = await who.try([
      'exec',
      from,
      '--',
      'curl',
      '--silent',
      '--max-time',
      '5',
      `http://${target}/hostname`,
    ])
    // The exit codes of curl for an unknown name, a rejected connection and a timeout.
    assert.ok([0, 6, 7, 28].includes(code), stderr)
    return code === 0 ? stdout : undefined
  }
  const expect = (who: Kubectl, target: string, wanted: string | undefined, from?: string) =>
    eventually(`${target} gives ${wanted}`, async () => (await get(who, target, from)) === wanted)

  await t.test('two tenants use the same cluster IP, and each reaches its own pod', async () => {
    for (const [name, who] of Object.entries({ red, blue })) {
      assert.equal(await who.run('get service web -o jsonpath={.spec.clusterIP}'), ADDRESS)
      await expect(who, ADDRESS, name)
      await expect(who, 'web', name)
      assert.equal(await who.run('exec client -- sh -c'.split(' ').concat('echo $WEB_SERVICE_HOST')), `${ADDRESS}\n`)
      assert.match(
        await who.run('exec client -- curl --silent --insecure https://kubernetes.default/version'),
        /"major"/,
      )
      assert.equal(await who.run('get --raw /api/v1/namespaces/default/services/web:80/proxy/hostname'), name)
    }
    assert.equal(await get(plain, ADDRESS), undefined)
  })

  await t.test(
    'isolated tenants reach the host Services by name, with kube-proxy and with the node agent',
    async () => {
      for (const who of [red, plain]) {
        for (const target of ['db.data', 'alias.data', `db-1.peers.data:${PORT}`]) await expect(who, target, 'db-1')
        await eventually('the Service without a selector responds', () => get(who, 'legacy.data'))
      }
    },
  )

  await t.test('other ports, other pods and other tenants stay closed', async () => {
    const [db, vault] = [await getAddress(host, 'db-1'), await getAddress(host, 'vault')]
    await expect(host, `${db}:${OTHER_PORT}`, 'db-1', 'vault')
    for (const who of [red, plain])
      for (const target of [`${db}:${OTHER_PORT}`, `${vault}:${PORT}`, `${node.address}:${PORT}`])
        await expect(who, target, undefined)
    for (const target of ['db.data', `${db}:${PORT}`, `${NEIGHBOUR}:${PORT}`]) await expect(blue, target, undefined)
  })

  await t.test('the host reaches published Services, and other tenants do not', async () => {
    for (const name of ['red', 'plain']) {
      await host.run(`--namespace tenantry wait --for=condition=ServicesShared virtualcluster/${name} --timeout=120s`)
      const address = await host.run(`get service ${name}-web -o jsonpath={.spec.clusterIP}`)
      await expect(host, address, name, 'vault')
      if (name === 'red') assert.equal(await get(plain, address), undefined)
    }
  })

  await t.test('traffic follows a replaced pod of the host, and ends with the rule', async () => {
    await create(host, pod('db-2', 'db'))
    await host.run('delete pod db-1')
    await waitForPods(host)
    for (const who of [red, plain]) await expect(who, 'db.data', 'db-2')
    await host.run(['patch', 'virtualclusterclass', 'team', '--type=merge', '--patch', '{"spec": {"rules": null}}'])
    const db = await getAddress(host, 'db-2')
    for (const who of [red, plain])
      for (const target of [`${db}:${PORT}`, 'db.data']) await expect(who, target, undefined)
    await eventually('nothing is published', async () => !(await host.run('get services')).includes('-web'))
    await expect(red, ADDRESS, 'red')
  })
})
