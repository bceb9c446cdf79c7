/** Validates objects with very many members on the worker thread, with the same checks as other objects. */
import { limitErrors, type FieldError } from '../../../machinery/field.ts'
import { validateMetadata, validateMetadataUpdate } from '../../../machinery/kinds/index.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Call, Target } from '../../contract.ts'
import { toJobTarget, stringifyLarge } from '../../large/offload.ts'
import { runOnWorker } from '../../large/thread.ts'
import { workingVersion } from '../versions/convert.ts'
import type { Core } from '../core.ts'
import { warn, writtenRules } from '../core.ts'
import { prepareJson } from '../stored.ts'
import { addWarnings, contentErrors, customErrors, metadataRules } from './strategy.ts'

/** The parts of an object to validate. */
export interface ValidationScope {
  /** Whether to validate more than the metadata. */
  readonly content: boolean
  /** Whether to compute warnings for a valid object. */
  readonly warns: boolean
  /** For custom resources: only the status may have changed. */
  readonly part?: 'status'
}

/** Returns all errors of an object in its working version. With `old`, it is validated as an update. */
export async function validateObject(
  core: Pick<Core, 'catalog'>,
  call: Call,
  { resource }: Target,
  object: KubeObject,
  old: KubeObject | undefined,
  { content, warns, part }: ValidationScope,
): Promise<FieldError[]> {
  const storage = workingVersion(core, resource)
  const rules = writtenRules(resource, storage)
  const meta = metadataRules(storage, rules, object)
  let all = validateMetadata(object.metadata, meta)
  if (old !== undefined) {
    all = all.concat(validateMetadataUpdate(object.metadata, old.metadata, meta.legacyFinalizers))
  }
  if (content && storage.custom !== undefined) {
    all = all.concat(await customErrors(call, storage.custom, object, old, all, part))
  } else if (content) {
    all = all.concat(await contentErrors(call, storage, rules, object, old))
    if (old !== undefined) all = all.concat(rules.validateUpdate?.(object, old) ?? [])
  }
  if (warns && all.length === 0) addWarnings(call, resource, object, old)
  return limitErrors(all)
}

/** Runs {@link validateObject} on the helper thread. Only the metadata may be changed afterwards. */
export async function validateOnWorker(
  call: Call,
  target: Target,
  object: KubeObject,
  old: KubeObject | undefined,
  scope: ValidationScope,
): Promise<FieldError[]> {
  const text = await prepareJson(object, call.seat)
  const before = old === undefined ? undefined : await stringifyLarge(old, call.seat)
  const found = await runOnWorker(call.seat, 'check', { place: toJobTarget(target), text, old: before, ...scope })
  for (const warning of found.warnings) warn(call, warning)
  return found.errors
}
