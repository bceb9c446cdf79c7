/** kubectl behind an nginx that terminates TLS and sends no SNI to the API server. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { createLimitedKubeconfig, resources, rotateCredentials } from '../../src/index.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { ownAddress } from '../server/aggregation/sample-apiserver.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findKubectl, skipWithout } from '../support/kubernetes.ts'
import { NGINX } from '../support/nginx.ts'
import { goProgram } from '../support/programs.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { assertForwards } from './connect/forward.ts'
import { startTenant } from './connect/tenant.ts'

const program = goProgram('streaming-kubelet')
const skip =
  skipWithout(program, 'test/clients/kubelet') ||
  skipWithout(findKubectl(), 'kubectl') ||
  skipWithout(existsSync(NGINX) ? NGINX : undefined, 'nginx', 'run "node scripts/nginx.ts"')

const formatConfig = (port: number, backend: string) => `daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off;
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
  server {
    listen 127.0.0.1:${port} ssl http2; ssl_certificate tls.pem; ssl_certificate_key tls.pem;
    location / {
      proxy_pass ${backend}; proxy_http_version 1.1; proxy_buffering off; proxy_read_timeout 1h;
      proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;
    }
  }
}`

test('spec.expose.proxy passes watch, exec and port-forward until a rotation', { skip }, async () => {
  await using world = await startTenant(program!, ownAddress())
  const { host, tenant } = world
  await world.run('web', { containers: [{ name: 'main', image: 'i' }], automountServiceAccountToken: false })
  using cli = new Tenantry()
  const free = createServer().listen(0, '127.0.0.1')
  await once(free, 'listening')
  const { port } = free.address()
  await once(free.close(), 'close')
  const ca = createCa({ commonName: 'proxy-ca', now: Date.now() })
  const leaf = issueCertificate(ca, { commonName: 'proxy', usage: 'server', ips: ['127.0.0.1'], now: Date.now() })
  const files = {
    'tls.pem': leaf.certificate + leaf.key,
    'nginx.conf': formatConfig(port, tenant.url),
    host: host.kubeconfig,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cli.home, name), text)
  const nginx = spawn(NGINX, ['-p', cli.home, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' })
  await using _ = { [Symbol.asyncDispose]: () => end(nginx, 'SIGKILL') }

  const { namespace } = tenant.object.metadata
  const body = { spec: { expose: { proxy: { host: '127.0.0.1', port, caBundle: ca.certificate } } } }
  await host.client.patch(resources.virtualclusters, 'team', { type: 'merge', body }, { namespace })
  const printed = await eventually('connect names the proxy', async () => {
    const { stdout } = await cli.run(`connect ${namespace}/team --print`, { KUBECONFIG: join(cli.home, 'host') })
    return stdout.includes(`127.0.0.1:${port}`) && stdout
  })
  using kubectl = new Kubectl(findKubectl()!, printed)
  const create = () => kubectl.run('create configmap watched')
  await kubectl.watch('get configmaps --watch', (output) => output.includes('watched'), create)
  for (const websockets of ['true', 'false']) {
    const env = { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: websockets, KUBECTL_PORT_FORWARD_WEBSOCKETS: websockets }
    assert.equal(await kubectl.run('exec -i web -- cat', { env, stdin: 'typed' }), 'typed')
    await assertForwards(kubectl, ['port-forward', 'web'], env)
  }

  // The cleanup of the pod has only the certificate that the rotation revokes.
  await kubectl.run('delete pod web --force --wait=false')
  const { kubeconfig } = await rotateCredentials(tenant)
  assert.match((await kubectl.try('get pods')).stderr, /must be logged in/)
  for (const text of [kubeconfig, await createLimitedKubeconfig(tenant, { clusterRole: 'view' })]) {
    assert.ok(text.includes(`127.0.0.1:${port}`))
    using renewed = new Kubectl(findKubectl()!, text)
    await eventually('the kubeconfig works', () => renewed.run('get pods'))
  }
})
