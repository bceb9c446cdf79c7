/** A real node whose kubelet the API server cannot reach directly, so all traffic uses the node's tunnel. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { startNode } from '../support/node/node.ts'
import { ownNodes, type OwnPlane } from '../support/node/own-nodes.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'

const IMAGE = 'registry.example/tenantry:tested'

test('a node behind NAT is reached through its tunnel', { skip: skipWithoutNode(true) }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-tunnel-'))
  t.after(() => rmSync(dir, { recursive: true, force: true }))
  const image = join(dir, 'image.tar')
  const build = [join(import.meta.dirname, '../../scripts/image.ts'), image, '--name', IMAGE]
  execFileSync(process.execPath, build, { stdio: 'pipe' })
  let plane: OwnPlane | undefined
  await using node = await startNode({
    addOns: true,
    controlPlane: async (site) => (plane = await ownNodes(site, 'dedicated')),
  })
  // From the address that the API server knows; the node itself gets there by another one.
  await node.run('nft', [
    `add table ip nat-like; add chain ip nat-like in { type filter hook input priority 0; }; add rule ip nat-like in ip daddr ${node.address} tcp dport 10250 reject with tcp reset`,
  ])
  const program = join(kubernetesDir(), 'kubectl')
  using kubectl = new Kubectl(program, node.kubeconfig)
  await kubectl.run(['run', 'shell', `--image=${images.shell}`, '--', 'sh', '-c', 'echo here; exec sleep infinity'])
  await kubectl.run('wait --for=condition=Ready pod/shell --timeout=300s')
  assert.match((await kubectl.try('logs shell')).stderr, /connection refused/)

  await node.importImage(image)
  await plane!.tenantry('node-token', 'team-a', '--tunnel', IMAGE)
  await eventually("the pod's log is readable", async () => (await kubectl.try('logs shell')).stdout === 'here\n')

  const create = (...items: readonly object[]): Promise<string> =>
    kubectl.run('create -f -', { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })

  await t.test('a command with its input and its exit code; what the kubelet measures', async () => {
    const words = ['exec', 'shell', '-i', '--', 'sh', '-c', 'cat; exit 3']
    const { code, stdout } = await kubectl.try(words, { stdin: 'words' })
    assert.deepEqual({ code, stdout }, { code: 3, stdout: 'words' })
    // The kubelet samples its pods periodically.
    await eventually('the kubelet reports metrics', async () => {
      const metrics = await kubectl.run(`get --raw /api/v1/nodes/${node.name}/proxy/metrics/resource`)
      return /pod_memory_working_set_bytes\{[^}]*pod="shell"/.test(metrics)
    })
  })

  await t.test('webhooks and Services in its pods', async () => {
    const now = Date.now()
    const ca = createCa({ commonName: 'hooks', now })
    const leaf = { commonName: 'hook', usage: 'server', dns: ['hook.default.svc'], now } as const
    const { certificate, key } = issueCertificate(ca, leaf)
    const files = { 'tls.crt': certificate, 'tls.key': key }
    const metadata = { name: 'hook', labels: { app: 'hook' } }
    const args = ['webhook', '--port=8443', '--tls-cert-file=/tls/tls.crt', '--tls-private-key-file=/tls/tls.key']
    const volumes = [{ name: 'tls', secret: { secretName: 'hook' } }]
    const volumeMounts = [{ name: 'tls', mountPath: '/tls' }]
    const readinessProbe = { httpGet: { path: '/readyz', port: 8443, scheme: 'HTTPS' }, periodSeconds: 1 }
    const containers = [{ name: 'hook', image: images.agnhost, args, volumeMounts, readinessProbe }]
    await create(
      { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/tls', stringData: files },
      { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, volumes } },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata,
        spec: { selector: metadata.labels, ports: [{ port: 443, targetPort: 8443 }] },
      },
    )
    await kubectl.run('wait --for=condition=Ready pod/hook --timeout=300s')
    const ready = () => kubectl.try('get --raw /api/v1/namespaces/default/services/https:hook:443/proxy/readyz')
    await eventually('the Service answers', async () => (await ready()).stdout === 'ok')
    const service = { namespace: 'default', name: 'hook', path: '/always-deny' }
    await create({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata,
      webhooks: [
        {
          name: 'hook.default.svc',
          clientConfig: { service, caBundle: Buffer.from(ca.certificate).toString('base64') },
          rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['limitranges'], operations: ['CREATE'] }],
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    })
    const range = { apiVersion: 'v1', kind: 'LimitRange', metadata: { name: 'range' }, spec: { limits: [] } }
    await assert.rejects(create(range), /denied the request: this webhook denies all requests/)
  })

  await t.test('a port of a pod', async () => {
    const words = ['--kubeconfig', kubectl.kubeconfig, 'port-forward', 'hook', ':8443']
    const forward = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] })
    try {
      const { value } = await createInterface({ input: forward.stdout })[Symbol.asyncIterator]().next()
      const [, port] = /127\.0\.0\.1:(\d+)/.exec(String(value)) ?? []
      const url = `https://127.0.0.1:${port}/readyz`
      assert.equal(
        execFileSync('curl', ['--silent', '--insecure', '--max-time', '300', url], { encoding: 'utf8' }),
        'ok',
      )
    } finally {
      forward.kill('SIGKILL')
    }
  })

  await t.test('it comes back when the program on the node has ended', async () => {
    await node.killContainers('kube-system', 'tunnel')
    const again = '--for=jsonpath={.status.containerStatuses[0].restartCount}=1'
    await kubectl.run([
      'wait',
      again,
      '--namespace=kube-system',
      'pod',
      '--selector=app.kubernetes.io/name=tenantry-node-tunnel',
      '--timeout=300s',
    ])
    await eventually("the pod's log is readable", async () => (await kubectl.try('logs shell')).stdout === 'here\n')
  })
})
