/** `--crds`, `--controllers envtest`, and the programs of `tenantry envtest`. test/examples runs a Go suite on them. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, resources } from '../../src/library/index.ts'
import { requestOf } from '../../src/machinery/pki/new-request.ts'
import { eventually } from '../support/eventually.ts'
import { freePort } from '../support/processes.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const cli = new Tenantry()
after(() => cli[Symbol.dispose]())

const CONFIG = join(import.meta.dirname, '../../examples/envtest/config')
const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true }
const at = { namespace: 'default' }
const pod = { metadata: { name: 'a' }, spec: { containers: [{ name: 'a', image: 'a' }] } }

async function checkLikeEnvtest(client): Promise<void> {
  await client.create(widgets, { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } }, at)
  const { spec } = await client.create(resources.pods, pod, at)
  assert.deepEqual([spec.serviceAccountName, spec.volumes], [undefined, undefined])
  const service = { metadata: { name: 'a' }, spec: { clusterIP: '10.0.0.7', ports: [{ port: 80 }] } }
  await client.create(resources.services, service, at)
  for (const resource of [resources.nodes, resources.serviceaccounts])
    assert.deepEqual((await client.list(resource)).items, [])
}

test('cluster --controllers envtest --crds serves the CRDs and accepts pods once it is ready', async (t) => {
  const file = join(cli.home, 'kubeconfig')
  const { child } = await cli.start(`cluster --controllers envtest --crds ${CONFIG}/crd --write-kubeconfig ${file}`)
  const client = new HttpsClient(parseKubeconfig(readFileSync(file, 'utf8')))
  t.after(() => client.close().then(() => end(child, 'SIGTERM')))
  await checkLikeEnvtest(client)
})

test('cluster --crds names a folder that has no CRD', async () => {
  const { code, stderr } = await cli.run(`cluster --crds ${CONFIG}/crd --crds ${CONFIG}/webhook`)
  assert.equal(code, 2)
  assert.match(stderr, /--crds: .*webhook has no CustomResourceDefinition/)
})

test('createCluster with the controllers of envtest accepts pods and adds users', async () => {
  await using cluster = await createCluster({ controllers: 'envtest', crds: `${CONFIG}/crd` })
  await checkLikeEnvtest(cluster.client)
  const { client } = await cluster.addUser({ name: 'reader' })
  await assert.rejects(client.list(resources.pods), /User "reader" cannot list/)
})

for (const controllers of ['none', 'nodes'])
  test(`createCluster with the controllers '${controllers}' adds users, and signs no other request`, async () => {
    await using cluster = await createCluster({ controllers, nodes: 1 })
    const requests = {
      group: 'certificates.k8s.io',
      version: 'v1',
      resource: 'certificatesigningrequests',
      kind: 'CertificateSigningRequest',
      namespaced: false,
    }
    const request = btoa(requestOf({ commonName: 'other', organizations: [] }).request)
    const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] }
    const other = await cluster.client.create(requests, { metadata: { name: 'other' }, spec })
    const conditions = [{ type: 'Approved', status: 'True' }]
    await cluster.client.update(requests, { ...other, status: { conditions } }, { subresource: 'approval' })
    const { client } = await cluster.addUser({ name: 'reader' })
    await assert.rejects(client.list(resources.pods), /User "reader" cannot list/)
    assert.equal((await cluster.client.get(requests, 'other')).status.certificate, undefined)
  })

test("envtest's kube-apiserver uses the given certificates, and keeps its data across a restart", async (t) => {
  const assets = (await cli.run('envtest')).stdout.trim()
  const createCertificate = (name: string, subject: string) => {
    const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -out ${name}.crt`
    const more = ['-subj', subject, '-addext', 'subjectAltName=IP:127.0.0.1']
    assert.equal(spawnSync('openssl', [...words.split(' '), ...more], { cwd: cli.home }).status, 0)
    return ['crt', 'key'].map((ending) => readFileSync(join(cli.home, `${name}.${ending}`), 'utf8'))
  }
  const [ca] = createCertificate('apiserver', '/CN=server')
  const [etcdUrl, port] = [`http://127.0.0.1:${await freePort()}`, await freePort()]
  const connectAs = (name: string) => {
    const [clientCertificate, clientKey] = createCertificate(name, `/O=system:masters/CN=${name}`)
    const client = new HttpsClient({ server: `https://127.0.0.1:${port}`, ca, clientCertificate, clientKey })
    t.after(() => client.close())
    return client
  }
  const [admin, stranger] = [connectAs('admin'), connectAs('stranger')]
  const start = (program: string, flags: string) => {
    const child = spawn(join(assets, program), flags.split(' '), { cwd: cli.home, env: cli.env, stdio: 'ignore' })
    t.after(() => end(child, 'SIGTERM'))
    return child
  }
  start('etcd', `--listen-client-urls=${etcdUrl} --data-dir=etcd`)
  await eventually('etcd is healthy', async () => (await fetch(`${etcdUrl}/health`)).ok)
  const flags = `--cert-dir=. --client-ca-file=admin.crt --etcd-servers=${etcdUrl} --secure-port=${port} --authorization-mode=RBAC`

  const first = start('kube-apiserver', `${flags} --disable-admission-plugins=ServiceAccount`)
  await eventually('the API server responds', () => admin.list(resources.pods))
  await admin.create(resources.pods, pod, at)
  await assert.rejects(stranger.list(resources.pods), /Unauthorized/)
  assert.equal(await end(first, 'SIGTERM'), 0)

  start('kube-apiserver', flags)
  await eventually('the pod is still there', () => admin.get(resources.pods, 'a', at))
  await assert.rejects(admin.create(resources.pods, { ...pod, metadata: { name: 'b' } }, at), /service ?account/)
})

test('envtest prints why kube-apiserver did not start, although the suite discards its output', async () => {
  const suite = '"$TEST_ASSET_KUBE_APISERVER" --feature-gates=A=true 2>/dev/null; exit 7'
  const { status, stderr } = spawnSync(process.execPath, [cli.bin, 'envtest', '--', 'sh', '-c', suite], {
    env: cli.env,
  })
  assert.equal(status, 7)
  assert.match(String(stderr), /kube-apiserver: Tenantry does not support --feature-gates=A=true/)
})
