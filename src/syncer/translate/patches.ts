/**
 * Applies the rule `patches`. Towards the host, a patch changes a copy of the tenant's object before it is translated, so
 * every check of the translation sees the patched object, and the syncer adds names and its own metadata afterwards.
 * Towards the tenant, a patch changes a copy of the host object before its status is translated.
 *
 * Invariant: no patch reads a value that a patch of the opposite direction has written, so patches cannot cause a write loop.
 */
import type { CelBudget, CelProgram } from '../../machinery/cel/contract.ts'
import { toJson } from '../../machinery/cel/output.ts'
import { equalJson } from '../../machinery/equality.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { isReservedKey, PATCH_RECORD, type PatchedMetadata } from '../policy/host-keys.ts'
import { compilePatch, getNamedKey, MAX_PATCH_COST, type CompiledPatch } from '../policy/patches/compile.ts'
import { formatPath, listAtPath, updateAtPath, type Location, type Update } from '../policy/patches/path.ts'
import { appliesToKind, type PatchRule } from '../policy/patches/rule.ts'
import { findTypeError } from '../policy/patches/value-type.ts'
import type { Descriptor, TenantName, TenantView } from '../types.ts'
import { DecodeBudget, DecodedSizeError } from '../../machinery/codec/decoded-size.ts'

export type PatchScope = Pick<TenantView, 'rules'> & { readonly tenant: TenantName }
type PatchedKind = Pick<Descriptor, 'kind' | 'resource' | 'explanation'>

export interface PatchResult {
  /** The patched copy. It is the given object itself if no patch changed it, or if one failed. */
  readonly object: KubeObject
  /** A message for the tenant that names the patch that failed. */
  readonly failure?: string
}

/** What one patch did in one direction. */
export interface PatchStep {
  /** The position in the rule `patches`. */
  readonly index: number
  readonly direction: 'toHost' | 'toTenant'
  readonly path: string
  readonly expression: string
  readonly changes: { readonly path: string; readonly from?: unknown; readonly to?: unknown }[]
  error?: string
}

class PatchError extends Error {}

/** Returns the patches of a kind with their positions in the rule. */
export function listPatches(
  { rules }: Pick<PatchScope, 'rules'>,
  { kind, resource }: PatchedKind,
): [number, PatchRule][] {
  return [...rules.patches.entries()].filter(([, rule]) => appliesToKind(rule, kind, resource.group))
}

/** Stored objects are immutable, and each is patched for its indexes, its references and its translation. */
const results = new WeakMap<
  KubeObject,
  PatchResult & { readonly patches: readonly PatchRule[]; readonly version: string | undefined }
>()

/** Returns the tenant's object as the translation reads it. @param steps receives what each patch did */
export function patchForHost(
  scope: PatchScope,
  kind: PatchedKind,
  source: KubeObject,
  steps?: PatchStep[],
): PatchResult {
  const { patches } = scope.rules
  const known = steps === undefined ? results.get(source) : undefined
  // A Service is also translated during its admission, which completes it afterwards.
  const version = source.metadata.resourceVersion
  if (known?.patches === patches && known.version === version) return known
  const own = patches.length === 0 ? [] : listPatches(scope, kind)
  if (own.length === 0) return { object: source }
  const run = new PatchRun(scope, kind, source, steps)
  const named = { labels: new Set<string>(), annotations: new Set<string>() }
  const isCopyBack = ([, rule]: [number, PatchRule]): number => Number(rule.expression === undefined)
  const ordered = own.toSorted((a, b) => isCopyBack(b) - isCopyBack(a))
  const result = run.applyAll(ordered, 'toHost', source, (object, patch) => {
    // The tenant's object has a copy of the host's annotation, which no expression may read or return to the host.
    if (patch.toHost === undefined)
      return patch.path[0] === 'metadata' ? (updateAtPath(object, patch.path, () => undefined) as KubeObject) : object
    const patched = updateAtPath(object, patch.path, run.createUpdate(patch, patch.toHost)) as KubeObject
    checkUnchanged(patch, object, patched)
    for (const section of ['labels', 'annotations'] as const) {
      const key = getNamedKey(patch.path, section)
      if (key !== undefined) named[section].add(key)
    }
    return patched
  })
  const metadata: PatchedMetadata = { ...result.object.metadata, [PATCH_RECORD]: { ...named, original: source } }
  const isChanged = result.object !== source || named.labels.size + named.annotations.size > 0
  const recorded = result.failure === undefined && isChanged ? { object: { ...result.object, metadata } } : result
  results.set(source, { ...recorded, patches, version })
  return recorded
}

/** Reads what the patched object refers to. An object that has lost a required field is not synced, and refers to nothing. */
export function readReferences(
  scope: PatchScope,
  kind: PatchedKind,
  source: KubeObject,
  read: (object: KubeObject) => readonly string[],
): readonly string[] {
  if (scope.rules.patches.length === 0) return read(source)
  const { object } = patchForHost(scope, kind, source)
  try {
    return read(object)
  } catch (error) {
    if (object === source || !(error instanceof TypeError)) throw error
    return []
  }
}

/** Returns the tenant's object that `patchForHost` made this one from. */
export function getUnpatched<T extends KubeObject>(object: T): T {
  return ((object.metadata as PatchedMetadata)[PATCH_RECORD]?.original ?? object) as T
}

/** @throws PatchError if a patch of a whole list or map has changed a part that it may not change */
function checkUnchanged({ fixed, names }: CompiledPatch, before: KubeObject, after: KubeObject): void {
  if (before === after) return
  for (const path of fixed)
    if (!equalJson(listAtPath(before, path), listAtPath(after, path)))
      throw new PatchError(`it changes ${formatPath(path)}, which cannot be patched`)
  for (const path of names)
    if (!new Set(listAtPath(before, path)).isSubsetOf(new Set(listAtPath(after, path))))
      throw new PatchError(`it changes or removes ${formatPath(path)}, which cannot be patched`)
  for (const section of ['labels', 'annotations'] as const) {
    const [old = {}, now = {}] = [before.metadata[section], after.metadata[section]]
    const key = Object.keys(now).find((one) => isReservedKey(one) && !Object.hasOwn(old, one))
    if (key !== undefined) throw new PatchError(`it adds the key ${key}, which is reserved for the syncer`)
  }
}

export interface ReversePatchResult extends PatchResult {
  /** The host's annotations that the tenant's object gets. */
  readonly annotations: StringMap
}

/** Returns the host object as the translation of its status reads it. @param steps receives what each patch did */
export function patchForTenant(
  scope: PatchScope,
  kind: PatchedKind,
  source: KubeObject,
  host: KubeObject,
  steps?: PatchStep[],
): ReversePatchResult {
  const run = new PatchRun(scope, kind, source, steps)
  const annotations: StringMap = {}
  const own = listPatches(scope, kind).filter(([, rule]) => rule.reverseExpression !== undefined)
  const result = run.applyAll(own, 'toTenant', host, (object, patch) => {
    const update = run.createUpdate(patch, patch.toTenant!)
    if (patch.path[0] === 'status') return updateAtPath(object, patch.path, update) as KubeObject
    if (patch.toHost === undefined) {
      const [value] = listAtPath(updateAtPath(host, patch.path, update), patch.path)
      if (value !== undefined) annotations[getNamedKey(patch.path, 'annotations')!] = value as string
      return object
    }
    // The tenant's object keeps its own value. The host's value returns only where the status repeats it.
    const unpatched = new Set(listAtPath(source, patch.path))
    const patched = new Set(
      listAtPath(host, patch.path).filter((one) => typeof one === 'string' && !unpatched.has(one)),
    )
    return patched.size === 0
      ? object
      : { ...object, status: updateStrings(object['status'], ['status'], patched, update) }
  })
  return { ...result, annotations: result.failure === undefined ? annotations : {} }
}

function updateStrings(value: unknown, location: Location, wanted: ReadonlySet<unknown>, update: Update): unknown {
  if (wanted.has(value)) return update(value, location) ?? value
  const descend = (item: unknown, step: string | number): unknown =>
    updateStrings(item, [...location, step], wanted, update)
  if (Array.isArray(value)) return value.map(descend)
  return isObject(value)
    ? Object.fromEntries(Object.entries(value).map(([key, item]) => [key, descend(item, key)]))
    : value
}

/** The evaluations for one object in one direction, which share a cost budget. */
class PatchRun {
  readonly #budget: CelBudget = { left: MAX_PATCH_COST }
  readonly #size = new DecodeBudget('its results')
  readonly #variables: Readonly<Record<string, unknown>>
  readonly #steps: PatchStep[] | undefined
  readonly #secretField: string | undefined
  #step: PatchStep | undefined

  constructor(
    { tenant }: PatchScope,
    { explanation }: PatchedKind,
    { metadata }: KubeObject,
    steps: PatchStep[] | undefined,
  ) {
    this.#secretField = explanation?.secretField
    this.#steps = steps
    this.#variables = {
      cluster: { name: tenant.name, namespace: tenant.namespace },
      object: { name: metadata.name, namespace: metadata.namespace ?? '' },
    }
  }

  /** Applies the patches in order. If one fails, none has an effect. */
  applyAll(
    patches: readonly (readonly [number, PatchRule])[],
    direction: PatchStep['direction'],
    original: KubeObject,
    apply: (object: KubeObject, patch: CompiledPatch) => KubeObject,
  ): PatchResult {
    let object = original
    for (const [index, rule] of patches) {
      const expression = direction === 'toHost' ? rule.expression : rule.reverseExpression
      this.#step = this.#steps && { index, direction, path: rule.path, expression: expression ?? '', changes: [] }
      if (expression !== undefined) this.#steps?.push(this.#step!)
      try {
        const patch = compilePatch(rule)
        if (typeof patch === 'string') throw new PatchError(`its ${patch}`)
        object = apply(object, patch)
      } catch (error) {
        if (!(error instanceof PatchError || error instanceof DecodedSizeError)) throw error
        if (this.#step !== undefined) this.#step.error = error.message
        // The cause can quote a value of the host that the patch is meant to hide.
        const advice =
          direction === 'toHost'
            ? `: ${error.message}; change the field, or contact the host administrator`
            : '; the host administrator can see the cause with "tenantry explain"'
        return {
          object: original,
          failure: `the host's patch of ${rule.path} (rule patches[${index}]) failed${advice}`,
        }
      }
    }
    return { object }
  }

  /** The returned function throws PatchError. */
  createUpdate({ type }: CompiledPatch, program: CelProgram): Update {
    const needsValue = program.uses.has('value') && !program.uses.has('valueExists')
    return (value, location) => {
      if (value === undefined && needsValue) return undefined
      // A constant costs nothing in CEL, but a wildcard repeats it.
      this.#budget.left--
      const result = program.evaluate({ ...this.#variables, value, valueExists: value !== undefined }, this.#budget)
      // A message of CEL can quote the value.
      if (!result.ok)
        throw new PatchError(
          `${formatPath(location)}: ${location[0] === this.#secretField ? 'the expression has no result' : result.error}`,
        )
      const json = toJson(result.value, this.#size)
      if (json === undefined) throw new PatchError(`the result for ${formatPath(location)} has no JSON form`)
      const next = json ?? undefined
      if (equalJson(next, value)) return value
      const typeError = next === undefined || type === undefined ? undefined : findTypeError(next, type, location)
      if (typeError !== undefined) throw new PatchError(typeError)
      this.#step?.changes.push({
        path: formatPath(location),
        ...(value !== undefined && { from: value }),
        ...(next !== undefined && { to: next }),
      })
      return next
    }
  }
}
