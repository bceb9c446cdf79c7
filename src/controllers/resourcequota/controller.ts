/**
 * The ResourceQuota controller: recomputes usage from all objects. Admission charges each write; this controller
 * releases the usage of deleted and finished objects and computes the initial usage of a new quota.
 */
import { isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import type { Informer, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { formatAmounts } from '../../machinery/quota/charge.ts'
import { scopesOf } from '../../machinery/quota/scopes.ts'
import { countedBy, evaluatorFor, type Evaluator } from '../../machinery/quota/usage.ts'
import type { Quantities } from '../../machinery/pod-resources.ts'
import { addQuantities, quantityOf, type Quantity } from '../../machinery/quantity.ts'
import { StatusError } from '../../machinery/status.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { discover } from '../discovery.ts'
import { keyOf, sameValue, splitKey } from '../meta.ts'
import type { Pod } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { createRecorder } from '../recorder.ts'
import { workloads } from '../resources.ts'
import { enqueueFound, listKeys } from '../affected.ts'

const USAGE: Cost = {
  cause: 'adding up the usage',
  fix: 'use fewer scopes and names in spec.hard, or spread the objects over more namespaces',
}

/** Milliseconds between periodic recomputations, which catch usage that changes without a write. */
const RESYNC_MS = 5 * 60_000
/**
 * Milliseconds after a status write in which new objects trigger a recomputation. They may have been admitted before
 * the quota took effect, or charged to a status that was overwritten.
 */
const UNSETTLED = 10_000
/** Milliseconds for which new objects are batched into one reconcile. */
const GATHER = 50
/** A retry alone does not change these responses. */
const REJECTION_CODES: readonly number[] = [400, 403, 413, 422]

interface Quota extends KubeObject {
  spec?: { hard?: Record<string, string> }
  status?: { hard?: Record<string, string>; used?: Record<string, string> }
}

const SPECIAL: readonly Resource[] = [
  resources.pods,
  resources.services,
  resources.persistentvolumeclaims,
  workloads.resourceclaims,
]

/** A cluster without quotas watches only ResourceQuotas. */
export function resourceQuotaController(context: ControllerContext): Controller {
  const { client } = context
  const quotas = client.informer<Quota>(workloads.resourcequotas)
  const recorder = createRecorder(context, 'resourcequota-controller', { apiVersion: 'v1', kind: 'ResourceQuota' })
  const counted = new Map<string, Informer>()
  /** When the status of a quota was last written, by key. */
  const settling = new Map<string, number>()

  return {
    name: 'resourcequota',
    findSubject: (key) => ({ resource: workloads.resourcequotas, key }),
    onlyResyncs: true,
    start() {
      quotas.onEvent((event) => {
        if (event.type === 'delete') {
          settling.delete(keyOf(event.object))
          return
        }
        const { spec, status } = event.object
        // Another writer changed the status, so correct it immediately.
        const foreign = !sameValue(status?.hard ?? {}, spec?.hard ?? {})
        const changed = event.type === 'add' || foreign || !sameValue(event.old.spec, spec)
        if (changed) context.enqueue(keyOf(event.object))
      })
    },
    async reconcile(key) {
      if (!quotas.synced) await quotas.ready()
      const { namespace, name } = splitKey(key)
      const quota = quotas.get(namespace, name)
      if (quota === undefined || isMirroredFromHost(quota)) return
      context.enqueue(key, RESYNC_MS)
      const hard = quota.spec?.hard ?? {}
      if (!sameValue(quota.status?.hard ?? {}, hard)) settling.set(key, context.steady())
      const used = await usedOf(quota, Object.keys(hard))
      const status = { ...quota.status, hard, used: formatAmounts(used) }
      if (sameValue(status, quota.status)) return
      settling.set(key, context.steady())
      const where = { namespace, subresource: 'status' }
      await ignoreNotFound(client.update(workloads.resourcequotas, { ...quota, status }, where)).catch(
        (error: unknown) => {
          if (error instanceof StatusError && REJECTION_CODES.includes(error.code)) {
            const fix = error.code === 413 ? '; split spec.hard into several quotas' : ''
            recorder.event(
              quota,
              'Warning',
              'FailedUpdateStatus',
              `spec.hard is enforced only as the status shows it, and the status cannot be written: ${error.message}${fix}`,
            )
          }
          throw error
        },
      )
    },
  }

  /** Computes the usage of each resource name that has an evaluator, which is 0 if no object counts. */
  async function usedOf(quota: Quota, names: readonly string[]): Promise<Quantities> {
    const used = new Map<string, Quantity>()
    const now = context.now()
    const scopes = scopesOf(quota)
    const namespace = quota.metadata.namespace!
    const served = names.some((name) => countedBy(name) !== undefined) ? await countable(names) : []
    for (const resource of [...SPECIAL, ...served]) {
      const evaluator = evaluatorFor(resource.group, resource.resource)
      chargeWork(names.length, USAGE)
      const own = new Set(names.filter((name) => evaluator?.covers(name) === true))
      if (evaluator === undefined || own.size === 0) continue
      for (const name of own) used.set(name, quantityOf(0))
      const informer = listen(resource, evaluator)
      if (!informer.synced) await informer.ready()
      if (evaluator.alike === true) {
        // Such objects fit no scope, and are counted without being decoded.
        const count = scopes.length === 0 ? listKeys(informer, namespace).length : 0
        for (const name of own) used.set(name, quantityOf(count))
        continue
      }
      for (const object of informer.list(namespace)) {
        if (!scopes.every((scope) => evaluator.fits(scope, object))) continue
        for (const [name, amount] of evaluator.usage(object, now))
          if (own.has(name)) used.set(name, addQuantities(used.get(name)!, amount))
      }
    }
    return used
  }

  async function countable(names: readonly string[]): Promise<Resource[]> {
    const wanted = new Set(names.map(countedBy).map((one) => `${one?.group}/${one?.resource}`))
    for (const { group, resource } of SPECIAL) wanted.delete(`${group}/${resource}`)
    if (wanted.size === 0) return []
    const { resources: served } = await discover(client, context.signal)
    return served.filter(({ group, resource, namespaced }) => namespaced && wanted.has(`${group}/${resource}`))
  }

  /** Watches a resource for released usage, starting with the first quota that counts it. */
  function listen(resource: Resource, evaluator: Evaluator): Informer {
    const id = `${resource.group}/${resource.resource}`
    let informer = counted.get(id)
    if (informer !== undefined) return informer
    informer = client.informer(resource)
    counted.set(id, informer)
    informer.onEvent(
      (event) => {
        if (event.type === 'update' && !matters(resource, event.old, event.object)) return
        const added = event.type === 'add'
        if (added && settling.size === 0) return
        const isAffected = (quota: Quota): boolean => {
          // New objects are charged when they are written.
          if (added && !unsettled(keyOf(quota))) return false
          const names = Object.keys(quota.spec?.hard ?? {})
          chargeWork(5 * names.length, USAGE)
          return names.some((name) => evaluator.covers(name))
        }
        const namespace = event.object.metadata.namespace!
        const enqueue = (key: string): void => context.enqueue(key, added ? GATHER : 0)
        enqueueFound(context, quotas, namespace, () => quotas.list(namespace).filter(isAffected), enqueue)
      },
      { existingWith: [] },
    )
    return informer
  }

  function unsettled(key: string): boolean {
    const since = settling.get(key)
    if (since === undefined) return false
    if (context.steady() - since < UNSETTLED) return true
    settling.delete(key)
    return false
  }
}

/** Whether an update may change the object's usage. */
function matters(resource: Resource, old: KubeObject, object: KubeObject): boolean {
  if (resource === resources.pods) {
    const [before, now] = [old as Pod, object as Pod]
    return isTerminal(before) !== isTerminal(now) || !sameValue(before.spec, now.spec)
  }
  if (!SPECIAL.includes(resource)) return false
  return !sameValue(old['spec'], object['spec']) || !sameValue(old['status'], object['status'])
}
