/** Decides which objects of the source are copied, and in which order. Pure. */
import { parseApiVersion, type KubeObject, type OwnerReference } from '../../machinery/object.ts'
import { adaptObject } from './adapt.ts'
import { Findings, formatName, formatResource } from './contract.ts'
import type { ImportOptions, Inventory, Plan, PlannedObject, SourceObject } from './contract.ts'
import { findIneffective } from './ineffective.ts'
import { API_SERVICES, CRDS, findSkipReason, type SkipContext } from './skips.ts'

const ADMISSION_GROUP = 'admissionregistration.k8s.io'
export const ADMISSION_STAGE = 'admission webhooks and policies'
const DEFAULT_STAGE = 'configuration and custom resources'

/**
 * Workloads come late, so that no operator starts before all of its objects exist. Whatever can reject a write comes after
 * them, because it would judge objects that the source has accepted already, and a webhook's server is not running yet.
 */
const STAGES: Readonly<Record<string, readonly string[]>> = {
  'namespaces and CRDs': ['namespaces', CRDS],
  // The token controller deletes a token Secret whose account is missing.
  'service accounts': ['serviceaccounts'],
  [DEFAULT_STAGE]: [],
  // After the claims, which they could reject, and before the pods, which need their defaults.
  'limit ranges': ['limitranges'],
  // A workload that came first would create a second ReplicaSet or revision instead of adopting these.
  'workload revisions': ['replicasets.apps', 'controllerrevisions.apps'],
  workloads: [
    'deployments.apps',
    'statefulsets.apps',
    'daemonsets.apps',
    'replicationcontrollers',
    'cronjobs.batch',
    'jobs.batch',
    'pods',
  ],
  'quotas and API services': ['resourcequotas', API_SERVICES],
  [ADMISSION_STAGE]: [],
}

function findStage({ resource }: SourceObject): string {
  if (resource.group === ADMISSION_GROUP) return ADMISSION_STAGE
  const name = formatResource(resource)
  return Object.keys(STAGES).find((stage) => STAGES[stage]!.includes(name)) ?? DEFAULT_STAGE
}

export function planImport(inventory: Inventory, options: ImportOptions): Plan {
  const byName = new Map(
    inventory.objects.map(({ resource, object }) => [`${formatResource(resource)} ${formatName(object)}`, object]),
  )
  const context: SkipContext = { ...options, find: (resource, name) => byName.get(`${resource} ${name}`) }
  const reasons = findSkipped(inventory, context)
  const [skipped, warnings] = [new Findings(), new Findings()]
  const stages = new Map(Object.keys(STAGES).map((name): [string, PlannedObject[]] => [name, []]))
  for (const source of inventory.objects) {
    const reason = reasons.get(source.object)
    if (reason !== undefined) {
      skipped.add(source, reason)
      continue
    }
    const copy = adaptObject(source, context, (warning) => warnings.add(source, warning))
    stages.get(findStage(source))!.push({ ...source, copy })
    if (mutatesPods(source))
      warnings.add(source, 'they were created after the workloads; run "kubectl rollout restart" where pods need them')
  }
  for (const [source, warning] of findIneffective(inventory.objects, (object) => reasons.has(object)))
    warnings.add(source, warning)
  return {
    stages: [...stages].map(([name, objects]) => ({ name, objects })).filter(({ objects }) => objects.length > 0),
    skipped: [...inventory.skipped, ...skipped.list()],
    warnings: warnings.list(),
  }
}

/** Returns the reason for each object that is left out, also because something that it depends on is left out. */
function findSkipped({ objects, omittedKinds }: Inventory, context: SkipContext): Map<KubeObject, string> {
  const reasons = new Map<KubeObject, string>()
  const skippedUids = new Set<string | undefined>()
  const isOwnerSkipped = ({ uid, kind, apiVersion }: OwnerReference): boolean =>
    skippedUids.has(uid) || omittedKinds.has(`${kind}.${parseApiVersion(apiVersion)?.group}`)
  const isSkipped = (resource: string, name: string): boolean => {
    const object = context.find(resource, name)
    return object !== undefined && reasons.has(object)
  }
  const findDependency = (source: SourceObject): string | undefined => {
    const { ownerReferences = [] } = source.object.metadata
    if (ownerReferences.length > 0 && ownerReferences.every(isOwnerSkipped)) return 'their owner is not copied'
    if (isSkipped(CRDS, formatResource(source.resource))) return 'their CRD is not copied'
    // A webhook without its server would reject requests for ever.
    return listBackends(source).some((name) => isSkipped('services', name)) ? 'their Service is not copied' : undefined
  }
  const skipWhere = (findReason: (source: SourceObject) => string | undefined): boolean => {
    const before = reasons.size
    for (const source of objects) {
      const reason = reasons.has(source.object) ? undefined : findReason(source)
      if (reason === undefined) continue
      reasons.set(source.object, reason)
      skippedUids.add(source.object.metadata.uid)
    }
    return reasons.size > before
  }
  skipWhere((source) => findSkipReason(source, context))
  // Each pass follows the chains of owners at least one step further.
  for (let changed = true; changed;) changed = skipWhere(findDependency)
  return reasons
}

interface Rule {
  readonly resources?: readonly string[]
}

interface Webhook {
  readonly clientConfig: { readonly service?: { readonly namespace: string; readonly name: string } }
  readonly rules?: readonly Rule[]
}

const listWebhooks = ({ resource, object }: SourceObject): readonly Webhook[] =>
  resource.group === ADMISSION_GROUP ? (object['webhooks'] ?? []) : []

/** Returns the Services, as `namespace/name`, that the API server calls because of an object. */
function listBackends(source: SourceObject): string[] {
  const configs: Webhook['clientConfig'][] =
    formatResource(source.resource) === API_SERVICES
      ? [source.object['spec']]
      : listWebhooks(source).map(({ clientConfig }) => clientConfig)
  return configs.flatMap(({ service }) => (service ? [`${service.namespace}/${service.name}`] : []))
}

function mutatesPods(source: SourceObject): boolean {
  if (source.resource.group !== ADMISSION_GROUP || !source.resource.resource.startsWith('mutating')) return false
  const rules: readonly Rule[] =
    source.object['spec']?.matchConstraints?.resourceRules ?? listWebhooks(source).flatMap((hook) => hook.rules ?? [])
  return rules.some(({ resources = [] }) => resources.some((name) => ['pods', '*', '*/*'].includes(name)))
}
