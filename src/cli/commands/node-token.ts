import { createHash, randomInt, X509Certificate } from 'node:crypto'
import type { Client } from '../../client/contract.ts'
import { formatKubeconfig, parseKubeconfig } from '../../client/kubeconfig.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { DEFAULT_SERVICE_CIDR } from '../../apiserver/bootstrap/entries.ts'
import { configuredPodCidr } from '../../controllers/nodes/pod-cidrs.ts'
import { isReason } from '../../machinery/status.ts'
import { getEffectiveSpec } from '../../manager/api/effective-spec.ts'
import { resolveDns } from '../../manager/networking/dns-settings.ts'
import { hostOptions, readSeconds, readString, type Command } from '../command.ts'
import { openTenant } from '../../operations/connect/tenant.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { ADD_ONS, installAddOns } from '../../operations/joining/add-ons/install.ts'
import {
  CLUSTER_INFO,
  formatEndpoint,
  buildJoinObjects,
  KUBEADM_CONFIG,
  KUBELET_CONFIG,
  refreshClusterConfiguration,
  refreshClusterDomain,
  buildTokenSecret,
  type JoinFacts,
} from '../../operations/joining/objects.ts'
import { addTunnel } from '../../operations/joining/tunnel.ts'
import { syncServerNamePolicy } from '../../operations/joining/server-name.ts'
import { describeRequiredVersions, describeSkewedNodes } from '../../operations/joining/versions.ts'
import { resolveNamespace } from '../namespace.ts'
import { printMessage } from '../output.ts'
import { getVirtualCluster, readAdminKubeconfig } from '../../operations/virtual-clusters.ts'

const DEFAULT_POD_CIDR = '10.244.0.0/16'
const names = ADD_ONS.map(({ name }) => name)

export const command: Command = {
  name: 'node-token',
  summary: 'print a command that joins a node to a virtual cluster with its own nodes',
  usage: 'node-token NAME [OPTIONS]',
  options: {
    ...hostOptions,
    ttl: { type: 'string', value: 'TIME', description: 'lifetime of the bootstrap token, at most 24h', default: '24h' },
    'pod-cidr': {
      type: 'string',
      value: 'CIDR',
      description: 'range of pod IP addresses; only the first token sets it',
      default: DEFAULT_POD_CIDR,
    },
    'add-ons': {
      type: 'string',
      value: 'NAMES',
      description: `add-ons to install: any of ${names.join(', ')}, or none`,
      default: 'all for the first token; later tokens update the installed add-ons',
    },
    tunnel: {
      type: 'string',
      value: 'IMAGE',
      description: 'deploy a reverse tunnel for logs and exec on the nodes, using this Tenantry image',
      default: 'the manager connects to port 10250 of each node',
    },
    output: {
      type: 'string',
      short: 'o',
      value: 'FORMAT',
      description: 'command (for kubeadm) or kubeconfig (for --bootstrap-kubeconfig of a kubelet)',
      default: 'command',
      choices: ['command', 'kubeconfig'],
    },
  },
  words: [1, 1],
  examples: [
    'ssh node-1 sudo $(tenantry node-token team-a)',
    'tenantry node-token team-a --tunnel registry.example/tenantry:0.1.0',
  ],

  async run(input) {
    const name = input.words[0]!
    const ttl = readSeconds(input, 'ttl') ?? 86_400
    const requested = parseAddOns(readString(input, 'add-ons'))
    await using host = await openHost(input)
    const cluster = await getVirtualCluster(host, await resolveNamespace(host, input), name)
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
      printMessage(
        `${server} is reachable only inside the host cluster; set spec.expose so that external nodes can join`,
      )
    const token = { id: generateRandomString(6), secret: generateRandomString(16), ends: Date.now() + ttl * 1000 }
    await using cleanup = new AsyncDisposableStack()
    try {
      const tenant = await openTenant(host, cluster, cleanup)
      cleanup.defer(() => tenant.close())
      const known = await ignoreNotFound(tenant.get(resources.configmaps, KUBEADM_CONFIG, { namespace: 'kube-system' }))
      const podCidr = readString(input, 'pod-cidr')
      const pods = (known && (await configuredPodCidr(known))) ?? podCidr ?? DEFAULT_POD_CIDR
      if (podCidr !== undefined && podCidr !== pods)
        printMessage(`warning: --pod-cidr has no effect: an earlier token set the pod CIDR to ${pods}`)
      // With mixed nodes, the host allocates the cluster IPs.
      const network = mixed
        ? { services: await readServiceCidrs(tenant), dns: undefined }
        : { services: DEFAULT_SERVICE_CIDR, dns: DEFAULT_SERVICE_CIDR.replace(/\d+\/\d+$/, '10') }
      const dnsSettings = resolveDns(dns, cluster.status?.dns).settings
      const facts = { dnsSettings, name, server, ca: ca!, version: cluster.status!.version!, pods, mixed, ...network }
      await installAddOns(tenant, facts, {
        ...(requested && { requested }),
        isNew: known === undefined,
        report: printMessage,
      })
      await ensureJoinObjects(tenant, { ...facts, dns: facts.dns ?? (await readDnsClusterIp(tenant)) })
      await syncServerNamePolicy(tenant, facts, (expose?.ingress ?? expose?.gateway) !== undefined)
      const image = readString(input, 'tunnel')
      if (image !== undefined) await addTunnel(tenant, image, facts)
      await tenant.create(resources.secrets, buildTokenSecret(token), { namespace: 'kube-system' })
      printMessage(describeRequiredVersions(facts.version))
      const skewed = describeSkewedNodes(facts.version, (await tenant.list(resources.nodes)).items)
      if (skewed !== undefined) printMessage(`warning: ${skewed}`)
    } catch (error) {
      throw toCliError(error, `cannot create a join token for virtual cluster "${name}"`)
    }
    const bearer = `${token.id}.${token.secret}`
    if (readString(input, 'output') === 'kubeconfig') {
      process.stdout.write(formatKubeconfig(name, { server, ca: ca!, token: bearer }))
      return exitCodes.ok
    }
    const key = new X509Certificate(ca!).publicKey.export({ type: 'spki', format: 'der' })
    const hash = createHash('sha256').update(key).digest('hex')
    process.stdout.write(
      `kubeadm join ${formatEndpoint(server)} --token ${bearer} --discovery-token-ca-cert-hash sha256:${hash}\n`,
    )
    return exitCodes.ok
  },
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

/** @throws CliError for an unknown add-on */
function parseAddOns(given: string | undefined): readonly string[] | undefined {
  if (given === undefined) return undefined
  const requested = given === 'none' ? [] : given.split(',').map((name) => name.trim())
  const wrong = requested.find((name) => !names.includes(name))
  if (wrong === undefined) return requested
  throw new CliError(`--add-ons: unknown add-on "${wrong}"; choose from ${names.join(', ')}, or none`, exitCodes.usage)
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
