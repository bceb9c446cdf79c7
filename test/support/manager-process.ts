/** A `tenantry manager` process on an embedded host, with only the permissions of an installation. */
import type { ChildProcess } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { withServer } from '../../src/cluster/pki/kubeconfig.ts'
import { buildQuery, formatMessage } from '../../src/dns/message-fixture.ts'
import { LEASE_PERMISSIONS, MANAGER_PERMISSIONS } from '../../src/install/permissions.ts'
import { asAccount } from './account.ts'
import { eventually } from './eventually.ts'
import { at, ManagedHost } from './managers.ts'
import { end, Tenantry } from './tenantry.ts'

const RBAC = 'rbac.authorization.k8s.io'

export class ManagerProcess implements AsyncDisposable {
  readonly host: ManagedHost
  readonly cli = new Tenantry()
  readonly #flags: string
  readonly #clients: Client[] = []
  #child: ChildProcess | undefined

  private constructor(host: ManagedHost, flags: string) {
    this.host = host
    this.#flags = flags
  }

  /** @param isScoped whether the manager is restricted to the namespace of the VirtualClusters */
  static async start(flags: string, isScoped = false): Promise<ManagerProcess> {
    const host = await ManagedHost.start()
    const { client } = host
    const rules = [...MANAGER_PERMISSIONS, ...LEASE_PERMISSIONS].map(({ group, resources: all, verbs, names }) => ({
      apiGroups: [group],
      resources: all,
      verbs,
      ...(names !== undefined && { resourceNames: names }),
    }))
    const metadata = { name: 'manager' }
    await client.create(resources.serviceaccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata }, at)
    await client.create(resources.clusterroles, { apiVersion: `${RBAC}/v1`, kind: 'ClusterRole', metadata, rules })
    const binding = {
      apiVersion: `${RBAC}/v1`,
      metadata,
      subjects: [{ kind: 'ServiceAccount', ...metadata, ...at }],
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', ...metadata },
    }
    if (isScoped) await client.create(resources.rolebindings, { ...binding, kind: 'RoleBinding' }, at)
    else await client.create(resources.clusterrolebindings, { ...binding, kind: 'ClusterRoleBinding' })
    const manager = new ManagerProcess(host, isScoped ? `${flags} --namespace ${at.namespace}` : flags)
    writeFileSync(host.path('manager.kubeconfig'), await asAccount(client, host.kubeconfig, at.namespace, 'manager'))
    writeFileSync(host.path('admin.kubeconfig'), host.kubeconfig)
    manager.cli.env['KUBECONFIG'] = host.path('admin.kubeconfig')
    await manager.resume()
    return manager
  }

  async resume(): Promise<void> {
    // The advertised address is never dialled: tests connect to the ports in the EndpointSlices.
    const words = `manager --kubeconfig ${this.host.path('manager.kubeconfig')} --data-dir ${join(this.cli.home, 'data')} --address 127.0.0.1 --advertise-address 10.244.0.5 ${this.#flags}`
    this.#child = (await this.cli.start(words)).child
  }

  async stop(): Promise<void> {
    if (this.#child !== undefined) await end(this.#child, 'SIGTERM')
  }

  async #getPort(slice: string): Promise<number> {
    return (await this.host.client.get(resources.endpointslices, slice, at))['ports'][0].port as number
  }

  /** Creates a virtual cluster, and returns a client for its administrator. */
  async create(name: string, spec: object = {}): Promise<Client> {
    await this.host.create(name, { spec })
    return this.connect(name)
  }

  async connect(name: string): Promise<Client> {
    await this.host.phase(name, 'Running')
    const secret = await this.host.client.get(resources.secrets, `${name}-kubeconfig`, at)
    const text = Buffer.from(secret['data'].kubeconfig, 'base64').toString()
    const client = new HttpsClient(
      parseKubeconfig(withServer(text, `https://127.0.0.1:${await this.#getPort(`${name}-ipv4`)}`)),
    )
    this.#clients.push(client)
    await eventually('pods have an account', () =>
      client.get(resources.serviceaccounts, 'default', { namespace: 'default' }),
    )
    return client
  }

  /** Sends one query to the DNS server of a virtual cluster that has a pod. */
  async resolve(cluster: string, name: string): Promise<string> {
    const socket = createSocket('udp4')
    try {
      socket.send(buildQuery(name, 'A'), await this.#getPort(`${cluster}-dns-ipv4`), '127.0.0.1')
      const [message] = (await once(socket, 'message', { signal: AbortSignal.timeout(2000) })) as [Buffer]
      return formatMessage(message).join('\n')
    } finally {
      socket.close()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) await client.close()
    await this.stop()
    await this.host[Symbol.asyncDispose]()
    this.cli[Symbol.dispose]()
  }
}
