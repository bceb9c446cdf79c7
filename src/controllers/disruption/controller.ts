/** The disruption controller: keeps the status of PodDisruptionBudgets, from which evictions are allowed. */
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { labelSelectorOf, nothing, type LabelSelector, SelectorError } from '../../machinery/selector/labels.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { keyOf, sameValue, splitKey } from '../meta.ts'
import type { Pod } from '../objects.ts'
import { createRecorder } from '../recorder.ts'
import {
  budgetStatus,
  disruptedPods,
  expectedCounts,
  failedStatus,
  healthyPods,
  needsScale,
  timeUntilStale,
  withoutDisruption,
  type Budget,
  type BudgetStatus,
} from './budget.ts'
import { expectedScale } from './scale.ts'
import { indexSelectors, listSelected } from '../affected.ts'

/** Keys: `budget/<namespace>/<name>`, `stale/<namespace>/<pod>`. */
export function disruptionController(context: ControllerContext): Controller {
  const { client } = context
  const budgets = client.informer<Budget>(resources.poddisruptionbudgets)
  const pods = client.informer<Pod>(resources.pods)
  const recorder = createRecorder(context, 'controllermanager', {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
  })

  return {
    name: 'disruption',
    findSubject: (key) => ({
      resource: key.startsWith('stale/') ? resources.pods : resources.poddisruptionbudgets,
      key: key.slice(key.indexOf('/') + 1),
    }),
    start() {
      const enqueueFor = indexSelectors(context, budgets, selectorOf, (key) => context.enqueue(`budget/${key}`))
      budgets.onEvent(({ type, object }) => {
        if (type !== 'delete') context.enqueue(`budget/${keyOf(object)}`)
      })
      pods.onEvent((event) => {
        const pod = event.object
        enqueueFor(pod)
        if (event.type === 'update' && !sameValue(event.old.metadata.labels, pod.metadata.labels)) enqueueFor(event.old)
        if (event.type === 'delete') return
        const stale = timeUntilStale(pod, context.now())
        if (stale !== undefined) context.enqueue(`stale/${keyOf(pod)}`, Math.max(1, stale))
      })
    },
    async reconcile(key) {
      if (!pods.synced || !budgets.synced) await Promise.all([pods.ready(), budgets.ready()])
      const at = key.indexOf('/')
      const { namespace, name } = splitKey(key.slice(at + 1))
      if (key.startsWith('stale/')) await takeBack(pods.get(namespace, name))
      else {
        const budget = budgets.get(namespace, name)
        if (budget !== undefined) await keep(key, budget)
      }
    },
  }

  async function keep(key: string, budget: Budget): Promise<void> {
    const selected = listSelected(pods, budget.metadata.namespace!, selectorOf(budget))
    if (selected.length === 0) recorder.event(budget, 'Normal', 'NoPods', 'No matching pods found')
    const now = context.now()
    let scale = 0
    try {
      if (needsScale(budget)) scale = await scaleFor(budget, selected)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      const text = `Failed to calculate the number of expected pods: ${message}`
      recorder.event(budget, 'Warning', 'CalculateExpectedPodCountFailed', text)
      await write(budget, failedStatus(budget, message, now))
      throw error
    }
    const { expected, desired } = expectedCounts(budget, selected.length, scale)
    const { awaited, forgotten, recheck } = disruptedPods(budget, selected, now)
    const healthy = healthyPods(selected, awaited)
    for (const pod of forgotten) {
      const text = `Pod ${keyOf(pod)} was expected by PDB ${keyOf(budget)} to be deleted but it wasn't`
      recorder.event(budget, 'Warning', 'NotDeleted', text)
    }
    await write(budget, budgetStatus(budget, { expected, desired, healthy, disrupted: awaited }, now))
    if (recheck !== undefined) context.enqueue(key, recheck)
  }

  async function scaleFor(budget: Budget, selected: readonly Pod[]): Promise<number> {
    const { total, unmanaged } = await expectedScale(client, selected, context.signal)
    if (unmanaged.length > 0) {
      const text =
        'Pods selected by this PodDisruptionBudget were found to be unmanaged, so its status cannot be calculated ' +
        'correctly. To account for these pods set ".spec.minAvailable" to an integer.'
      recorder.event(budget, 'Warning', 'UnmanagedPods', text)
    }
    return total
  }

  /** Send the resourceVersion, so that an eviction that was granted in the meantime is not overwritten. */
  async function write(budget: Budget, status: BudgetStatus): Promise<void> {
    if (sameValue(status, budget.status)) return
    const namespace = budget.metadata.namespace!
    const where = { namespace, subresource: 'status' }
    await ignoreNotFound(client.update(resources.poddisruptionbudgets, { ...budget, status }, where))
  }

  async function takeBack(pod: Pod | undefined): Promise<void> {
    if (pod === undefined) return
    const now = context.now()
    const stale = timeUntilStale(pod, now)
    if (stale === undefined) return
    if (stale > 0) {
      context.enqueue(`stale/${keyOf(pod)}`, stale)
      return
    }
    const where = { namespace: pod.metadata.namespace!, subresource: 'status' }
    await ignoreNotFound(client.update(resources.pods, { ...pod, status: withoutDisruption(pod, now) }, where))
  }
}

/** A missing or invalid selector selects nothing. */
function selectorOf(budget: Budget): LabelSelector {
  try {
    return labelSelectorOf(budget.spec?.selector)
  } catch (error) {
    if (!(error instanceof SelectorError)) throw error
    return nothing
  }
}
