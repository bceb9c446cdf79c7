/** Configures the shared event recorder for a built-in controller. */
import { crc32 } from 'node:zlib'
import { createEventRecorder } from '../client/events.ts'
import type { Client } from '../client/contract.ts'
import { apiVersionOf, type KubeObject } from '../machinery/object.ts'
import { getCurrentBudget, runOutsideBudget, BUDGET_EXCEEDED_REASON } from '../machinery/work-budget.ts'
import type { ControllerContext, Subject } from './contract.ts'
import { resources } from '../client/resources.ts'

export interface EventRecorder {
  /** Queues an event about the object. Returns immediately and never throws. */
  event(object: KubeObject, type: 'Normal' | 'Warning', reason: string, message: string): void
}

/** The type of the objects that a controller reports on. Objects from informers may lack these fields. */
export interface Regarding {
  readonly apiVersion: string
  readonly kind: string
}

/** Creates the recorder of one component, such as `replicaset-controller`. */
export function createRecorder(context: ControllerContext, component: string, regarding: Regarding): EventRecorder {
  // Two components may report on one object in the same millisecond.
  let sequence = crc32(component)
  const create = () =>
    createEventRecorder(context.client, {
      component,
      regarding,
      batchSize: 4,
      cacheSize: 2000,
      repeatWindowMs: Infinity,
      combineAfter: 10,
      // client-go's suffix is the time in nanoseconds. The sequence keeps events of one millisecond in order.
      nameEvent: (name, now) =>
        `${name.slice(0, 230)}.${(BigInt(Math.trunc(now)) * 1_000_000n + BigInt(sequence++ % 1_000_000)).toString(16)}`,
      now: () => context.now(),
      steady: () => context.steady(),
      onError: (error) => context.log.debug('event not written', { component, error: String(error) }),
    })
  // Created on demand, because most controllers of an idle cluster never record an event.
  let recorder: ReturnType<typeof create> | undefined
  return {
    event(object, type, reason, message) {
      // A reconcile past its budget would report the effects of that, and the engine reports the cause.
      if (context.signal.aborted || getCurrentBudget()?.error !== undefined) return
      runOutsideBudget(() => (recorder ??= create()).record(object, { type, reason, message }))
    },
  }
}

const CLUSTER_SUBJECT: Subject = { resource: resources.namespaces, key: 'kube-system' }

/** Records the Warning event of an object that has exceeded its work budget. Repeats are counted in one Event. */
export async function recordOverBudget(
  client: Client,
  component: string,
  subject: Subject | undefined,
  message: string,
  now: () => number,
): Promise<void> {
  const { resource, key } = subject ?? CLUSTER_SUBJECT
  const at = key.indexOf('/')
  const object = await client.get(resource, key.slice(at + 1), { namespace: key.slice(0, Math.max(0, at)) })
  const regarding = { apiVersion: apiVersionOf(resource), kind: resource.kind }
  const event = { type: 'Warning', reason: BUDGET_EXCEEDED_REASON, message } as const
  await createEventRecorder(client, { component, regarding, now }).recordOnce(object, event, {
    key: component,
    renew: true,
  })
}
