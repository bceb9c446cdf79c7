/**
 * Cache of pod specs that passed validation, keyed by their JSON. Pods from one template have equal specs, and equal
 * specs validate equally. The cache is bounded. All clusters of the process share it, because no entry depends on a
 * cluster.
 */
import { jsonText, lastText, shareText } from '../../json-text-cache.ts'

const MAX_SPECS = 256
const MAX_LENGTH = 8192
/** Maximum number of cached rule variants per spec. */
const MAX_RULES = 16

interface Accepted {
  /** The rule variants under which the spec is valid. */
  readonly rules: Set<string>
  /** The instance that all pods with an equal spec share. */
  shared: Spec | undefined
}

/** Keyed by JSON, least recently used first. */
const accepted = new Map<string, Accepted>()

type Spec = { readonly [field: string]: unknown; readonly hostname?: unknown }

const DNS_LABEL = /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/

/**
 * A valid hostname does not affect the rest, and it is the only difference between pods of some templates, so it is
 * left out.
 */
function textOf(spec: Spec): string {
  const text = jsonText(spec)
  const { hostname } = spec
  if (typeof hostname !== 'string' || !DNS_LABEL.test(hostname)) return text
  const at = text.indexOf(`"hostname":"${hostname}"`)
  return `${text.slice(0, at)}"hostname":${text.slice(at + hostname.length + 13)}`
}

/** Whether an equal spec was valid under the same rules. */
export function isKnownValid(spec: Spec, rules: string): boolean {
  const text = textOf(spec)
  const known = accepted.get(text)
  if (known === undefined) return false
  accepted.delete(text)
  accepted.set(text, known)
  return known.rules.has(rules)
}

/**
 * The immutable spec that pods with equal specs share, so that it is stored and encoded once. It is never serialized
 * for this purpose: a spec that was not just validated has no cached JSON, or would take long.
 */
export function sharedSpec(spec: Spec): Spec {
  const text = lastText(spec)
  const known = text === undefined ? undefined : accepted.get(text)
  if (known === undefined) return spec
  if (known.shared === undefined) {
    known.shared = spec
    shareText(spec, text!)
  }
  return known.shared
}

/** Caches a valid spec. */
export function markValid(spec: Spec, rules: string): void {
  const text = textOf(spec)
  if (text.length > MAX_LENGTH) return
  const known = accepted.get(text)
  if (known !== undefined) {
    if (known.rules.size >= MAX_RULES) known.rules.clear()
    known.rules.add(rules)
    return
  }
  if (accepted.size >= MAX_SPECS) for (const oldest of accepted.keys()) if (accepted.delete(oldest)) break
  accepted.set(text, { rules: new Set([rules]), shared: undefined })
}
