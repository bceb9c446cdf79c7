/**
 * Allocates `spec.podCIDRs` to nodes, for network plug-ins. The CIDRs come from the pod subnet in kubeadm's
 * configuration; without that subnet, nodes get none.
 */
import { isMirroredNode } from '../../apiserver/mixed-nodes.ts'
import { resources } from '../../client/resources.ts'
import { contains, formatAddress, maskAddress, parsePrefix } from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import type { Node } from '../objects.ts'
import { createRecorder } from '../recorder.ts'
import { isSimulated } from '../simulation/annotations.ts'

const RANGES: Cost = {
  cause: 'allocating pod CIDRs',
  fix: 'list one podSubnet for each IP family in the ConfigMap kubeadm-config',
}

const NODES = 'nodes'

/** The only key is `nodes`, so that CIDRs are allocated sequentially. */
export function podCidrAllocator(context: ControllerContext): Controller {
  const { client } = context
  const nodes = client.informer<Node>(resources.nodes)
  const recorder = createRecorder(context, 'cidrAllocator', { apiVersion: 'v1', kind: 'Node' })
  const wants = (node: Node): boolean => node.spec?.podCIDR === undefined && !isSimulated(node) && !isMirroredNode(node)
  return {
    name: 'node-ranges',
    start() {
      nodes.onEvent(({ type, object }) => {
        if (type === 'add' && wants(object)) context.enqueue(NODES)
      })
    },
    async reconcile() {
      if (!nodes.synced) await nodes.ready()
      if (!nodes.list().some(wants)) return
      const all = await podRange(context)
      if (all === undefined) return
      // The cache may not show recent allocations yet.
      const { items } = await client.list<Node>(resources.nodes)
      const taken = new Set(items.flatMap(({ spec }) => spec?.podCIDRs ?? []))
      for (const node of items.filter(wants)) {
        const given = all.split(',').map((range) => findFreeCidr(range.trim(), taken))
        const podCIDRs = given.filter((range) => range !== undefined)
        if (podCIDRs.length < given.length) {
          recorder.event(node, 'Normal', 'CIDRNotAvailable', `No pod CIDR is available in ${all}`)
          continue
        }
        for (const range of podCIDRs) taken.add(range)
        const body = { metadata: { uid: node.metadata.uid }, spec: { podCIDR: podCIDRs[0], podCIDRs } }
        await client.patch(resources.nodes, node.metadata.name!, { type: 'merge', body })
      }
    },
  }
}

async function podRange({ client, log }: ControllerContext): Promise<string | undefined> {
  try {
    return await configuredPodCidr(
      await client.get(resources.configmaps, 'kubeadm-config', { namespace: 'kube-system' }),
    )
  } catch (error) {
    if (isReason(error, 'NotFound')) return undefined
    // The configuration is not valid YAML, so nodes wait until it is fixed.
    log.warn('cannot read the pod subnet from the ConfigMap kubeadm-config', { error: String(error) })
    throw error
  }
}

/** Reads the pod subnet from the ConfigMap `kubeadm-config`. @throws Error when it is not valid YAML */
export async function configuredPodCidr(map: KubeObject): Promise<string | undefined> {
  const { load } = await import('js-yaml')
  const { ClusterConfiguration = '' } = (map['data'] ?? {}) as Record<string, string>
  const found = load(ClusterConfiguration) as { networking?: { podSubnet?: unknown } } | undefined
  const range = found?.networking?.podSubnet
  return typeof range === 'string' && range !== '' ? range : undefined
}

/** The first unallocated node CIDR, with 256 or 2^64 addresses. */
export function findFreeCidr(all: string, taken: ReadonlySet<string>): string | undefined {
  const whole = parsePrefix(all)
  if (whole === undefined) return undefined
  const { bytes } = whole.address
  const bits = bytes.length === 4 ? 24 : 64
  if (whole.bits > bits) return undefined
  const first = maskAddress(bytes, whole.bits)
  const indexBits = Math.min(16, bits - whole.bits)
  const searched = `${formatAddress(first)}/${bits - indexBits}`
  // Both prefix lengths end on a byte boundary.
  const [high, low] = [bits / 8 - 2, bits / 8 - 1]
  const isTaken = new Uint8Array(2 ** indexBits)
  chargeWork(200 + isTaken.length / 64, RANGES)
  for (const other of taken) {
    chargeWork(200, RANGES)
    if (contains(other, searched)) return undefined
    if (!contains(searched, other)) continue
    const { address, bits: length } = parsePrefix(other)!
    const network = maskAddress(address.bytes, length)
    const from = ((network[high]! << 8) | network[low]!) % isTaken.length
    isTaken.fill(1, from, from + 2 ** Math.max(0, bits - length))
  }
  const index = isTaken.indexOf(0)
  if (index < 0) return undefined
  const free = Uint8Array.from(first)
  free[low]! |= index & 255
  free[high]! |= index >> 8
  return `${formatAddress(free)}/${bits}`
}
