/**
 * Service routing inside pods on a real node that drops all traffic to Service addresses. The node agent runs from the
 * image, and pods wait until their rules are applied.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readOwnVersion } from '../../src/operations/version.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminOf, tenantryOn } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'

const SERVICES = '10.96.0.0/16'

const pod = (name: string, container: object, more: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name.replace(/-.*/, '') } },
  spec: { containers: [{ name: 'main', ...container }], ...more },
})
const web = (name: string): object =>
  pod(name, {
    image: images.agnhost,
    args: ['netexec', '--http-port=8080'],
    readinessProbe: { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 1 },
  })
const shell = (name: string): object => pod(name, { image: images.shell, command: ['sleep', 'infinity'] })
const service = (name: string, spec: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
})

test('pods reach Services that the node does not route', { skip: skipWithoutNode() }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-services-'))
  t.after(() => rmSync(dir, { recursive: true, force: true }))
  const image = join(dir, 'image.tar')
  execFileSync(process.execPath, [join(import.meta.dirname, '../../scripts/image.ts'), image], { stdio: 'pipe' })
  await using node = await startNode()
  await node.importImage(image)
  await tenantryOn(
    node,
    'install',
    '--image',
    `tenantry:${readOwnVersion()}`,
    '--set',
    'persistence.enabled=false',
    '--set',
    'nodeServices.enabled=true',
  )
  await tenantryOn(node, 'create', 'led', '--set', 'isolation.services=node')
  await tenantryOn(node, 'create', 'unled')
  using ends = new DisposableStack()
  const [led, unled, host] = [
    ends.use(await adminOf(node, 'led')),
    ends.use(await adminOf(node, 'unled')),
    ends.use(new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig)),
  ]
  const create = (caller: Kubectl, ...items: readonly object[]): Promise<string> =>
    caller.run('create -f -', { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
  const ready = (caller: Kubectl): Promise<string> => caller.run('wait --for=condition=Ready pod --all --timeout=300s')
  const get = async (caller: Kubectl, url: string, from = 'shell', seconds = 60): Promise<string> => {
    const command = ['curl', '--silent', '--insecure', '--max-time', String(seconds), url]
    const { code, stdout } = await caller.try(['exec', from, '--', ...command])
    return code === 0 ? stdout : `code ${code}`
  }
  /** Nothing routes to that address. */
  const lost = async (caller: Kubectl, url: string) => assert.equal(await get(caller, url, 'shell', 3), 'code 28')
  for (const caller of [led, unled]) await create(caller, service('web'), web('web-1'), shell('shell'))
  for (const caller of [led, unled]) await ready(caller)
  // The node's own processes and the host's pods keep working.
  const addresses = await host.run(
    'get pods --all-namespaces --selector tenantry.dev/cluster-uid -o jsonpath={.items[*].status.podIP}',
  )
  await node.run('nft', [
    `add table ip unled; add chain ip unled pods { type filter hook prerouting priority -300; }; add rule ip unled pods ip saddr { ${addresses.trim().split(/\s+/).join(', ')} } ip daddr ${SERVICES} drop`,
  ])

  await t.test('by address and by name, the API server as well', async () => {
    const address = await led.run('get service web -o jsonpath={.spec.clusterIP}')
    await eventually(
      'the cluster IP is routed to web-1',
      async () => (await get(led, `http://${address}/hostname`)) === 'web-1',
    )
    assert.equal(await get(led, 'http://web/hostname'), 'web-1')
    assert.match(await get(led, 'https://kubernetes.default/version'), /"major"/)
    const other = await unled.run('get service web -o jsonpath={.spec.clusterIP}')
    await lost(unled, `http://${other}/hostname`)
    // Other tenants' Services are not routed.
    await lost(led, `http://${other}/hostname`)
  })

  await t.test('what changes is in force at once', async () => {
    await create(
      led,
      web('web-2'),
      service('sticky', { sessionAffinity: 'ClientIP' }),
      service('empty', { selector: { app: 'none' } }),
    )
    await ready(led)
    const seen = new Set<string>()
    await eventually('both endpoints respond', async () => seen.add(await get(led, 'http://web/hostname')).size === 2)
    assert.deepEqual([...seen].toSorted(), ['web-1', 'web-2'])
    const stays = new Set<string>()
    await eventually('the Service is led to', async () => (await get(led, 'http://sticky/hostname')).startsWith('web-'))
    for (let i = 0; i < 8; i++) stays.add(await get(led, 'http://sticky/hostname'))
    assert.equal(stays.size, 1)
    await eventually('the Service has no endpoint', async () => (await get(led, 'http://empty/')) === 'code 7')
    await led.run('delete service empty')
    await led.run('delete pod web-1')
    await eventually('the other one answers alone', async () => {
      for (let i = 0; i < 8; i++) if ((await get(led, 'http://web/hostname')) !== 'web-2') return false
      return true
    })
  })

  await t.test('a hidden init container delays a pod until its rules are applied', async () => {
    const [set, selector] = ['daemonset/tenantry-node', 'tenantry.dev/component=node']
    const nowhere = JSON.stringify({ spec: { template: { spec: { nodeSelector: { nowhere: 'yes' } } } } })
    await host.run(['--namespace=tenantry', 'patch', set, '--patch', nowhere])
    await host.run(`--namespace=tenantry wait --for=delete pod --selector ${selector} --timeout=300s`)
    await create(led, shell('late'))
    const state = (): Promise<string> =>
      host.run(
        'get pods --all-namespaces --field-selector metadata.name=late -o jsonpath={.items[0].status.initContainerStatuses[0].state}',
      )
    await eventually('the init container holds the pod', async () => (await state()).includes('running'))
    const seen = JSON.parse(await led.run('get pod late -o json')) as { spec: object; status: object }
    assert.ok(!('initContainers' in seen.spec) && !('initContainerStatuses' in seen.status))
    const everywhere = JSON.stringify({ spec: { template: { spec: { nodeSelector: null } } } })
    await host.run(['--namespace=tenantry', 'patch', set, '--patch', everywhere])
    await ready(led)
    assert.equal(await get(led, 'http://web/hostname', 'late'), 'web-2')
  })
})
