/** Decides whether a restore would bring a cluster back less isolated than its backup records. Pure: the CLI predicts with it. */
import { corruptBackupError, type Origin } from '../../cluster/backup/format.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { equalJson } from '../../machinery/equality.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import { getNonDefaultRules, defaultRules } from '../../syncer/policy/host-rules.ts'
import type { TenantDefaults } from '../api/capabilities.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { resolveIsolation } from '../isolation/profiles.ts'
import { describeWeakening, findWeakenings, type Confinement, type Weakening } from '../isolation/weakening.ts'

const SECTIONS = ['isolation', 'rules', 'worker'] as const
const PROFILE_FIELDS = [
  ...['podSecurity', 'runtimeClass', 'runtimeClasses', 'nodeSelector', 'tolerations', 'networkPolicy'].map(
    (field) => `isolation.${field}`,
  ),
  'rules.runtimeClasses',
]
const MAX_NAMED_FIELDS = 10

const isWithin = (path: string, section: string): boolean => `${path}.`.startsWith(`${section}.`)

/** Returns the fields that may become weaker: all of them with the flag, and otherwise those that `--set` changes. */
export function listAcceptedFields(saved: object, changed: object, allowsAll: boolean): readonly string[] {
  if (allowsAll) return SECTIONS
  const listChanges = (from: unknown, to: unknown, path: string): string[] => {
    if (equalJson(from, to)) return []
    const [before, after] = [from, to].map((value) => (isObject(value) ? value : {}))
    const keys = Object.keys({ ...before, ...after })
    if (keys.length === 0) return path === 'isolation.profile' ? PROFILE_FIELDS : [path]
    return keys.flatMap((key) => listChanges(before![key], after![key], path === '' ? key : `${path}.${key}`))
  }
  return listChanges(saved, changed, '').filter((path) => SECTIONS.some((section) => isWithin(path, section)))
}

/** @param spec the effective spec @throws IsolationError */
export function resolveConfinement(spec: VirtualClusterSpec, owner: Owner, defaults: TenantDefaults): Confinement {
  return {
    ...(spec.nodes !== 'own' && { isolation: resolveIsolation(spec.isolation, owner, defaults.isolation) }),
    rules: getNonDefaultRules({ ...defaultRules, ...defaults.rules, ...spec.rules }),
    ...(spec.worker === 'dedicated' && { worker: spec.worker }),
  }
}

/** Whether a restore only returns a cluster that has run here to earlier data, which leaves its settings as they are. */
export const isRollback = (origin: Origin, { status }: VirtualCluster, id: string | undefined): boolean =>
  id === origin.stateId && status?.endpoint !== undefined

/** @param accepted the fields, or sections of fields, that the user has named @throws BackupError */
export function findRestoreWeakenings(
  origin: Origin,
  target: Owner,
  after: Confinement,
  accepted: readonly string[],
): Weakening[] {
  if (origin.settings === undefined) return []
  // The profile `dedicated` gives a copy nodes of its own.
  const toNodeLabel = ({ namespace, name }: Owner): string => JSON.stringify(`${namespace}.${name}`)
  const renamed = JSON.stringify(origin.settings).replaceAll(toNodeLabel(origin), () => toNodeLabel(target))
  try {
    const fields = new Set(findWeakenings(parseJson(renamed) as Confinement, after).map(({ field }) => field))
    return findWeakenings(origin.settings as Confinement, after).filter(
      ({ field }) => fields.has(field) && !accepted.some((path) => isWithin(field, path) || isWithin(path, field)),
    )
  } catch (error) {
    throw error instanceof TypeError ? corruptBackupError('the settings in its header are invalid') : error
  }
}

export function listWeakenings(found: readonly Weakening[]): string {
  const more = found.length > MAX_NAMED_FIELDS ? `, and ${found.length - MAX_NAMED_FIELDS} more` : ''
  return found.slice(0, MAX_NAMED_FIELDS).map(describeWeakening).join(', ') + more
}

export const describeRefusal = (found: readonly Weakening[]): string =>
  `the virtual cluster would be less isolated than at its backup: ${listWeakenings(found)}. Give the manager or the class its earlier settings, set these fields in the spec, or accept the weaker settings with --allow-weaker-isolation`
