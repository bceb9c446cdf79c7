/** Finds configuration of the source that has no effect in a virtual cluster, because its component is not copied. Pure. */
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { formatName, formatResource, type SourceObject } from './contract.ts'

const NO_EFFECT = 'they have no effect in a virtual cluster'
const REPLACED_BY_DNS = `${NO_EFFECT}; set spec.dns of the VirtualCluster instead`

/** By resource, or by resource and `namespace/name`. The component is a part of the source's control plane or DNS. */
const WARNINGS: ReadonlyMap<string, string> = new Map([
  ['configmaps kube-system/coredns-custom', REPLACED_BY_DNS],
  ['configmaps kube-system/aws-auth', `${NO_EFFECT}; set spec.authentication of the VirtualCluster instead`],
  ...['helmcharts', 'helmchartconfigs'].map((resource): [string, string] => [
    `${resource}.helm.cattle.io`,
    `${NO_EFFECT} without the Helm controller of k3s; use spec.init of the VirtualCluster instead`,
  ]),
])

const WORKLOADS: ReadonlySet<string> = new Set(['deployments.apps', 'statefulsets.apps', 'daemonsets.apps'])

/** Returns a warning for each such object, whether the object itself is copied or not. */
export function findIneffective(
  objects: readonly SourceObject[],
  isSkipped: (object: KubeObject) => boolean,
): [SourceObject, string][] {
  const inSystem = objects.filter(({ object }) => object.metadata.namespace === 'kube-system')
  const workloads = inSystem.flatMap(({ resource, object }) => (WORKLOADS.has(formatResource(resource)) ? object : []))
  const unread = new Set(workloads.filter(isSkipped).flatMap(({ spec }) => listConfigMaps(spec))).difference(
    new Set(inSystem.flatMap(({ object }) => (isSkipped(object) ? [] : listConfigMaps(object['spec'])))),
  )
  const describe = ({ resource, object }: SourceObject): string | undefined => {
    const name = formatResource(resource)
    const isSystemMap = name === 'configmaps' && object.metadata.namespace === 'kube-system'
    if (isSkipped(object)) return isSystemMap && hasCustomDns(object) ? REPLACED_BY_DNS : undefined
    const known = WARNINGS.get(name) ?? WARNINGS.get(`${name} ${formatName(object)}`)
    if (known !== undefined || !isSystemMap || !unread.has(object.metadata.name!)) return known
    return `${NO_EFFECT}, because the workloads that read them are not copied`
  }
  return objects.flatMap((source): [SourceObject, string][] => {
    const warning = describe(source)
    return warning === undefined ? [] : [[source, warning]]
  })
}

/** Returns the names of the ConfigMaps in the volumes and the environment of a spec. */
function listConfigMaps(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(listConfigMaps)
  if (!isObject(value)) return []
  return Object.entries(value).flatMap(([key, inner]) =>
    /^configMap(Ref|KeyRef)?$/.test(key) && isObject(inner) && typeof inner['name'] === 'string'
      ? inner['name']
      : listConfigMaps(inner),
  )
}

/** Whether the ConfigMap of CoreDNS or kube-dns has zones, names or servers beyond those of the distributions. */
function hasCustomDns({ metadata, data }: KubeObject): boolean {
  if (metadata.name === 'kube-dns') return Boolean(data?.stubDomains ?? data?.upstreamNameservers)
  if (metadata.name !== 'coredns') return false
  const corefile = String(data?.Corefile ?? '').replaceAll(/#.*/g, '')
  const zones = corefile.match(/^[^\s{}].*\{/gm) ?? []
  return (
    zones.length > 1 ||
    /^[ \t]*(rewrite (?!.*vcluster)|hosts \{|template |forward (?!\. \/etc\/resolv\.conf))/m.test(corefile)
  )
}
