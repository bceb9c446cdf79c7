/**
 * Decides which fields of a class a virtual cluster holds back. Pure. A path names a field of the defaults, such as
 * `authenticationFrom`, or a key of a section, such as `sleep.afterIdle`.
 */
import { equalJson } from '../../../machinery/equality.ts'
import { digestJson } from '../../../machinery/json-digest.ts'
import { AUTHENTICATION_FIELDS, EXPOSE_METHODS, SECTIONS } from '../../api/effective-spec.ts'
import { listFields } from '../../api/fields.ts'
import { getDataVersion, isOwnMinor, type KubernetesSpec } from '../../api/kubernetes.ts'
import type { AppliedClass, ClassDefaults, VirtualCluster } from '../../api/virtual-cluster.ts'
import { InvalidSpecError } from '../../api/errors.ts'

type Fields = Readonly<Record<string, unknown>>

/** Feature gates belong to one version, so the section is held back as a whole. */
export const SERVER_PATH = 'kubernetes'

/** These fields fit every cluster, and apply without a start. */
const ALWAYS_TAKEN = ['backup', 'credentialsVersion', 'deletionProtection']
const HOLDABLE_FIELDS = listFields('class', 'replace', 'merge').filter((field) => !ALWAYS_TAKEN.includes(field))

const EXPOSE_PATHS = [...EXPOSE_METHODS, 'proxy'].map((key) => `expose.${key}`)

const splitPath = (path: string) => path.split('.') as [field: string, key?: string]
const getSection = (fields: Fields, field: string): Fields => (fields[field] ?? {}) as Fields

function getValue(fields: Fields, path: string): unknown {
  const [field, key] = splitPath(path)
  return key === undefined ? fields[field] : getSection(fields, field)[key]
}

function listChangedPaths(before: Fields, after: Fields): string[] {
  return HOLDABLE_FIELDS.flatMap((field) => {
    if (field === SERVER_PATH || !SECTIONS.includes(field)) return [field]
    return Object.keys({ ...getSection(before, field), ...getSection(after, field) }).map((key) => `${field}.${key}`)
  }).filter((path) => !equalJson(getValue(before, path), getValue(after, path)))
}

/** Returns the changed paths in groups. The paths of a group have a meaning only together. */
function groupChanges(before: Fields, after: Fields): string[][] {
  const paths = listChangedPaths(before, after)
  const getGroup = (path: string): string => {
    if (AUTHENTICATION_FIELDS.includes(path)) return 'authentication'
    if (EXPOSE_PATHS.includes(path)) return 'expose'
    // The next profile may supply what the class has dropped, and the earlier profile does not.
    const isDropped = path.startsWith('isolation.') && getValue(after, path) === undefined
    return isDropped && paths.includes('isolation.profile') ? 'isolation.profile' : path
  }
  return [...Map.groupBy(paths, getGroup).values()]
}

function replaceValue(fields: Fields, name: string, value: unknown): Fields {
  const { [name]: _replaced, ...others } = fields
  return value === undefined ? others : { ...fields, [name]: value }
}

/** Returns `defaults` with the values that `earlier` has at the paths. */
export function keepValues(defaults: ClassDefaults, earlier: ClassDefaults, paths: readonly string[]): ClassDefaults {
  return paths.reduce<Fields>((fields, path) => {
    const [field, key] = splitPath(path)
    const value = getValue(earlier, path)
    if (key === undefined) return replaceValue(fields, field, value)
    const section = replaceValue(getSection(fields, field), key, value)
    return replaceValue(fields, field, Object.keys(section).length === 0 ? undefined : section)
  }, defaults)
}

/** Returns the defaults to fall back to. They name the API server that has the data, not one that has yet to get it. */
export function getFallback(object: VirtualCluster, { defaults, unserved = [] }: AppliedClass): ClassDefaults {
  if (object.status?.version === undefined && !unserved.includes(SERVER_PATH)) return defaults
  return replaceValue(defaults, SERVER_PATH, findServer(object))
}

function findServer(object: VirtualCluster): KubernetesSpec | undefined {
  const version = getDataVersion(object)
  if (object.status?.version !== undefined) return object.status.kubernetes
  return version === undefined || isOwnMinor(version) ? undefined : { version }
}

export interface Fit<T> {
  readonly result: T
  readonly defaults: ClassDefaults
  readonly heldBack: readonly string[]
  readonly causes: readonly InvalidSpecError[]
}

/**
 * Finds the defaults that have as much of `wanted` as the cluster can take. Returns the problem if none are valid.
 * @param resolve returns the problem of the cluster's spec with these defaults, or else its settings
 */
export async function fitDefaults<T extends object>(
  object: VirtualCluster,
  inForce: AppliedClass | undefined,
  wanted: ClassDefaults,
  resolve: (defaults: ClassDefaults) => Promise<T | InvalidSpecError>,
): Promise<Fit<T> | InvalidSpecError> {
  const whole = await resolve(wanted)
  if (!(whole instanceof InvalidSpecError)) return { result: whole, defaults: wanted, heldBack: [], causes: [] }
  const groups = inForce === undefined ? [] : groupChanges(inForce.defaults, wanted)
  if (groups.length === 0) return whole
  const fallback = getFallback(object, inForce!)
  const hold = async (held: readonly string[][]): Promise<Fit<T> | InvalidSpecError> => {
    const defaults = keepValues(wanted, fallback, held.flat())
    const result = await resolve(defaults)
    return result instanceof InvalidSpecError ? result : { result, defaults, heldBack: held.flat(), causes: [whole] }
  }
  // One conflict is the usual case. The other changes may need each other, and the earlier values may have become invalid.
  for (const group of groups) {
    const fit = await hold([group])
    if (!(fit instanceof InvalidSpecError) || groups.length === 1) return fit
  }
  const release = async (held: readonly string[][], fit: Fit<T>): Promise<Fit<T>> => {
    const causes = new Map<string, InvalidSpecError>()
    for (const group of held) {
      const rest = held.filter((other) => other !== group)
      const next = await hold(rest)
      if (!(next instanceof InvalidSpecError)) return release(rest, next)
      causes.set(next.message, next)
    }
    return { ...fit, causes: [...causes.values()] }
  }
  const fit = await hold(groups)
  return fit instanceof InvalidSpecError ? fit : release(groups, fit)
}

/** Identifies the cluster's own values in the fields that it holds back. The API server in force is safe with any edit. */
export function digestHeldFields({ spec }: VirtualCluster, heldBack: readonly string[]): string {
  const fields = heldBack.filter((path) => path !== SERVER_PATH).map((path) => splitPath(path)[0])
  return digestJson(Object.fromEntries(Object.entries(spec).filter(([field]) => fields.includes(field))))
}

export const markServed = ({ unserved: _unserved, ...applied }: AppliedClass): AppliedClass => applied

/** Records what a stopped cluster takes without running with it. `sleep` applies without a start. */
export function markUnserved(applied: AppliedClass, before: AppliedClass | undefined): AppliedClass {
  const changed = listChangedPaths(before?.defaults ?? {}, applied.defaults).filter(
    (path) => !path.startsWith('sleep.'),
  )
  const unserved = [...new Set([...(before?.unserved ?? []), ...changed])]
  return unserved.length === 0 ? applied : { ...applied, unserved }
}

/**
 * Lists the values that a cluster has never run with and that its class no longer has. The cluster must not start with them,
 * and their predecessors may have been withdrawn for a reason too. Only the API server has a safe fallback.
 */
export function listWithdrawn({ defaults, unserved = [] }: AppliedClass, current: ClassDefaults): string[] {
  return listChangedPaths(defaults, current).filter((path) => path !== SERVER_PATH && unserved.includes(path))
}
