/** The create verb: the write steps for a new object. */
import type { Call, ServedResource, Target, WriteResult } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import { RevisionMismatchError } from '../../../store/contract.ts'
import { withEmptied } from '../../../machinery/codec/normalize.ts'
import type { FieldError } from '../../../machinery/field.ts'
import { validateMetadata } from '../../../machinery/kinds/index.ts'
import { generateName } from '../../../machinery/names.ts'
import type { KubeObject, ObjectMeta } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import type { AdmissionRequest } from '../../admission/contract.ts'
import { stateOf } from '../cluster-state.ts'
import { convert, toStoredObject, versionOf, viewForCall } from '../versions/convert.ts'
import type { Core } from '../core.ts'
import { groupResource, waitWithoutSeat, withMessage, rulesOf, warn, writtenRules } from '../core.ts'
import { defaultAccount } from './default-account.ts'
import { hasGeneration } from '../kind-defaults.ts'
import { keyOf } from '../key.ts'
import { setManagers, trackWrite } from './managers.ts'
import {
  addWarnings,
  contentErrors,
  customErrors,
  dedupeOwners,
  metadataRules,
  prepareObject,
  throwIfInvalid,
  pruneAndDefault,
} from './strategy.ts'
import { validateOnWorker } from './validate-large.ts'
import { createEncoder, orderedMeta, sideWrites, buildUnstoredResult } from '../stored.ts'
import { ObjectWrite, type Wait } from './object-write.ts'
import { timestamp } from '../../../machinery/codec/times.ts'

/** Maximum number of attempts to generate a name that is not taken. */
const NAME_ATTEMPTS = 8

/**
 * `managed` is metadata.managedFields when it is known already.
 * @throws StatusError 400, 403, 404, 409, 422
 */
export function createObject(
  core: Core,
  call: Call,
  target: Target,
  input: KubeObject,
  managed?: readonly unknown[],
): Promise<WriteResult> {
  return new Creation(core, call, target, input, managed).run()
}

/** The write steps for a new object. */
class Creation extends ObjectWrite {
  readonly #managed: readonly unknown[] | undefined
  /** Metadata as it was sent. */
  readonly #sent: ObjectMeta
  #request: AdmissionRequest | undefined

  constructor(core: Core, call: Call, target: Target, input: KubeObject, managed: readonly unknown[] | undefined) {
    super(core, call, target, input)
    this.#managed = managed
    this.#sent = { ...input.metadata }
  }

  protected read(): void {
    const { call, object } = this
    const { resource, namespace } = this.target
    checkNamespace(resource, namespace, object.metadata)
    wipe(object.metadata)
    dedupeOwners(call, object)
  }

  protected default(): void {
    this.object = prepareObject(this.core, this.target.resource, this.object)
  }

  protected track(): Wait {
    const { core, call, target, object } = this
    if (call.audit !== undefined) {
      // The audit log must not show a namespace that came only from the URL.
      const { namespace: _namespace, ...metadata } = object.metadata
      call.audit.requestObject(this.#sent.namespace === undefined ? { ...object, metadata } : object)
    }
    if (this.#managed !== undefined) return setManagers(object.metadata, this.#managed)
    const written = this.#sent.managedFields
    return track(core, call, target, convert(object, versionOf(target.resource)), object.metadata, written)
  }

  protected admit(): Wait {
    const { core, call, storage, object } = this
    if (storage.custom !== undefined) rejectIfTerminating(core, this.target.resource, object.metadata.name)
    const account = storage.prefix === 'core/pods/' ? defaultAccount(core.range, object) : undefined
    return account === undefined ? this.#mutate() : waitWithoutSeat(call, account).then(() => this.#mutate())
  }

  #mutate(): Wait {
    const { core, call, storage, object } = this
    const { resource, namespace } = this.target
    this.#request = {
      operation: 'CREATE',
      resource: storage,
      requested: resource,
      subresource: '',
      namespace: object.metadata.namespace ?? '',
      name: object.metadata.name ?? '',
      object,
      old: undefined,
      call,
      state: stateOf(core),
    }
    return core.admission.mutate(this.#request)?.then(() => {
      checkNamespace(resource, namespace, object.metadata)
      wipeDeletion(object.metadata)
      dedupeOwners(call, object, true)
      pruneAndDefault(storage, object)
    })
  }

  protected stamp(): void {
    const { core, call, storage, object } = this
    const rules = rulesOf(storage)
    name(core, this.target.resource, storage, this.#request!.namespace, object.metadata)
    if (storage.custom?.hasStatus === true) delete object['status']
    // The UID is set early because kinds may copy it into their own fields, such as a Job's selector.
    object.metadata.uid = core.uuid()
    object.metadata.creationTimestamp = timestamp(core.now())
    if (rules.earlyWarnings !== undefined && call.warnings !== undefined)
      for (const text of rules.earlyWarnings(object)) warn(call, text)
    rules.prepareCreate?.(object)
    if (hasGeneration(storage)) object.metadata.generation = 1
    if (storage.prefix === 'core/services/') this.reservation = core.services.create(object, call.dryRun === true)
  }

  protected check(): Wait {
    const { storage, object } = this
    const rejectIfAny = (wrong: readonly FieldError[]): void =>
      throwIfInvalid(storage, object.metadata.name ?? '', wrong)
    const found = problems(this.call, this.target, storage, object)
    return found instanceof Promise ? found.then(rejectIfAny) : rejectIfAny(found)
  }

  protected approve(): Wait {
    const { core, call, storage, object } = this
    const { resource } = this.target
    const { namespace, name: requestedName } = this.#request!
    const { name: given = '' } = object.metadata
    // For objects with many members, the helper thread already added the warnings during validation.
    if (call.many !== true) addWarnings(call, resource, object, undefined)
    if (this.reservation?.request !== undefined) {
      // Do not call the host for a Service whose name is already taken.
      const existing = core.range.latest(keyOf(storage, namespace, given))
      if (existing !== undefined) throw taken(resource, objectOf(existing))
    }
    const approved = (): void => {
      rulesOf(storage).settle?.(object)
      seal(object)
    }
    const pending = this.lastWord(requestedName === '' ? { ...this.#request!, name: given } : this.#request!)
    return pending === undefined ? approved() : pending.then(approved)
  }

  protected async write(): Promise<WriteResult> {
    const { core, call, storage, reservation } = this
    const { resource } = this.target
    const form = this.finished()
    const object = form instanceof Promise ? await form : form
    const { name: given = '', namespace = '' } = object.metadata
    const { resourceVersion: version = '' } = this.#sent
    const key = keyOf(storage, namespace, given)
    const existing = core.range.latest(key)
    if (existing !== undefined) throw taken(resource, objectOf(existing))
    if (call.dryRun !== true && version !== '' && version !== '0') {
      throw errors.unknown('resourceVersion should not be set on objects to be created')
    }
    const others = core.admission.reserve(this.#request!)
    if (call.dryRun === true) {
      reservation?.revert()
      if (version === '') delete object.metadata.resourceVersion
      else object.metadata.resourceVersion = version
      const result = buildUnstoredResult(object, key, core.range.revision, core.range.revision)
      this.limitDryRun(result)
      return created(await viewForCall(call, result.entry, resource))
    }
    try {
      const [entry] = await core.range.write([
        { type: 'put', key, expect: 0, encode: this.limit(key, createEncoder(object)) },
        ...sideWrites(others),
      ])
      reservation?.commit(entry!.revision)
      if (storage.prefix === 'core/events/') core.events.created()
      const view = viewForCall(call, entry!, resource)
      return created(view instanceof Promise ? await view : view)
    } catch (error) {
      if (error instanceof RevisionMismatchError) throw taken(resource, undefined, given)
      throw error
    }
  }
}

/** Sets the managed fields of a new object in `meta`. `object` is in the version of the request. */
function track(
  core: Core,
  call: Call,
  target: Target,
  object: KubeObject,
  meta: ObjectMeta,
  written: readonly unknown[] | undefined,
): Promise<void> | void {
  const tracked = trackWrite(core, call, target, object, undefined, {
    written,
    stored: undefined,
    emptied: call.emptied,
  })
  if (!(tracked instanceof Promise)) return setManagers(meta, tracked)
  return waitWithoutSeat(call, tracked).then((list) => setManagers(meta, list))
}

function problems(
  call: Call,
  target: Target,
  storage: ServedResource,
  candidate: KubeObject,
): FieldError[] | Promise<FieldError[]> {
  if (call.many === true) return validateOnWorker(call, target, candidate, undefined, { content: true, warns: true })
  const rules = writtenRules(target.resource, storage)
  const object = withEmptied(candidate, call.emptied, 'all')
  const wrong = validateMetadata(object.metadata, metadataRules(storage, rules, object))
  const found =
    storage.custom === undefined
      ? contentErrors(call, storage, rules, object)
      : customErrors(call, storage.custom, object, undefined, wrong)
  return found instanceof Promise ? found.then((more) => wrong.concat(more)) : wrong.concat(found)
}

/**
 * Prepares the metadata of a new object that may only be returned and never stored, such as a review.
 *
 * @throws StatusError 400
 */
export async function prepareReview(core: Core, call: Call, target: Target, object: KubeObject): Promise<void> {
  checkNamespace(target.resource, target.namespace, object.metadata)
  const { managedFields: written, resourceVersion } = object.metadata
  wipe(object.metadata)
  if (resourceVersion !== undefined) object.metadata.resourceVersion = resourceVersion
  dedupeOwners(call, object)
  await track(core, call, target, object, object.metadata, written)
  object.metadata = orderedMeta(object.metadata)
}

function created(entry: Parameters<typeof toStoredObject>[0]): WriteResult {
  return { entry, object: objectOf(entry), created: true }
}

function taken(resource: ServedResource, existing: KubeObject | undefined, given = ''): Error {
  const meta = existing?.metadata
  const error = errors.alreadyExists(groupResource(resource), meta?.name ?? given)
  return meta?.deletionTimestamp === undefined ? error : withMessage(error, `object is being deleted: ${error.message}`)
}

/** Rejects new objects of a terminating CRD, because they would delay its deletion. */
function rejectIfTerminating(core: Core, resource: ServedResource, objectName = ''): void {
  const { group, resource: plural } = resource.info
  const definition = stateOf(core).find('apiextensions.k8s.io', 'customresourcedefinitions', '', `${plural}.${group}`)
  if (definition?.metadata.deletionTimestamp === undefined) return
  const text = 'create not allowed while custom resource definition is terminating'
  throw errors.forbidden(groupResource(resource), objectName, text)
}

/** Requires the body's namespace to be empty or match the URL. Clears the namespace of a cluster-scoped object. */
export function checkNamespace(resource: ServedResource, namespace: string, meta: ObjectMeta): void {
  const expected = resource.info.namespaced ? namespace : ''
  if (resource.info.namespaced && namespace === '') throw errors.badRequest('Namespace parameter required.')
  if (expected === '') delete meta.namespace
  else if ((meta.namespace ?? '') === '') meta.namespace = expected
  else if (meta.namespace !== expected) {
    throw errors.badRequest('the namespace of the provided object does not match the namespace sent on the request')
  }
}

/** Removes the metadata that only the server may set. */
function wipe(meta: ObjectMeta): void {
  delete meta.uid
  delete meta.creationTimestamp
  wipeDeletion(meta)
  delete meta.selfLink
  delete meta.managedFields
  delete meta.resourceVersion
}

function wipeDeletion(meta: ObjectMeta): void {
  delete meta.deletionTimestamp
  delete meta.deletionGracePeriodSeconds
}

function name(
  core: Core,
  resource: ServedResource,
  storage: ServedResource,
  namespace: string,
  meta: ObjectMeta,
): void {
  const base = meta.generateName ?? ''
  if ((meta.name ?? '') !== '' || base === '') return
  for (let attempt = 0; attempt < NAME_ATTEMPTS; attempt++) {
    meta.name = rulesOf(storage).suffixedNames === false ? base : generateName(base, core.random)
    // Validation rejects a name that cannot be a key.
    if (meta.name.includes('/') || core.range.latest(keyOf(storage, namespace, meta.name)) === undefined) return
  }
  const error = errors.alreadyExists(groupResource(resource), meta.name!)
  throw withMessage(error, `${error.message}, the server was not able to generate a unique name for the object`)
}

/** The last step before the object is written. */
function seal(object: KubeObject): void {
  const { metadata } = object
  // Placeholder for the revision, which the write fills in.
  metadata.resourceVersion = ''
  object.metadata = orderedMeta(metadata)
}
