/**
 * On dual-stack and IPv6-only nodes, a tenant's containers reach their API server, cluster DNS and each other, and the
 * tenant's administrator connects from outside with each mode of `spec.expose`.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { promisify } from 'node:util'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { eventually } from '../support/eventually.ts'
import { gatewayResource, installGatewayApi } from '../support/gateway-api.ts'
import { images } from '../support/node/images.ts'
import { inUrl, type Family } from '../support/node/network.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'
import { Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'tenantry' }
const PORT = 30_443
/** Load balancer addresses as a cloud would assign them: other addresses on the node's network. */
const BALANCERS = { IPv4: '10.88.0.7', IPv6: 'fd88::7' } as const

const LABELS = { app: 'web' }
const WEB = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { selector: LABELS, ipFamilyPolicy: 'PreferDualStack', ports: [{ port: 80, targetPort: 8080 }] },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web', labels: LABELS },
      spec: { containers: [{ name: 'web', image: images.agnhost, args: ['netexec', '--http-port=8080'] }] },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'shell' },
      spec: { containers: [{ name: 'shell', image: images.shell, command: ['sleep', 'infinity'] }] },
    },
  ],
}

const isVersion = (text: string): boolean => text.includes('"gitVersion"')
const familyOf = (address: string): Family => (address.includes(':') ? 'IPv6' : 'IPv4')

suite('a virtual cluster from inside and outside', { skip: skipWithoutNode() }, () => {
  for (const families of [['IPv4', 'IPv6'], ['IPv6']] as const) test(families.join(' and '), (t) => story(t, families))
})

async function story(t: test.TestContext, families: readonly [Family, ...Family[]]): Promise<void> {
  using cli = new Tenantry()
  const image = join(cli.home, 'image.tar')
  const name = 'registry.example/tenantry'
  const words = [join(import.meta.dirname, '../../scripts/image.ts'), image, '--name', `${name}:today`]
  const built = promisify(execFile)(process.execPath, words)
  await using node = await startNode({ families })
  await built
  await node.importImage(image)
  const file = join(cli.home, 'host')
  writeFileSync(file, node.kubeconfig)
  await using ends = new AsyncDisposableStack()
  const host = ends.adopt(new HttpsClient(parseKubeconfig(node.kubeconfig)), (client) => client.close())
  for (const command of [
    `install --set image.repository=${name},image.tag=today,persistence.enabled=false`,
    'create team-a --timeout 600',
  ]) {
    const { code, stderr } = await cli.run(command, { KUBECONFIG: file })
    assert.equal(code, 0, stderr)
  }

  const current = () => host.get<VirtualCluster>(resources.virtualclusters, 'team-a', at)
  /** Changes `spec.expose` and waits until it is reached there. */
  const expose = async (way: object | null, endpoint: string): Promise<void> => {
    const ways = { loadBalancer: null, nodePort: null, ingress: null, gateway: null }
    const body = { spec: { expose: { ...ways, ...way, names: ['team-a.example'] } } }
    await host.patch(resources.virtualclusters, 'team-a', { type: 'merge', body }, at)
    if (way !== null && 'loadBalancer' in way) await balance()
    await eventually(
      `the status has the endpoint ${endpoint}`,
      async () => (await current()).status?.endpoint === endpoint,
    )
    await eventually('the Secret follows', async () => parseKubeconfig(await handedOut()).server === endpoint)
  }
  const handedOut = async (): Promise<string> => {
    const secret = await host.get(resources.secrets, 'team-a-kubeconfig', at)
    return Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()
  }
  /** The part of the cloud's controller. */
  const balance = async (): Promise<void> => {
    const service = await eventually('the Service has the type LoadBalancer', async () => {
      const now = await host.get(resources.services, 'team-a', at)
      return now['spec'].type === 'LoadBalancer' && now
    })
    const ingress = [{ ip: BALANCERS[families[0]], ipMode: 'VIP' }]
    const body = { status: { loadBalancer: { ingress } } }
    await host.patch(
      resources.services,
      service.metadata.name!,
      { type: 'merge', body },
      { ...at, subresource: 'status' },
    )
  }
  /** Runs kubectl on the node with the current kubeconfig. */
  const admin = async (line: string): Promise<string> => {
    const env = { KUBECONFIG: join(cli.home, 'team-a') }
    writeFileSync(env.KUBECONFIG, await handedOut())
    return node.run('kubectl', line.split(' '), { env })
  }
  const waitForResponse = (more = '') =>
    eventually('the API server responds', async () => (await admin(`${more}get --raw /readyz`)) === 'ok')

  await t.test('at a port of the node', async () => {
    await expose({ nodePort: { port: PORT } }, `https://${inUrl(node.address)}:${PORT}`)
    await waitForResponse()
    await waitForResponse('--tls-server-name=team-a.example ')
  })

  await t.test('its containers reach its API server, cluster DNS and each other', async () => {
    const env = { KUBECONFIG: join(cli.home, 'team-a') }
    await node.run('kubectl', ['create', '-f', '-'], { env, input: JSON.stringify(WEB) })
    await admin('wait --for=condition=Ready pod/web pod/shell --timeout=300s')
    const { spec } = JSON.parse(await admin('get service web -o json')) as KubeObject
    assert.deepEqual(spec['ipFamilies'], families)
    const inside = (line: string) => admin(`exec shell -- ${line}`)
    /** The node routes the address shortly after the change. */
    const waitForOutput = (line: string, is: (text: string) => boolean) =>
      eventually(line, async () => is(await inside(line).catch((error: Error) => error.message)))
    // The caller is authenticated but has no permissions.
    const rejected = /User "system:serviceaccount:default:default" cannot list/
    await waitForOutput('kubectl get pods', (text) => rejected.test(text))
    const servers = [...(await inside('cat /etc/resolv.conf')).matchAll(/^nameserver (\S+)$/gm)].map(([, ip]) => ip!)
    assert.deepEqual(servers.map(familyOf), families)
    const api = await host.get(resources.services, 'team-a', at)
    for (const [i, family] of families.entries()) {
      const [option, record] = family === 'IPv6' ? ['-6', 'AAAA'] : ['-4', 'A']
      const ip = spec['clusterIPs'][i] as string
      await waitForOutput(`dig @${servers[i]} +short +search web ${record}`, (text) => text.trim() === ip)
      await waitForOutput(`curl ${option} --silent --fail --max-time 20 http://web/hostname`, (text) => text === 'web')
      const url = `https://${inUrl(api['spec'].clusterIPs[i] as string)}/version`
      await waitForOutput(`curl --silent --fail --insecure --max-time 20 ${url}`, isVersion)
    }
    // As upstream's, its own Service has one address.
    await waitForOutput('curl --silent --fail --insecure --max-time 20 https://kubernetes.default/version', isVersion)
  })

  await t.test('behind a load balancer', async () => {
    await expose({ loadBalancer: {} }, `https://${inUrl(BALANCERS[families[0]])}:443`)
    await waitForResponse()
  })

  await t.test('through controllers that are configured for TLS passthrough', async () => {
    await installGatewayApi(host)
    /** Acts as the controller for a client that requests `name`, by connecting to a Service port. */
    const pass = async (service: string, port: string | number): Promise<void> => {
      const { spec } = await host.get(resources.services, service, at)
      const found = (spec.ports as { name: string; port: number }[]).find(
        (one) => one.name === port || one.port === port,
      )!
      await waitForResponse(
        `--server=https://${inUrl(spec.clusterIP as string)}:${found.port} --tls-server-name=team-a.outside `,
      )
    }
    await expose({ ingress: { host: 'team-a.outside', class: 'nginx' } }, 'https://team-a.outside:443')
    const ingress = await host.get(resources.ingresses, 'team-a', at)
    assert.equal(ingress.metadata.annotations!['nginx.ingress.kubernetes.io/ssl-passthrough'], 'true')
    const [rule] = ingress['spec'].rules
    assert.equal(rule.host, 'team-a.outside')
    const { service } = rule.http.paths[0].backend
    await pass(service.name, service.port.name)

    await expose({ gateway: { host: 'team-a.outside', name: 'edge', port: 8443 } }, 'https://team-a.outside:8443')
    const route = await host.get(gatewayResource('TLSRoute'), 'team-a', at)
    assert.deepEqual([route['spec'].hostnames, route['spec'].parentRefs], [['team-a.outside'], [{ name: 'edge' }]])
    const [{ name: backend, port }] = route['spec'].rules[0].backendRefs
    await pass(backend, port)
    await eventually(
      'the Ingress is deleted',
      async () => (await host.list(resources.ingresses, at)).items.length === 0,
    )
  })

  await t.test('inside of the host again', async () => {
    await expose(null, 'https://team-a.tenantry.svc:443')
    const { spec } = await host.get(resources.services, 'team-a', at)
    assert.equal(spec.type, 'ClusterIP')
    assert.deepEqual(spec.clusterIPs.map(familyOf), families)
  })
}
