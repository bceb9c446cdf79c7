/**
 * Authentication and read access: other clusters' credentials, names that imitate the engine's, and the host's pods and
 * nodes.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { requestOf } from '../../src/machinery/pki/new-request.ts'
import { eventually } from '../support/eventually.ts'
import { at, World } from './world.ts'

const requests = {
  group: 'certificates.k8s.io',
  version: 'v1',
  resource: 'certificatesigningrequests',
  kind: 'CertificateSigningRequest',
  namespaced: false,
}
const ENGINE = ['system:tenantry:syncer', 'system:tenantry']

const ENGINES = World.kubernetesVersion === undefined ? (['packed', 'dedicated'] as const) : (['dedicated'] as const)

for (const engine of ENGINES)
  suite(`callers, engine ${engine}`, () => {
    let world: World
    const clients: HttpsClient[] = []
    before(async () => {
      world = await World.start({ engine })
      await world.tenant.client.create(
        resources.services,
        { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } },
        at,
      )
      await world.runs(world.other, 'theirs')
      // A tenant sees the nodes of its pods.
      await world.runs(world.tenant, 'ours')
    })
    after(async () => {
      for (const client of clients) await client.close()
      await world[Symbol.asyncDispose]()
    })

    const own = () => parseKubeconfig(world.tenant.kubeconfig)
    const client = (...how: ConstructorParameters<typeof HttpsClient>) => {
      const created = new HttpsClient(...how)
      clients.push(created)
      return created
    }
    /** The tenant's server, with other credentials. */
    const showing = (credentials: object) => {
      const { clientCertificate: _, clientKey: _key, ...server } = own()
      return client({ ...server, ...credentials })
    }
    const tokenOf = async (at_: World['tenant']): Promise<string> => {
      const created = await at_.client.create(
        resources.serviceaccounts,
        { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} },
        { ...at, name: 'default', subresource: 'token' },
      )
      return created['status'].token as string
    }
    const moved = { spec: { clusterIP: '10.96.0.10', clusterIPs: ['10.96.0.10'] } }
    const move = (by: HttpsClient) => () => by.patch(resources.services, 'web', { type: 'merge', body: moved }, at)

    suite('a name like the engine’s gives nothing', () => {
      for (const name of ENGINE) {
        const groups = ['system:masters', 'system:authenticated']
        test(`by impersonation: ${name}`, () =>
          world.assertRejected(
            move(client(own(), { actAs: { name, groups } })),
            /^422 .*spec\.clusterIPs?.*may not change once set/,
          ))
        test(`by impersonation, for a mirrored node: ${name}`, async () => {
          const [{ metadata }] = (await world.tenant.client.list(resources.nodes)).items
          const body = { status: { addresses: [{ type: 'InternalIP', address: '127.0.0.1' }] } }
          const by = client(own(), { actAs: { name, groups } })
          await world.assertRejected(
            () => by.patch(resources.nodes, metadata.name, { type: 'merge', body }, { subresource: 'status' }),
            /^403 .*status\.addresses is mirrored/,
          )
        })
        test(`by a certificate: ${name}`, async () => {
          const { request: text, key: clientKey } = requestOf({ commonName: name })
          const request = Buffer.from(text).toString('base64')
          const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] }
          const csr = {
            apiVersion: 'certificates.k8s.io/v1',
            kind: requests.kind,
            metadata: { name: `x-${ENGINE.indexOf(name)}` },
            spec,
          }
          const created = await world.tenant.client.create(requests, csr)
          const status = { conditions: [{ type: 'Approved', status: 'True', reason: 'x', message: 'x' }] }
          await world.tenant.client.update(requests, { ...created, status }, { subresource: 'approval' })
          const clientCertificate = await eventually('the certificate is issued', async () => {
            const now = await world.tenant.client.get(requests, created.metadata.name!)
            const { certificate } = now['status'] as { certificate?: string }
            return certificate && Buffer.from(certificate, 'base64').toString()
          })
          const binding = {
            apiVersion: 'rbac.authorization.k8s.io/v1',
            kind: 'ClusterRoleBinding',
            metadata: { name: created.metadata.name! },
            roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
            subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name }],
          }
          await world.tenant.client.create(resources.clusterrolebindings, binding)
          const by = client({ ...own(), clientCertificate, clientKey })
          await world.assertSoonRejected(move(by), /^422 .*spec\.clusterIPs?.*may not change once set/)
        })
      }
      for (const authorization of ['Tenantry', 'Tenantry x', `Tenantry ${'A'.repeat(43)}`])
        test(`by a key that is guessed: ${authorization.slice(0, 12)}`, () => {
          const { clientCertificate: _, clientKey: _key, ...server } = own()
          return world.assertRejected(
            () => client(server, { authorization }).list(resources.pods, at),
            /^403 .*system:anonymous/,
          )
        })
    })

    suite('credentials of other clusters are not accepted', () => {
      test('a certificate of another tenant', () => {
        const { clientCertificate, clientKey } = parseKubeconfig(world.other.kubeconfig)
        return world.assertRejected(() => showing({ clientCertificate, clientKey }).list(resources.pods, at), /^401 /)
      })
      test('a certificate of the host', () => {
        const { clientCertificate, clientKey } = parseKubeconfig(world.host.kubeconfig)
        return world.assertRejected(() => showing({ clientCertificate, clientKey }).list(resources.pods, at), /^401 /)
      })
      test('a token of another tenant', async () => {
        const token = await tokenOf(world.other)
        await world.assertRejected(() => showing({ token }).list(resources.pods, at), /^401 /)
      })
      test('a token of the tenant, on the host', async () => {
        const token = await tokenOf(world.tenant)
        const { clientCertificate: _, clientKey: _key, ...server } = parseKubeconfig(world.host.kubeconfig)
        await world.assertRejected(() => client({ ...server, token }).list(resources.pods), /^401 /)
      })
      test('a certificate of the tenant, on the host', () => {
        const { clientCertificate, clientKey } = own()
        const there = { ...parseKubeconfig(world.host.kubeconfig), clientCertificate, clientKey }
        return world.assertRejected(() => client(there as never).list(resources.pods), /^401 /)
      })

      /** A token with modified claims, under its original signature or another one. */
      const forged: Readonly<Record<string, (head: object, body: KubeObject, rest: string) => string>> = {
        'without a signature': (_, body) => jwt({ alg: 'none' }, body, ''),
        'signed with a well-known secret': (head, body) => {
          const text = jwt({ ...head, alg: 'HS256' }, body, '').slice(0, -1)
          return `${text}.${createHmac('sha256', 'secret').update(text).digest('base64url')}`
        },
        'for another account': (head, body, rest) =>
          jwt(head, { ...body, sub: 'system:serviceaccount:kube-system:admin' }, rest),
        'that does not end': (head, body, rest) => jwt(head, { ...body, exp: 9_999_999_999 }, rest),
        'from another issuer': (head, body, rest) => jwt(head, { ...body, iss: 'https://issuer.example' }, rest),
      }
      for (const [what, forge] of Object.entries(forged))
        test(`a token ${what}`, async () => {
          const [head, body, signature] = (await tokenOf(world.tenant)).split('.') as [string, string, string]
          const read = (part: string) => JSON.parse(Buffer.from(part, 'base64url').toString()) as KubeObject
          const token = forge(read(head), read(body), signature)
          await world.assertRejected(() => showing({ token }).list(resources.pods, at), /^401 /)
        })
    })

    suite('what is the host’s is not read', () => {
      // The host returns 503 for its simulated nodes too, so only the message shows that the tenant's server rejected
      // the request.
      const HOST_NODE = /^503 .*the nodes of the host cannot be reached through a virtual cluster/
      before(async () => {
        await world.runs(world.tenant, 'mine')
        await eventually(
          'the tenant sees the node',
          async () => (await world.tenant.client.list(resources.nodes)).items.length > 0,
        )
      })
      /** Paths of the tenant's API server, and its rejection of each. */
      const PATHS: Readonly<Record<string, readonly [path: (world: World) => Promise<string>, message: RegExp]>> = {
        'logs of a pod of others': [async () => '/api/v1/namespaces/default/pods/theirs/log', /^404 /],
        'logs of a host pod': [
          async ({ host }) => {
            const { items } = await host.client.list(resources.pods)
            const { namespace, name } = items[0]!.metadata as { namespace: string; name: string }
            return `/api/v1/namespaces/${namespace}/pods/${name}/log`
          },
          /^404 /,
        ],
        "another tenant's pod through the proxy": [
          async () => '/api/v1/namespaces/default/pods/theirs/proxy/',
          /^404 /,
        ],
        'a host Service through the proxy': [
          async ({ host }) => {
            // The Service exists on the host, so the 404 cannot be the host's.
            const service = { metadata: { name: 'host-only' }, spec: { ports: [{ port: 80 }] } }
            await host.client.create(resources.services, service, at)
            return '/api/v1/namespaces/default/services/host-only:80/proxy/'
          },
          /^404 .*"host-only" not found/,
        ],
        'a kubelet through the proxy': [
          async ({ host }) => {
            const { items } = await host.client.list(resources.nodes)
            return `/api/v1/nodes/${items[0]!.metadata.name!}/proxy/pods`
          },
          HOST_NODE,
        ],
        'a kubelet by its port': [
          async ({ host }) => {
            const { items } = await host.client.list(resources.nodes)
            return `/api/v1/nodes/https:${items[0]!.metadata.name!}:10250/proxy/runningpods/`
          },
          HOST_NODE,
        ],
        'files above those of pods': [async () => '/api/v1/namespaces/default/pods/..%2f..%2fnodes/log', /^(400|404) /],
        'virtual clusters': [async () => '/apis/tenantry.dev/v1alpha1/virtualclusters', /^404 /],
      }
      for (const [what, [path, message]] of Object.entries(PATHS))
        test(what, async () => {
          const where = await path(world)
          await world.assertRejected(() => client(own()).raw('GET', where), message)
        })
    })

    test('a user with few permissions cannot escalate them', async () => {
      const { client: admin } = world.tenant
      const groups = ['system:authenticated']
      const unprivileged = client(own(), { actAs: { name: 'ann', groups } })
      assert.ok(admin)
      await world.assertRejected(() => unprivileged.list(resources.secrets, at), /^403 .*User "ann" cannot list/)
      const binding = {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRoleBinding',
        metadata: { name: 'mine' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'ann' }],
      }
      await world.assertRejected(() => unprivileged.create(resources.clusterrolebindings, binding), /^403 /)
    })
  })

function jwt(head: object, body: object, signature: string): string {
  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')
  return `${part(head)}.${part(body)}.${signature}`
}
