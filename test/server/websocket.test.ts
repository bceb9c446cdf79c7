/** Watches over WebSocket, as browsers open them: from a real kube-apiserver and from the embedded server. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { load } from 'js-yaml'
import { Agent, WebSocket } from 'undici'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster } from '../../src/index.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'

const programs = findControlPlane()

describe('embedded cluster', () => suite(() => createCluster({ nodes: 0 })))
describe('kube-apiserver', { skip: skipWithout(programs, 'a control plane') }, () =>
  suite(() => startControlPlane({ programs: programs!, controllers: false })),
)

function suite(start: () => Promise<AsyncDisposable & { readonly kubeconfig: string }>): void {
  let server: AsyncDisposable & { readonly kubeconfig: string }
  let client: Client
  before(async () => {
    server = await start()
    client = new HttpsClient(parseKubeconfig(server.kubeconfig))
    await client.create(resources.namespaces, { kind: 'Namespace', apiVersion: 'v1', metadata: { name: 'web' } })
  })
  after(async () => {
    await client?.close()
    await server?.[Symbol.asyncDispose]()
  })

  it('events arrive as messages, and the timeout closes the WebSocket', async () => {
    const map = (name: string) => ({ kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'web' } })
    await client.create(resources.configmaps, map('one'))
    const large = { ...map('large'), data: { text: 'x'.repeat(100_000) } }
    const watched = open('/api/v1/namespaces/web/configmaps?watch=true&labelSelector=!hidden')
    await watched.opened
    await client.create(resources.configmaps, large)
    const own = () =>
      watched.messages
        .map((text) => JSON.parse(text) as { type: string; object: { metadata: { name: string } } })
        .filter(({ object }) => object.metadata.name !== 'kube-root-ca.crt')
    await eventually('both watches receive the event', () => own().length === 2)
    assert.deepEqual(
      own().map(({ type, object }) => [type, object.metadata.name]),
      [
        ['ADDED', 'one'],
        ['ADDED', 'large'],
      ],
    )
    assert.ok(watched.messages.every((text) => text.endsWith('}\n')))
    watched.socket.close()
    await open('/api/v1/namespaces/web/configmaps?watch=true&timeoutSeconds=1').closed
  })

  it('the server ends a watch when its client closes the WebSocket', async () => {
    const countWatches = async () => {
      const series = /^apiserver_longrunning_requests\{.*resource="podtemplates",scope="namespace".*\} (\d+)$/m
      return Number(series.exec(await client.raw('GET', '/metrics'))?.[1] ?? 0)
    }
    const watched = open('/api/v1/namespaces/web/podtemplates?watch=true&resourceVersion=0')
    await watched.opened
    await eventually('the server counts the watch', async () => (await countWatches()) === 1)
    watched.socket.close()
    await eventually('the server has ended the watch', async () => (await countWatches()) === 0)
  })

  it('a token in the subprotocols authenticates the caller, and the other subprotocol is negotiated', async () => {
    const metadata = { name: 'browser', namespace: 'web' }
    await client.create(resources.serviceaccounts, { kind: 'ServiceAccount', apiVersion: 'v1', metadata })
    await client.create(resources.clusterrolebindings, {
      kind: 'ClusterRoleBinding',
      apiVersion: 'rbac.authorization.k8s.io/v1',
      metadata: { name: 'browser' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', ...metadata }],
    })
    const path = '/api/v1/namespaces/web/serviceaccounts/browser/token'
    const tokenRequest = { kind: 'TokenRequest', apiVersion: 'authentication.k8s.io/v1', spec: {} }
    const { status } = JSON.parse(await client.raw('POST', path, JSON.stringify(tokenRequest))) as {
      status: { token: string }
    }
    const watch = '/api/v1/namespaces/web/configmaps?watch=true'
    const protocol = (token: string) =>
      `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`
    // A real server's authorizer observes the binding asynchronously.
    const opened = await eventually('the user may watch', async () => {
      const started = open(watch, [protocol(status.token), 'base64.binary.k8s.io'])
      await started.opened
      return started
    })
    assert.equal(opened.socket.protocol, 'base64.binary.k8s.io')
    await eventually('an event arrives', () => opened.messages.length > 0)
    opened.socket.close()
    for (const rejected of [
      [protocol('wrong'), 'base64.binary.k8s.io'],
      [protocol(status.token)],
      [protocol(status.token), 'a', 'b'],
    ]) {
      await assert.rejects(open(watch, rejected).opened)
    }
  })

  /** With `protocols`, the request has no other credentials. */
  function open(path: string, protocols?: string[]) {
    const config = load(server.kubeconfig) as {
      clusters: { cluster: Record<string, string> }[]
      users: { user: Record<string, string> }[]
    }
    const pem = (data: string | undefined) => Buffer.from(data ?? '', 'base64').toString()
    const { cluster } = config.clusters[0]!
    const { user } = config.users[0]!
    const connect = {
      ca: pem(cluster['certificate-authority-data']),
      ...(protocols === undefined && {
        cert: pem(user['client-certificate-data']),
        key: pem(user['client-key-data']),
      }),
    }
    const headers = { origin: 'https://dashboard.example.com' }
    const url = `${cluster['server']!.replace('https', 'wss')}${path}`
    const socket = new WebSocket(url, {
      dispatcher: new Agent({ connect, allowH2: false }),
      headers,
      ...(protocols && { protocols }),
    })
    const messages: string[] = []
    socket.addEventListener('message', ({ data }) => void messages.push(String(data)))
    const opened = new Promise<void>((resolve, reject) => {
      socket.addEventListener('open', () => resolve())
      socket.addEventListener('error', (event) => reject(new Error(String((event as { message?: string }).message))))
    })
    const closed = new Promise<void>((resolve) => socket.addEventListener('close', () => resolve()))
    return { socket, messages, opened, closed }
  }
}
