/** Helpers for translations that refer to a class, such as a StorageClass, or to another object mirrored from the host. */
import type { KubeObject } from '../../machinery/object.ts'
import { annotations } from '../identity.ts'
import { matches } from '../policy/host-rules.ts'
import { CLASS_RULE_OF } from './named-objects.ts'
import type { ClassKind, TenantView } from '../types.ts'

type ClassView = Pick<TenantView, 'classOf' | 'offered' | 'rules'>

/** For a class that is not offered. Returns the cause if a rule allows the name, which means that the host lacks the class. */
export function explainMissingClass(view: ClassView, kind: ClassKind, name: string): string | undefined {
  const { rules } = view
  const rule = CLASS_RULE_OF[kind]
  const patterns = rules[rule].filter((pattern) => pattern !== '*' || rules.classSelectors[rule] === undefined)
  if (!matches(patterns, name) || view.classOf(kind, name) === 'own') return undefined
  return `which the rule ${rule} allows, but that ${kind} is not found on the host: use another class, or have the host administrator create it; available: ${view.offered(kind).join(', ') || 'none'}`
}

/** Returns the message for an object whose class the host does not offer. @param field a field of the spec */
export function describeUnofferedClass(
  view: ClassView,
  kind: ClassKind,
  field: string,
  name: string | undefined,
): string {
  const names = view.offered(kind)
  const missing = name === undefined ? undefined : explainMissingClass(view, kind, name)
  if (missing !== undefined) return `spec.${field} is ${JSON.stringify(name)}, ${missing}`
  const offered = names.length === 0 ? 'the host administrator offers none' : `offered: ${names.join(', ')}`
  const problem =
    name === undefined
      ? 'is not set, and no class is the default'
      : `is ${JSON.stringify(name)}, which the host does not offer`
  return `spec.${field} ${problem}; ${offered}`
}

export const MIRROR_MARKER = 'host'

/** Whether a tenant's object mirrors a host object. */
export const isMirrored = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[annotations.view] === MIRROR_MARKER
