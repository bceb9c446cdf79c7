/** Finds the Helm values of a vcluster in the documents of a file, and recognizes their format. Pure. */
import { decodeUserFile } from '../../machinery/codec/user-file.ts'
import { isObject } from '../../machinery/json-value.ts'
import { SPEC_FIELDS } from '../../manager/api/effective-spec.ts'

type Mapping = Readonly<Record<string, unknown>>

export interface EmbeddedValues {
  readonly values: Mapping
  /** Where the values are, such as `spec.values of the HelmRelease`. */
  readonly location: string
  /** The fields that supply further values or change the rendered objects. */
  readonly unreadFields: readonly string[]
}

/** The top-level keys of a vcluster.yaml that are no fields of a VirtualCluster's spec. */
// prettier-ignore
const SECTIONS: ReadonlySet<string> = new Set([
  'controlPlane', 'deletion', 'deploy', 'experimental', 'exportKubeConfig', 'external', 'global', 'integrations', 'logging',
  'networking', 'platform', 'plugin', 'plugins', 'policies', 'privateNodes', 'pro', 'rbac', 'sleepMode', 'snapshots', 'sync',
  'telemetry',
])

/** The top-level keys that have a meaning both before and since vcluster 0.20. */
// prettier-ignore
const COMMON_KEYS: ReadonlySet<string> = new Set([
  'global', 'init', 'isolation', 'plugin', 'pro', 'rbac', 'serviceCIDR', 'sync', 'telemetry',
])

/** The keys that only vcluster 0.19 and earlier has. */
// prettier-ignore
const LEGACY_KEYS: readonly string[] = [
  'affinity', 'api', 'autoDeletePersistentVolumeClaims', 'centralAdmission', 'controller', 'coredns', 'defaultImageRegistry',
  'embeddedEtcd', 'enableHA', 'etcd', 'fallbackHostDns', 'globalAnnotations', 'headless', 'hostpathMapper', 'ingress',
  'init.helm', 'isolation.enabled', 'isolation.limitRange', 'isolation.podSecurityStandard', 'isolation.resourceQuota',
  'k3sToken', 'mapServices', 'monitoring', 'multiNamespaceMode', 'nodeSelector', 'noopSyncer', 'openshift', 'podAnnotations',
  'podDisruptionBudget', 'podLabels', 'podSecurityContext', 'proxy', 'rbac.clusterRole.create', 'rbac.role.create',
  'scheduler', 'securityContext', 'service', 'serviceAccount', 'storage', 'syncer', 'telemetry.disabled', 'tolerations',
  'vcluster', 'volumes', 'workloadServiceAccount',
  ...[
    'configmaps', 'csidrivers', 'csinodes', 'csistoragecapacities', 'endpoints', 'events', 'fake-nodes',
    'fake-persistentvolumes', 'generic', 'hoststorageclasses', 'ingressclasses', 'ingresses', 'networkpolicies', 'nodes',
    'persistentvolumeclaims', 'persistentvolumes', 'poddisruptionbudgets', 'pods', 'priorityclasses', 'secrets',
    'serviceaccounts', 'services', 'storageclasses', 'volumesnapshots',
  ].map((resource) => `sync.${resource}`),
]

export const isVclusterKey = (key: string, value: unknown): boolean =>
  SECTIONS.has(key) || (key === 'sleep' && isObject(value) && 'auto' in value)

export const isSpecField = (key: string): boolean => Object.hasOwn(SPEC_FIELDS, key)

const lookUp = (value: unknown, path: string): unknown =>
  path.split('.').reduce((inner, key) => (isObject(inner) ? inner[key] : undefined), value) ?? undefined

const hasCurrentKeys = (values: Mapping): boolean =>
  Object.keys(values).some((key) => SECTIONS.has(key) && !COMMON_KEYS.has(key)) ||
  (lookUp(values, 'sync.toHost') ?? lookUp(values, 'sync.fromHost')) !== undefined

/** Returns the keys that show the format before 0.20. Next to keys of a current format, they count as misplaced instead. */
export function findLegacyKeys(values: Mapping): string[] {
  if (hasCurrentKeys(values) || Object.keys(values).some((key) => isSpecField(key) && !COMMON_KEYS.has(key))) return []
  const keys = LEGACY_KEYS.filter((key) => lookUp(values, key) !== undefined)
  return typeof lookUp(values, 'init.manifests') === 'string' ? [...keys, 'init.manifests'] : keys
}

/**
 * Returns the values inside a Flux HelmRelease, an Argo CD Application or the values of a parent chart.
 * @throws Error if the documents have several candidates, or values that are not a mapping
 */
export function findEmbeddedValues(documents: readonly unknown[]): EmbeddedValues | undefined {
  const all = documents.flatMap(listReleases)
  const releases = all.length > 1 ? all.filter(({ chart }) => /vcluster(-k8s|-k0s|-eks)?\/?$/.test(chart)) : all
  const [release] = releases
  if (all.length > 1 && releases.length !== 1)
    throw new Error(`${releases.length} of its ${all.length} Helm releases use the chart vcluster; keep one release`)
  if (release === undefined) {
    const [only] = documents
    return documents.length === 1 && isObject(only) && !('kind' in only) ? findSubchart(only) : undefined
  }
  const { location, unreadFields, values: given } = release
  const [first, ...others] = typeof given === 'string' ? decodeUserFile(Buffer.from(given)) : [given]
  if (others.length > 0) throw new Error(`${location} has ${others.length + 1} documents; merge them into one`)
  const values = first ?? {}
  if (!isObject(values)) throw new Error(`${location} must be a mapping`)
  const subchart = findSubchart(values)
  return subchart === undefined
    ? { values, location, unreadFields }
    : { values: subchart.values, location: `${subchart.location} in ${location}`, unreadFields }
}

const UNREAD_RELEASE_FIELDS: readonly string[] = [
  'spec.valuesFrom',
  'spec.chart.spec.valuesFiles',
  'spec.chart.spec.valuesFile',
  'spec.postRenderers',
]

interface Release extends Omit<EmbeddedValues, 'values'> {
  readonly chart: string
  /** A mapping, or YAML. */
  readonly values: unknown
}

function listReleases(document: unknown): Release[] {
  const kind = lookUp(document, 'kind')
  if (kind === 'HelmRelease') {
    const chart = lookUp(document, 'spec.chart.spec.chart') ?? lookUp(document, 'spec.chartRef.name')
    const release = {
      chart: typeof chart === 'string' ? chart : '',
      values: lookUp(document, 'spec.values'),
      location: 'spec.values of the HelmRelease',
      unreadFields: UNREAD_RELEASE_FIELDS.filter((one) => hasItems(document, one)),
    }
    return [release]
  }
  if (kind !== 'Application') return []
  const sources = lookUp(document, 'spec.sources')
  // Argo CD ignores `source` next to `sources`, and `values` next to `valuesObject`.
  const listed: unknown[] = Array.isArray(sources) ? sources : []
  return (listed.length > 0 ? listed : [lookUp(document, 'spec.source')]).flatMap((source, index) => {
    const chart = lookUp(source, 'chart') ?? lookUp(source, 'path')
    if ((lookUp(source, 'chart') ?? lookUp(source, 'helm')) === undefined) return []
    const helm = listed.length > 0 ? `spec.sources[${index}].helm` : 'spec.source.helm'
    const key = lookUp(source, 'helm.valuesObject') === undefined ? 'values' : 'valuesObject'
    const unread = ['valueFiles', 'parameters', 'fileParameters'].filter((one) => hasItems(source, `helm.${one}`))
    return {
      chart: typeof chart === 'string' ? chart : '',
      values: lookUp(source, `helm.${key}`),
      location: `${helm}.${key} of the Application`,
      unreadFields: unread.map((one) => `${helm}.${one}`),
    }
  })
}

const hasItems = (value: unknown, path: string): boolean => [lookUp(value, path) ?? []].flat().length > 0

/** A parent chart has the values of a subchart below the subchart's name or alias. */
function findSubchart(values: Mapping): EmbeddedValues | undefined {
  if (hasCurrentKeys(values) || ['spec', 'sync', 'syncer'].some((key) => key in values)) return undefined
  if (Object.keys(values).some((key) => isSpecField(key) && !COMMON_KEYS.has(key))) return undefined
  const candidates = Object.entries(values).flatMap(([key, inner]) => {
    if (!isObject(inner) || COMMON_KEYS.has(key)) return []
    // `enabled` is the condition of the dependency in the parent chart, and no value of vcluster.
    const { enabled, ...others } = inner
    const own = typeof enabled === 'boolean' ? others : inner
    const rank = rankSubchart(key, own, enabled !== undefined)
    return rank === 0 ? [] : [{ key, own, rank, isDisabled: enabled === false }]
  })
  const best = Math.max(0, ...candidates.map(({ rank }) => rank))
  const matching = candidates.filter(({ rank }) => rank === best)
  if (matching.length > 1) throw new Error(`it has the values of ${matching.length} vcluster subcharts; keep one`)
  const [found] = matching
  if (found === undefined) return undefined
  if (found.isDisabled)
    throw new Error(`${found.key}.enabled is false, so the parent chart installs no vcluster; set it to true`)
  return { values: found.own, location: `the key ${found.key} of a parent chart`, unreadFields: [] }
}

/** Sections that other charts have too, and that therefore do not identify an alias. */
const GENERIC_SECTIONS: ReadonlySet<string> = new Set([...COMMON_KEYS, 'external', 'logging', 'platform', 'plugins'])

/** Returns how surely a key has the values of vcluster: 0 for not at all. */
function rankSubchart(key: string, own: Mapping, hasCondition: boolean): number {
  const keys = Object.keys(own)
  if (key.includes('vcluster')) {
    if (keys.some((one) => SECTIONS.has(one)) || findLegacyKeys(own).length > 0) return 3
    return hasCondition && keys.length === 0 ? 2 : 0
  }
  if ('controlPlane' in own || (lookUp(own, 'sync.toHost') ?? lookUp(own, 'sync.fromHost')) !== undefined) return 3
  const hasOnlySections = keys.every((one) => isVclusterKey(one, own[one]))
  return hasOnlySections && keys.some((one) => !GENERIC_SECTIONS.has(one)) ? 1 : 0
}
