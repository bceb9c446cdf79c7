/** Lists the differences that remain between tenants and their host. */
import type { KubeObject } from '../../../src/machinery/object.ts'
import { equalJson } from '../../../src/machinery/equality.ts'
import { getReferences } from '../../../src/syncer/resources/pod/references.ts'
import type { Pod } from '../../../src/machinery/types/kinds.ts'

type Lists = ReadonlyMap<string, readonly KubeObject[]>

/** The prefix of the keys that the host administrator adds to synced objects. */
export const ADDED_KEY_PREFIX = 'by-hand-'

const mark = (object: KubeObject, key: string): string => object.metadata.annotations?.[`tenantry.dev/${key}`] ?? ''

/** @param cluster `namespace/name` of the virtual cluster */
export function findDifferences(cluster: string, tenant: Lists, host: Lists): string[] {
  const out: string[] = []
  const needed = new Set<string>()
  for (const pod of tenant.get('Pod')!) {
    const { configMaps, secrets } = getReferences(pod as Pod)
    for (const name of configMaps) needed.add(`ConfigMap ${pod.metadata.namespace!}/${name}`)
    for (const name of secrets) needed.add(`Secret ${pod.metadata.namespace!}/${name}`)
  }
  const used = new Set<string>()
  for (const pod of host.get('Pod')!)
    for (const name of getReferences(pod as Pod).secrets) used.add(`${pod.metadata.namespace!}/${name}`)

  for (const [kind, objects] of tenant) {
    const hostObjects = Map.groupBy(
      host.get(kind)!.filter((one) => mark(one, 'cluster') === cluster),
      (one) => `${mark(one, 'namespace')}/${mark(one, 'name')}`,
    )
    for (const object of objects) {
      const key = `${object.metadata.namespace!}/${object.metadata.name!}`
      const what = `${cluster}: ${kind} ${key}`
      const there = hostObjects.get(key) ?? []
      hostObjects.delete(key)
      const wanted =
        kind === 'Pod' || (kind === 'Service' ? key !== 'default/kubernetes' : needed.has(`${kind} ${key}`))
      if (there.length !== (wanted ? 1 : 0)) out.push(`${what} is there ${there.length} times`)
      else if (wanted) out.push(...unlike(object, there[0]!).map((why) => `${what} ${why}`))
    }
    for (const [key, left] of hostObjects) {
      const own = key.includes(' ')
      const idle =
        kind === 'Secret' && left.some(({ metadata }) => !used.has(`${metadata.namespace!}/${metadata.name!}`))
      if (!own) out.push(`${cluster}: ${kind} ${key} is an orphan`)
      else if (idle) out.push(`${cluster}: ${key} is of no pod`)
    }
  }
  return out
}

/** Returns the differences between a tenant object and its host object. */
function unlike(object: KubeObject, hostObject: KubeObject): string[] {
  if (mark(hostObject, 'uid') !== object.metadata.uid) return ['is of the one before']
  if (object.kind === 'Pod' || object['spec']?.containers !== undefined) {
    const phases = [object, hostObject].map(({ status }) => (status as { phase?: string } | undefined)?.phase)
    return phases.every((phase) => phase === 'Running') ? [] : [`is ${phases.join(' and ')}`]
  }
  if (object['spec'] === undefined) {
    const synced = Object.entries(hostObject['data'] ?? {}).filter(([key]) => !key.startsWith(ADDED_KEY_PREFIX))
    return equalJson(object['data'] ?? {}, Object.fromEntries(synced)) ? [] : ['has other data']
  }
  const own = ({ spec }: KubeObject): unknown => [spec.clusterIP, spec.ports.map((port: { port: number }) => port.port)]
  return equalJson(own(object), own(hostObject)) ? [] : ['is another Service']
}

/**
 * Returns comparable strings for the parts of these objects that must not change. Tokens are renewed, and host
 * controllers update status.
 */
export function snapshotForeignObjects(objects: Iterable<KubeObject>): string[] {
  return [...objects]
    .filter((one) => !mark(one, 'name').includes(' '))
    .map(({ metadata: { namespace, name, uid, labels }, spec, data }) =>
      JSON.stringify([namespace, name, uid, labels, spec, data]),
    )
    .sort()
}
