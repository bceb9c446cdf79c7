/** Reads the activity and the usage of a control plane in another process, which may be stalled, hostile or of an earlier release. */
import type { Amounts } from '../../../apiserver/cluster-quota/contract.ts'
import { IDLE_PATH, WORK_PATH, type WorkReport } from '../../../apiserver/http/activity.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import { parseQuantity } from '../../../machinery/quantity.ts'
import type { Activity, ControlPlane } from '../engine.ts'
import type { Link } from './link.ts'
import type { PodCalls } from './protocol.ts'

const BUSY: Activity = { idleMs: 0, requests: 0, revision: 0, workDelayMs: 0 }
/** A control plane that does not respond must not hold up a reconciliation. */
export const ACTIVITY_TIMEOUT_MS = 5000

type Source = Pick<ControlPlane, 'client' | 'revision'>

export function readActivity(plane: Source): Promise<Activity> {
  const { promise, resolve } = Promise.withResolvers<Activity>()
  const timer = setTimeout(() => resolve(BUSY), ACTIVITY_TIMEOUT_MS).unref()
  requestActivity(plane).then(resolve, () => resolve(BUSY))
  return promise.finally(() => clearTimeout(timer))
}

async function requestActivity(plane: Source): Promise<Activity> {
  const revision = await plane.revision()
  // The pod of an earlier release serves neither path, or only the first.
  const read = (path: string): Promise<unknown> =>
    plane.client.raw('GET', path).then(
      (text) => parseJson(text),
      () => undefined,
    )
  // These are read last, because a client may connect at any time.
  const idleMs = await read(IDLE_PATH)
  const work = (await read(WORK_PATH)) as Partial<WorkReport> | undefined
  return {
    idleMs: toAmount(idleMs),
    requests: toAmount(work?.requests),
    revision: toAmount(revision),
    workDelayMs: toAmount(work?.workDelayMs),
  }
}

/** @param elapsedMs the time since the control plane sent this response to `stop` */
export function toFinalActivity(response: Partial<Activity> | undefined, elapsedMs: number): Activity {
  const requests = toAmount(response?.requests)
  return requests === 0 ? BUSY : { ...BUSY, requests, idleMs: toAmount(response?.idleMs) + elapsedMs }
}

/** Resolves with undefined unless the control plane reports a valid share. */
export async function readBusyShare(link: Pick<Link<PodCalls>, 'call'>): Promise<number | undefined> {
  const share: unknown = await link.call('sampleBusyShare', undefined).catch(() => undefined)
  return typeof share === 'number' && share >= 0 && share <= 1 ? share : undefined
}

/** Resolves with the valid quantities that the control plane reports for these resource names. */
export async function readQuotaUsage(
  link: Pick<Link<PodCalls>, 'call'>,
  names: readonly string[],
): Promise<Amounts | undefined> {
  const used = await link.call('readQuotaUsage', undefined).catch(() => undefined)
  const entries = names.flatMap((name): [string, string][] => {
    const amount: unknown = used?.[name]
    return typeof amount === 'string' && parseQuantity(amount) !== undefined ? [[name, amount]] : []
  })
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

const toAmount = (value: unknown): number => (typeof value === 'number' && value > 0 ? value : 0)
