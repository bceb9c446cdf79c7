/** The manager's defaults as the escalation policy holds them: one CEL literal. */
import { parseJson } from '../../machinery/codec/json.ts'
import { equalJson } from '../../machinery/equality.ts'
import { parseBytes } from '../api/store-limit.ts'
import { validateIsolationDefaults } from '../isolation/profiles.ts'

export interface PolicyDefaults {
  /** The value of `--isolation`. Absent if the installer cannot read it: then any `spec.isolation` needs `escalate`. */
  readonly isolation?: object
  /** The value of `--sandbox-class`, or an empty string. */
  readonly sandboxClass: string
  /** The value of `--store-limit`, a quantity. */
  readonly storeLimit: string
}

/**
 * Formats JSON data as a CEL literal, with sorted keys and without null members. Kubernetes rejects literals of mixed types,
 * so each member is wrapped in `dyn()`. The Helm chart has the same function (scripts/chart/helpers.ts).
 */
export function formatCelLiteral(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map((item) => `dyn(${formatCelLiteral(item)})`).join(', ')}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const members = Object.entries(value)
    .filter(([, member]) => member !== null && member !== undefined)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
  return `{${members.map(([key, member]) => `${JSON.stringify(key)}: dyn(${formatCelLiteral(member)})`).join(', ')}}`
}

/** Reports whether a literal means these defaults, however it spells its quantities. */
export function describesDefaults(literal: string, defaults: PolicyDefaults): boolean {
  try {
    return equalJson(normalize(parseLiteral(literal)), normalize(defaults))
  } catch {
    // The literal was edited by hand, or holds defaults that no manager accepts.
    return false
  }
}

/** @throws Error if the literal was edited by hand */
export function parseLiteral(literal: string): PolicyDefaults {
  return parseJson(literal.replaceAll(/("(?:[^"\\]|\\.)*")|dyn\(|\)/g, '$1')) as PolicyDefaults
}

function normalize({ isolation, sandboxClass, storeLimit }: PolicyDefaults): object {
  return {
    ...(isolation !== undefined && { isolation: { profile: 'shared', ...validateIsolationDefaults(isolation) } }),
    sandboxClass,
    storeLimit: parseBytes(storeLimit) ?? storeLimit,
  }
}
