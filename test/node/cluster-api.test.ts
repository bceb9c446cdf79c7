/**
 * clusterctl installs the controllers and the manager as pods on a real node. A Cluster then runs an application that
 * is resolved through DNS. test/clients/cluster-api.test.ts covers the rest of a Cluster's lifecycle.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { readOwnVersion } from '../../src/operations/version.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { formatKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import {
  issueWebhookCertificate,
  Clusterctl,
  defineCertificates,
  skipWithoutClusterApi,
} from '../support/clusterctl.ts'
import { REPOSITORY } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { archive, layer } from '../support/node/archive.ts'
import { images } from '../support/node/images.ts'
import { startNode } from '../support/node/node.ts'
import { findTool, skipWithoutNode } from '../support/node/requirements.ts'
import { goProgram } from '../support/programs.ts'
import { Tenantry } from '../support/tenantry.ts'

const version = readOwnVersion()
/** The image in the Cluster API's Deployment. */
const CORE = 'gcr.io/k8s-staging-cluster-api/cluster-api-controller:main'
/** The next version of the same series. */
const NEXT = `v${version.replace(/\d+$/, (patch) => String(Number(patch) + 1))}`
const uidOfManager = 'get pods -n tenantry tenantry-0 --ignore-not-found -o jsonpath={.metadata.uid}'
/** Longer than kubectl's own timeout. */
const patient = { timeout: 310_000 }

/** The storage for the manager's claim, and the sandbox. */
const HOST = `
apiVersion: v1
kind: PersistentVolume
metadata: { name: state }
spec: { capacity: { storage: 10Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /var/lib/tenantry } }
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: { name: gvisor }
handler: runsc
`

const APPLICATION = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ${images.agnhost}
          args: [netexec, --http-port=8080]
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: shell }
spec: { containers: [{ name: shell, image: '${images.shell}', command: [sleep, infinity] }] }
`

const skip =
  skipWithoutNode() || skipWithout(findTool('runsc'), 'gVisor', 'install the package runsc') || skipWithoutClusterApi()

test('clusterctl installs Tenantry, and a Cluster runs an application in a sandbox', { skip }, async () => {
  const [kubectl, clusterctl, core] = [
    join(kubernetesDir(), 'kubectl'),
    goProgram('clusterctl')!,
    goProgram('cluster-api')!,
  ]
  using cli = new Tenantry()
  const tenantryImage = join(cli.home, 'tenantry.tar')
  const built = promisify(execFile)(process.execPath, [
    join(import.meta.dirname, '../../scripts/image.ts'),
    tenantryImage,
    '--name',
    `${REPOSITORY}:today`,
  ])
  using ctl = new Clusterctl({ clusterctl, kubectl }, cli, ['--image', `${REPOSITORY}:today`])
  const coreImage = join(cli.home, 'core.tar')
  const files = layer([
    { path: 'manager', mode: 0o755, content: readFileSync(core) },
    { path: 'tmp', mode: 0o1777 },
  ])
  writeFileSync(coreImage, Buffer.concat([...archive([{ names: [CORE], layers: [files], entrypoint: ['/manager'] }])]))
  await using node = await startNode()
  await built
  for (const image of [coreImage, tenantryImage]) await node.importImage(image)
  using host = new Kubectl(kubectl, node.kubeconfig)
  await node.run('mkdir', ['--mode=777', '/var/lib/tenantry'])
  await host.run('create -f -', { stdin: HOST })

  const client = new HttpsClient(parseKubeconfig(node.kubeconfig))
  try {
    await defineCertificates(client)
    const providers = '--core cluster-api --bootstrap - --control-plane tenantry --infrastructure tenantry'
    await ctl.run(`init --kubeconfig ${host.kubeconfig} ${providers}`)
    const { certificate, key } = await issueWebhookCertificate(client)
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'capi-webhook-service-cert' },
      stringData: { 'tls.crt': certificate, 'tls.key': key },
    }
    await client.create(resources.secrets, secret, { namespace: 'capi-system' })
  } finally {
    await client.close()
  }
  await host.run('rollout status -n capi-system deployment/capi-controller-manager --timeout=300s', patient)
  await host.run('rollout status -n tenantry statefulset/tenantry --timeout=300s', patient)

  const generate = `generate cluster red --kubeconfig ${host.kubeconfig} --infrastructure tenantry --flavor sandboxed`
  const cluster = await ctl.run(generate, { TENANTRY_RUNTIME_CLASS: 'gvisor' })
  await eventually('the Cluster API takes it', () => host.run('apply -f -', { stdin: cluster }))
  await host.run('wait --for=condition=Available cluster/red --timeout=300s', patient)

  const given = parseKubeconfig(await ctl.run(`get kubeconfig red --kubeconfig ${host.kubeconfig}`))
  const { hostname, port } = new URL(given.server)
  const listener = await node.open(await host.run('get service red -o jsonpath={.spec.clusterIP}'), Number(port || 443))
  using tenant = new Kubectl(
    kubectl,
    formatKubeconfig('red', { ...given, server: `https://127.0.0.1:${listener}`, tlsServerName: hostname }),
  )
  await tenant.run('create -f -', { stdin: APPLICATION })
  await tenant.run('rollout status deployment/web --timeout=300s', patient)
  await tenant.run('wait --for=condition=Ready pod/shell --timeout=300s', patient)
  const pods = (await tenant.run('get pods -l app=web -o jsonpath={.items[*].metadata.name}')).split(' ').toSorted()
  const names = new Set<string>()
  await eventually('both pods respond through the Service', async () => {
    names.add(await tenant.run('exec shell -- curl --silent --fail --max-time 5 http://web/hostname'))
    return names.size === 2
  })
  assert.deepEqual([...names].toSorted(), pods)
  assert.equal(await tenant.run('exec shell -- uname -r'), '4.4.0\n', 'the kernel is that of gVisor')

  // An upgrade deletes all that the version before has installed. Pods and state do not notice.
  const containers = () => tenant.run('get pods -o jsonpath={.items[*].status.containerStatuses[*].containerID}')
  const [before, manager] = [await containers(), await host.run(uidOfManager)]
  for (const provider of ['control-plane-tenantry', 'infrastructure-tenantry'])
    cpSync(join(ctl.dir, provider, `v${version}`), join(ctl.dir, provider, NEXT), { recursive: true })
  const next = `--control-plane tenantry:${NEXT} --infrastructure tenantry:${NEXT}`
  await ctl.run(`upgrade apply --kubeconfig ${host.kubeconfig} ${next}`)
  await eventually('the manager pod is replaced', async () => (await host.run(uidOfManager)) !== manager)
  await host.run('rollout status -n tenantry statefulset/tenantry --timeout=300s', patient)
  await eventually('the API server responds', async () => (await containers()) === before)

  await host.run('delete cluster red --timeout=300s', patient)
  await eventually('no object of the cluster remains', async () => {
    const left = 'get namespaces,pods,services,secrets,configmaps -A -l tenantry.dev/managed-by=tenantry -o name'
    return (await host.run(left)) + (await host.run('get virtualclusters,secrets -o name')) === ''
  })
})
