/** Converts between core/v1 and events.k8s.io/v1 Events, which hold the same data under different field names. */
import type { KubeObject } from '../../../machinery/object.ts'

const renamed: readonly (readonly [core: string, event: string])[] = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
  ['reportingComponent', 'reportingController'],
]
const toNew: ReadonlyMap<string, string> = new Map(renamed)
const toCore: ReadonlyMap<string, string> = new Map(renamed.map(([core, event]) => [event, core]))

/** core/v1 → events.k8s.io/v1 */
export function newEventOf(object: KubeObject): KubeObject {
  const event = rename(object, toNew)
  // Only the core group writes these fields when they are empty.
  if (event['reportingController'] === '') delete event['reportingController']
  if (event['reportingInstance'] === '') delete event['reportingInstance']
  return event
}

/** events.k8s.io/v1 → core/v1 */
export function coreEventOf(object: KubeObject): KubeObject {
  const event = rename(object, toCore)
  event['reportingComponent'] ??= ''
  event['reportingInstance'] ??= ''
  return event
}

function rename(object: KubeObject, names: ReadonlyMap<string, string>): KubeObject {
  const members = Object.entries(object).map(([name, value]): [string, unknown] => [names.get(name) ?? name, value])
  return Object.fromEntries(members) as KubeObject
}
