/** The observations of one scenario on one server, and their comparison. */
import { isObject } from '../../../src/machinery/json-value.ts'
import type { CaseResponse, Json, JsonObject } from '../case.ts'
import { compare, type Difference } from '../compare.ts'
import { normalise, type RawCaseResponse } from '../normalise.ts'

export interface Observation {
  readonly channel: 'response' | 'events' | 'reviews' | 'audit' | 'failure'
  /** Describes the step without any value that depends on the server. */
  readonly label: string
  readonly value: CaseResponse
}

export interface Mismatch {
  /** The position in the transcript. */
  readonly index: number
  /** The channel and the label, which `case` in harmless.yaml matches. */
  readonly id: string
  readonly differences: readonly Difference[]
}

/** Parts of messages and URLs that vary between runs. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/(resource version: )\d+( \(\d+\))?/g, '$1<version>'],
  [/(resourceVersion=)[1-9]\d*/g, '$1<version>'],
  [/(continue=)[\w-]+/g, '$1<continue>'],
  [/\b\d+\.\d+\.\d+\.\d+:\d+/g, '<server>'],
  [/(read|write) tcp \S+ \w+: (connection reset by peer|broken pipe)|\bEOF\b/g, '<connection lost>'],
  [/(X509SHA256|JTI)=[\w-]+/g, '$1=<id>'],
  [/^LS0tLS1CRUdJTi[\w+/=]+$/g, '<certificate>'],
]

/** Normalises like a single response, but keeps the identity of resourceVersions and the field order of a Status. */
export class Normaliser {
  /** The resourceVersions of each UID, in the order of their first appearance. */
  readonly #versions = new Map<string, string[]>()

  normaliseResponse(raw: RawCaseResponse): CaseResponse {
    const json = parse(raw.text)
    return normalise({ ...raw, text: json === undefined ? mask(raw.text) : JSON.stringify(this.#visit(json)) }, '')
  }

  normaliseValue(json: Json): CaseResponse {
    const headers = { 'content-type': 'application/json' }
    return this.normaliseResponse({ code: 200, headers, text: JSON.stringify(json) })
  }

  #visit(json: Json): Json {
    if (typeof json === 'string') return mask(json)
    if (Array.isArray(json)) return json.map((item) => this.#visit(item))
    if (!isObject(json)) return json
    const out: JsonObject = Object.fromEntries(Object.entries(json).map(([key, item]) => [key, this.#visit(item)]))
    if (json['kind'] === 'Status') out['(field order)'] = Object.keys(json).join(' ')
    const { uid, resourceVersion } = json
    if (typeof uid === 'string' && typeof resourceVersion === 'string' && 'creationTimestamp' in json) {
      const versions = this.#versions.get(uid) ?? []
      this.#versions.set(uid, versions)
      if (!versions.includes(resourceVersion)) versions.push(resourceVersion)
      out['(nth version)'] = versions.indexOf(resourceVersion) + 1
    }
    return out
  }
}

export function parse(text: string): Json | undefined {
  try {
    return JSON.parse(text) as Json
  } catch {
    return undefined
  }
}

function mask(text: string): string {
  return VARYING.reduce((masked, [pattern, replacement]) => masked.replaceAll(pattern, replacement), text)
}

/** Returns the unexplained differences. The comparison ends where the scenario failed or took different steps. */
export function compareTranscripts(
  real: readonly Observation[],
  ours: readonly Observation[],
  isExplained: (id: string, difference: Difference) => boolean,
): Mismatch[] {
  const mismatches: Mismatch[] = []
  for (let index = 0; index < Math.max(real.length, ours.length); index++) {
    const [a, b] = [real[index], ours[index]]
    const id = identify(a)
    if (a === undefined || b === undefined || id !== identify(b) || a.channel === 'failure')
      return [...mismatches, { index, id, differences: [{ class: 'code', path: 'step', real: id, ours: identify(b) }] }]
    const differences = compare(a.value, b.value).filter((difference) => !isExplained(id, difference))
    if (differences.length > 0) mismatches.push({ index, id, differences })
  }
  return mismatches
}

export function identify(observation: Observation | undefined): string {
  return observation === undefined ? '(end)' : `${observation.channel}: ${observation.label}`
}
