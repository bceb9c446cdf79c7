/**
 * A management cluster as clusterctl creates it: a real control plane with the Cluster API controllers and Tenantry as
 * a provider. It runs no containers, so the controllers run as local processes with their ServiceAccounts' permissions,
 * and this fixture does the work of cert-manager.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { asAccount } from './account.ts'
import { issueWebhookCertificate, defineCertificates, type Clusterctl } from './clusterctl.ts'
import { startControlPlane, type ControlPlane } from './control-plane.ts'
import { eventually } from './eventually.ts'
import { Kubectl } from './kubectl.ts'
import { freePort, Processes } from './processes.ts'
import { end, Tenantry } from './tenantry.ts'

export interface ManagementPrograms {
  /** Directory of a control plane. */
  readonly kubernetes: string
  readonly kubectl: string
  readonly clusterctl: string
  readonly core: string
}

export class Management implements AsyncDisposable {
  readonly client: HttpsClient
  readonly kubectl: Kubectl
  readonly plane: ControlPlane
  readonly #parts: AsyncDisposableStack

  private constructor(plane: ControlPlane, client: HttpsClient, kubectl: Kubectl, parts: AsyncDisposableStack) {
    this.plane = plane
    this.client = client
    this.kubectl = kubectl
    this.#parts = parts
  }

  /** The admin kubeconfig. */
  get kubeconfig(): string {
    return this.kubectl.kubeconfig
  }

  /** @param nodes the number of simulated nodes, for virtual clusters on this cluster */
  static async start(programs: ManagementPrograms, clusterctl: Clusterctl, nodes: number): Promise<Management> {
    await using parts = new AsyncDisposableStack()
    const plane = parts.use(await startControlPlane({ programs: programs.kubernetes }))
    const client = new HttpsClient(parseKubeconfig(plane.kubeconfig))
    parts.defer(() => client.close())
    const kubectl = parts.use(new Kubectl(programs.kubectl, plane.kubeconfig))
    const tenantry = parts.use(new Tenantry())
    const start = async (words: string) => {
      const { child } = await tenantry.start(words)
      parts.defer(async () => void (await end(child, 'SIGTERM')))
    }
    if (nodes > 0) await start(`nodes --nodes ${nodes} --kubeconfig ${kubectl.kubeconfig}`)
    await defineCertificates(client)
    await clusterctl.run(
      `init --kubeconfig ${kubectl.kubeconfig} --core cluster-api --bootstrap - --control-plane tenantry --infrastructure tenantry`,
    )
    const processes = parts.use(new Processes())
    const port = await freePort()
    const certificates = join(plane.dir, 'webhooks')
    const issued = await issueWebhookCertificate(client, port)
    mkdirSync(certificates)
    writeFileSync(join(certificates, 'tls.crt'), issued.certificate)
    writeFileSync(join(certificates, 'tls.key'), issued.key, { mode: 0o600 })
    const own = kubectl.file('core', await asAccount(client, plane.kubeconfig, 'capi-system', 'capi-manager'))
    processes.start(
      'cluster-api',
      programs.core,
      [
        `--kubeconfig=${own}`,
        `--webhook-port=${port}`,
        `--webhook-cert-dir=${certificates}`,
        `--health-addr=127.0.0.1:${await freePort()}`,
        `--diagnostics-address=127.0.0.1:${await freePort()}`,
        '--insecure-diagnostics',
        '--feature-gates=ClusterTopology=true',
      ],
      join(plane.dir, 'cluster-api.log'),
    )
    const account = kubectl.file('tenantry', await asAccount(client, plane.kubeconfig, 'tenantry', 'tenantry'))
    const versions = dirname(programs.kubernetes)
    await start(`manager --kubeconfig ${account} --store memory --kubernetes-dir ${versions} --memory-limit 4Gi`)
    await eventually('the Cluster API accepts objects', async () => {
      processes.check()
      await kubectl.run('create --dry-run=server -f -', { stdin: PROBE })
      return true
    })
    return new Management(plane, client, kubectl, parts.move())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#parts.disposeAsync()
  }
}

const PROBE = JSON.stringify({
  apiVersion: 'cluster.x-k8s.io/v1beta2',
  kind: 'Cluster',
  metadata: { name: 'probe', namespace: 'default' },
  spec: { controlPlaneRef: { apiGroup: 'tenantry.dev', kind: 'TenantryControlPlane', name: 'probe' } },
})
