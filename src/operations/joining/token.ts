/** Prepares a virtual cluster for joining nodes, and creates a bootstrap token. */
import { randomInt } from 'node:crypto'
import { DEFAULT_SERVICE_CIDR } from '../../apiserver/bootstrap/entries.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { configuredPodCidr } from '../../controllers/nodes/pod-cidrs.ts'
import { isReason } from '../../machinery/status.ts'
import { getEffectiveSpec } from '../../manager/api/effective-spec.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { resolveDns } from '../../manager/networking/dns-settings.ts'
import { openTenant } from '../connect/tenant.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { readAdminKubeconfig, type Host } from '../virtual-clusters.ts'
import { installAddOns } from './add-ons/install.ts'
import {
  CLUSTER_INFO,
  buildJoinObjects,
  KUBEADM_CONFIG,
  KUBELET_CONFIG,
  refreshClusterConfiguration,
  refreshClusterDomain,
  buildTokenSecret,
  type JoinFacts,
} from './objects.ts'
import { syncServerNamePolicy } from './server-name.ts'
import { addTunnel } from './tunnel.ts'
import { describeRequiredVersions, describeSkewedNodes } from './versions.ts'

export const DEFAULT_POD_CIDR = '10.244.0.0/16'

interface JoinRequest {
  readonly ttlSeconds: number
  /** Undefined selects all add-ons for the first token, and the installed ones for later tokens. */
  readonly addOns: readonly string[] | undefined
  readonly podCidr: string | undefined
  readonly tunnelImage: string | undefined
}

/** @throws CliError */
export async function createJoinToken(
  host: Host,
  cluster: VirtualCluster,
  { ttlSeconds, addOns: requested, podCidr, tunnelImage }: JoinRequest,
): Promise<{ server: string; ca: string; bearer: string }> {
  const name = cluster.metadata.name!
  const mixed = cluster.spec.nodes === 'mixed'
  const { expose, dns } = getEffectiveSpec(cluster)
  if (!mixed && cluster.spec.nodes !== 'own')
    throw new CliError(
      `the pods of virtual cluster "${name}" run on the host's nodes`,
      exitCodes.failed,
      `Nodes can join only a virtual cluster that was created for them: "${host.again('create NAME --set nodes=own')}", or nodes=mixed.`,
    )
  const { server, ca } = parseKubeconfig(await readAdminKubeconfig(host, cluster))
  if (new URL(server).hostname.endsWith('.svc'))
    host.notify(`${server} is reachable only inside the host cluster; set spec.expose so that external nodes can join`)
  const token = { id: generateRandomString(6), secret: generateRandomString(16), ends: Date.now() + ttlSeconds * 1000 }
  await using cleanup = new AsyncDisposableStack()
  try {
    const tenant = await openTenant(host, cluster, cleanup)
    cleanup.defer(() => tenant.close())
    const known = await ignoreNotFound(tenant.get(resources.configmaps, KUBEADM_CONFIG, { namespace: 'kube-system' }))
    const pods = (known && (await configuredPodCidr(known))) ?? podCidr ?? DEFAULT_POD_CIDR
    if (podCidr !== undefined && podCidr !== pods)
      host.notify(`warning: --pod-cidr has no effect: an earlier token set the pod CIDR to ${pods}`)
    // With mixed nodes, the host allocates the cluster IPs.
    const network = mixed
      ? { services: await readServiceCidrs(tenant), dns: undefined }
      : { services: DEFAULT_SERVICE_CIDR, dns: DEFAULT_SERVICE_CIDR.replace(/\d+\/\d+$/, '10') }
    const dnsSettings = resolveDns(dns, cluster.status?.dns).settings
    const facts = { dnsSettings, name, server, ca: ca!, version: cluster.status!.version!, pods, mixed, ...network }
    await installAddOns(tenant, facts, {
      ...(requested && { requested }),
      isNew: known === undefined,
      report: host.notify,
    })
    await ensureJoinObjects(tenant, { ...facts, dns: facts.dns ?? (await readDnsClusterIp(tenant)) })
    await syncServerNamePolicy(tenant, facts, (expose?.ingress ?? expose?.gateway) !== undefined)
    if (tunnelImage !== undefined) await addTunnel(tenant, tunnelImage, facts)
    await tenant.create(resources.secrets, buildTokenSecret(token), { namespace: 'kube-system' })
    host.notify(describeRequiredVersions(facts.version))
    const skewed = describeSkewedNodes(facts.version, (await tenant.list(resources.nodes)).items)
    if (skewed !== undefined) host.notify(`warning: ${skewed}`)
  } catch (error) {
    throw toCliError(error, `cannot create a join token for virtual cluster "${name}"`)
  }
  return { server, ca: ca!, bearer: `${token.id}.${token.secret}` }
}

/** Returns the ranges of cluster IPs, separated by commas. */
async function readServiceCidrs(tenant: Client): Promise<string> {
  const { spec } = await tenant.get(resources.servicecidrs, 'kubernetes')
  return (spec as { cidrs: readonly string[] }).cidrs.join()
}

/** Returns the cluster IP of the DNS server for the tenant's own nodes. */
async function readDnsClusterIp(tenant: Client): Promise<string | undefined> {
  const service = await ignoreNotFound(tenant.get(resources.services, 'kube-dns', { namespace: 'kube-system' }))
  return service?.['spec'].clusterIP as string | undefined
}

/** Creates the objects that kubeadm reads. Existing ones keep the tenant's changes, except for the endpoint, the version and the cluster domain. */
async function ensureJoinObjects(tenant: Client, facts: JoinFacts): Promise<void> {
  for (const { resource, object } of buildJoinObjects(facts)) {
    const { namespace, name } = object.metadata
    const where = namespace === undefined ? {} : { namespace }
    try {
      await tenant.create(resource, object, where)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      if (name === CLUSTER_INFO)
        await tenant.patch(resource, name, { type: 'merge', body: { data: object['data'] } }, where)
      if (name === KUBEADM_CONFIG) {
        const { data } = await tenant.get(resource, name, where)
        const stored = (data?.ClusterConfiguration || object['data'].ClusterConfiguration) as string
        const body = {
          data: { ClusterConfiguration: refreshClusterDomain(refreshClusterConfiguration(stored, facts), facts) },
        }
        await tenant.patch(resource, name, { type: 'merge', body }, where)
      }
      if (name === KUBELET_CONFIG && facts.dnsSettings?.domain !== undefined) {
        const { data } = await tenant.get(resource, name, where)
        const kubelet = refreshClusterDomain((data?.kubelet || object['data'].kubelet) as string, facts)
        await tenant.patch(resource, name, { type: 'merge', body: { data: { kubelet } } }, where)
      }
    }
  }
}

function generateRandomString(length: number): string {
  const letters = 'abcdefghijklmnopqrstuvwxyz0123456789'
  return Array.from({ length }, () => letters[randomInt(letters.length)]).join('')
}
