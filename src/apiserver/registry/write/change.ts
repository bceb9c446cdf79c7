/**
 * The logic that update, patch and the subresources share. The new object is built from the latest state, validated,
 * and written only if that state is still the latest (optimistic concurrency).
 */
import type { Call, ServedResource, Target, WriteResult } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import type { Entry } from '../../../store/contract.ts'
import { RevisionMismatchError } from '../../../store/contract.ts'
import { type Emptied, withEmptied } from '../../../machinery/codec/normalize.ts'
import { validateMetadata, validateMetadataUpdate } from '../../../machinery/kinds/index.ts'
import type { FieldError } from '../../../machinery/field.ts'
import type { KubeObject, ObjectMeta } from '../../../machinery/object.ts'
import { type Steps, finish } from '../../../machinery/schema/index.ts'
import { errors } from '../../../machinery/status.ts'
import type { AdmissionRequest } from '../../admission/contract.ts'
import { isAlteredByTenant } from '../../admission/reinvocation.ts'
import { PROCESS_USER, SYNCER_USER } from '../../authn/engine.ts'
import { checkIdentity, checkVersion, copyServerFields, keepMetadata } from './change-metadata.ts'
import { stateOf } from '../cluster-state.ts'
import { convert, versionOf, viewEntry, viewForCall } from '../versions/convert.ts'
import { waitForConversion } from '../versions/custom-views.ts'
import type { Core } from '../core.ts'
import { checkNamespace } from './create.ts'
import { waitForCommit, groupResource, waitWithoutSeat, rulesOf, writtenRules } from '../core.ts'
import { allowsUnconditionalUpdate, hasGeneration } from '../kind-defaults.ts'
import { keyOf } from '../key.ts'
import { entryHasManyMembers, loadLarge } from '../../large/offload.ts'
import { sameManagers, setManagers, trackWrite } from './managers.ts'
import { isFinished } from '../delete/deletion.ts'
import { validateOnWorker } from './validate-large.ts'
import { runStepsForTenant } from '../steps.ts'
import {
  addWarnings,
  bumpsGeneration,
  bumpsGenerationInSteps,
  contentErrors,
  customErrors,
  dedupeOwners,
  isUnchanged,
  isUnchangedInSteps,
  metadataRules,
  prepareObject,
  throwIfInvalid,
  pruneAndDefault,
} from './strategy.ts'
import { createEncoder, orderFields, orderedMeta, createReencoder, sideWrites, buildUnstoredResult } from '../stored.ts'
import { keepRawFields } from '../stored-raw.ts'
import { ObjectWrite, type Wait } from './object-write.ts'
import { timestamp } from '../../../machinery/codec/times.ts'

/** Describes one kind of change to a stored object. */
export interface Change {
  /** '' for the object itself. Admission and validation depend on it. */
  readonly subresource: string
  /**
   * Builds the new object from the stored one; both are in the target's version. The result must share nothing with
   * `old`, except in internal changes and for the spec of a status change. Called again after a conflicting write.
   */
  build(old: KubeObject, entry: Entry): KubeObject | Promise<KubeObject>
  /**
   * Restores the fields that a subresource may not change. Both objects are in the storage version.
   * @default the kind's prepareUpdate
   */
  restrict?(object: KubeObject, old: KubeObject, now: () => string): void
  /** Replaces the kind's own validation. Returns all errors. */
  validate?(object: KubeObject, old: KubeObject, now: () => string): FieldError[]
  /** For custom resources: only the status may change. */
  readonly part?: 'status'
  /** Maximum number of attempts on conflict when the new object has no resourceVersion. @default 5 */
  readonly attempts?: number
  /** Creates the object if it does not exist. */
  create?(): Promise<WriteResult>
  /** Whether the new object is built from the latest state and therefore needs no resourceVersion. @default false */
  readonly fresh?: boolean
  /** Called after `build`: whether the result lost its resourceVersion, in which case one is required. */
  unversioned?(): boolean
  /** Called after `build`: the result's metadata.managedFields. @default the change is recorded as an update */
  managed?(): readonly unknown[] | undefined
  /** Called after `build`: the fields that were empty in the result. */
  emptied?(): readonly Emptied[] | undefined
  /** Called after `build`: whether the change gave a small object many members. @default false */
  many?(): boolean
  /** Whether this is the server's own bookkeeping, which skips admission and validation. @default false */
  readonly internal?: boolean
}

/** Subresources whose changes do not increment the generation. */
const UNCOUNTED: ReadonlySet<string> = new Set(['status', 'binding'])

/** Placeholder until the object has been read. */
const NOTHING: KubeObject = { metadata: {} }

/**
 * Whether the caller may change a Service's cluster IP. The syncer may, and so may the server for `default/kubernetes`.
 */
function decidesAddresses({ user }: Call, { metadata }: KubeObject): boolean {
  const own = metadata.name === 'kubernetes' && metadata.namespace === 'default'
  return user === SYNCER_USER || (own && user === PROCESS_USER)
}

/** @throws StatusError 400, 403, 404, 409, 422 */
export async function changeObject(core: Core, call: Call, target: Target, change: Change): Promise<WriteResult> {
  const key = keyOf(target.resource, target.namespace, target.name)
  const attempts = change.attempts ?? 5
  for (let attempt = 1; ; attempt++) {
    const entry = core.range.latest(key)
    if (entry === undefined) {
      if (change.create !== undefined) return change.create()
      throw errors.notFound(groupResource(target.resource), target.name)
    }
    const write = new Changing(core, call, target, change, entry)
    try {
      return await write.run()
    } catch (error) {
      if (!(error instanceof RevisionMismatchError)) throw error
      // A concurrent write won. Retry only if the request did not specify a resourceVersion.
      if (write.pinned || attempt >= attempts) throw errors.conflict(groupResource(target.resource), target.name)
    }
  }
}

/** The write steps for an existing object. */
class Changing extends ObjectWrite {
  readonly #change: Change
  readonly #stored: Entry
  /** The stored object, in the working version. */
  #old: KubeObject
  #request: AdmissionRequest | undefined
  /** The server's fields as the request has them. */
  readonly #sent: ObjectMeta = {}
  /** Whether the caller may change a Service's addresses. */
  #trusted = false
  /** Whether the new object specifies the resourceVersion that it is based on. */
  pinned = false
  readonly #now = (): string => timestamp(this.core.now())

  constructor(core: Core, requestCall: Call, target: Target, change: Change, entry: Entry) {
    const call = requestCall.many !== true && entryHasManyMembers(entry) ? { ...requestCall, many: true } : requestCall
    super(core, call, target, NOTHING, entry)
    this.#change = change
    this.#stored = entry
    this.#old = NOTHING
  }

  protected read(): Wait {
    const { resource } = this.target
    const entry = this.#stored
    if (entryHasManyMembers(entry)) return this.#readMany()
    const wait = waitForConversion([entry], resource, this)
    if (wait !== undefined) return waitWithoutSeat(this.call, wait).then(() => this.#built(this.#build()))
    const built = this.#build()
    if (built instanceof Promise || this.#change.many?.() === true) return this.#built(built)
    this.object = built
  }

  #build(): KubeObject | Promise<KubeObject> {
    const entry = this.#stored
    this.#old = objectOf(viewEntry(entry, this.storage))
    return this.#change.build(objectOf(viewEntry(entry, this.target.resource)), entry)
  }

  async #readMany(): Promise<void> {
    await loadLarge(this.#stored, this.call.seat)
    const wait = waitForConversion([this.#stored], this.target.resource, this)
    if (wait !== undefined) await waitWithoutSeat(this.call, wait)
    await this.#built(this.#build())
  }

  async #built(built: KubeObject | Promise<KubeObject>): Promise<void> {
    const { call } = this
    const [change, entry] = [this.#change, this.#stored]
    this.object = await built
    // The decoded object may have been evicted during the wait.
    if (entryHasManyMembers(entry)) await loadLarge(entry, call.seat)
    if (change.many?.() === true && call.many !== true) this.call = { ...call, large: true, many: true }
  }

  protected default(): void {
    const { core, target, storage, object } = this
    const { fresh = false, internal, unversioned } = this.#change
    checkIdentity(target, object)
    this.pinned = checkVersion(target, object.metadata, this.#stored, {
      unconditional: (fresh && unversioned?.() !== true) || allowsUnconditionalUpdate(storage),
      fresh,
    })
    // The server's own changes are in storage version and defaulted, and may share parts with the old object.
    this.object =
      internal === true
        ? orderFields(object, storage.info.kind, versionOf(storage))
        : prepareObject(core, target.resource, object, this.#old)
  }

  protected track(): Wait {
    const { core, call, target, object } = this
    const { fresh, internal, managed, emptied } = this.#change
    const { metadata } = object
    const stored = this.#old.metadata.managedFields
    const named = { written: metadata.managedFields, stored, emptied: emptied?.() }
    copyServerFields(this.#sent, metadata)
    keepMetadata(metadata, this.#old.metadata)
    // A patch's owner references are deduplicated only after admission.
    if (fresh !== true && internal !== true) dedupeOwners(call, object)
    if (managed !== undefined) return setManagers(metadata, managed())
    if (internal === true) return undefined
    const before = objectOf(viewEntry(this.#stored, target.resource))
    const tracked = trackWrite(core, call, target, convert(object, versionOf(target.resource)), before, named)
    if (!(tracked instanceof Promise)) return setManagers(metadata, tracked)
    return waitWithoutSeat(call, tracked).then((list) => setManagers(metadata, list))
  }

  protected admit(): Wait {
    const { core, call, target, storage, object } = this
    const { fresh, internal, subresource } = this.#change
    const old = this.#old
    // An object built from the latest state inherits that state's resourceVersion.
    if (fresh === true && old.metadata.resourceVersion !== undefined) {
      object.metadata.resourceVersion ??= old.metadata.resourceVersion
    }
    if (internal === true) return
    this.#request = {
      operation: 'UPDATE',
      verb: fresh === true ? 'patch' : 'update',
      resource: storage,
      requested: target.resource,
      subresource,
      namespace: object.metadata.namespace ?? '',
      name: target.name,
      object,
      old,
      call,
      state: stateOf(core),
    }
    copyServerFields(object.metadata, this.#sent)
    const mutating = core.admission.mutate(this.#request)
    if (mutating === undefined) return this.#finishMutation()
    return mutating.then(() => {
      checkNamespace(target.resource, target.namespace, object.metadata)
      pruneAndDefault(storage, object)
      this.#finishMutation()
    })
  }

  #finishMutation(): void {
    const { metadata } = this.object
    const { managedFields } = metadata
    keepMetadata(metadata, this.#old.metadata)
    setManagers(metadata, managedFields)
    dedupeOwners(this.call, this.object, true)
  }

  /** The server must be able to mark an object of any size as deleted. */
  protected override findSizeLimit(): number {
    return this.#change.internal === true ? Infinity : super.findSizeLimit()
  }

  protected stamp(): Wait {
    const { call, storage, object } = this
    const { subresource, restrict } = this.#change
    const old = this.#old
    const { managedFields } = object.metadata
    if (restrict !== undefined) restrict(object, old, this.#now)
    else {
      rulesOf(storage).prepareUpdate?.(object, old, this.#now)
      if (storage.custom?.hasStatus === true) keepStatus(object, old)
    }
    // Annotations increment the generation of some kinds, but never in a status update. Nor does binding a pod.
    const counts = !UNCOUNTED.has(subresource) && hasGeneration(storage)
    if (!counts || call.many !== true)
      return this.#number(counts && bumpsGeneration(storage, object, old), managedFields)
    return runStepsForTenant(call.seat, bumpsGenerationInSteps(storage, object, old)).then((bumps) =>
      this.#number(bumps, managedFields),
    )
  }

  /** @param bumps whether to increment the generation */
  #number(bumps: boolean, managedFields: readonly unknown[] | undefined): void {
    const { core, call, storage, object } = this
    const old = this.#old
    if (bumps) object.metadata.generation = (old.metadata.generation ?? 0) + 1
    object.metadata.resourceVersion = old.metadata.resourceVersion ?? ''
    setManagers(object.metadata, managedFields)
    object.metadata = orderedMeta(object.metadata)
    this.#trusted = decidesAddresses(call, object) && !isAlteredByTenant(this.#request)
    if (storage.prefix === 'core/services/' && this.#change.subresource === '') {
      this.reservation = core.services.update(object, old, { trusted: this.#trusted, dryRun: call.dryRun === true })
    }
  }

  protected check(): Wait {
    const { call, target, storage, object } = this
    if (this.#change.internal === true) return
    const rejectIfAny = (wrong: readonly FieldError[]): void =>
      throwIfInvalid(storage, object.metadata.name ?? target.name, wrong)
    const found = problems(call, target, storage, this.#change, object, this.#old, this.#trusted, this.#now)
    return found instanceof Promise ? found.then(rejectIfAny) : rejectIfAny(found)
  }

  protected approve(): Wait {
    const { call, object } = this
    if (this.#request === undefined) return
    // For objects with many members, the helper thread already added the warnings during validation.
    if (this.#change.subresource === '' && (call.many !== true || this.#trusted))
      addWarnings(call, this.target.resource, object, this.#old)
    return this.lastWord(this.#request)
  }

  protected async write(): Promise<WriteResult> {
    const { core, call, reservation } = this
    const { resource } = this.target
    const [entry, request] = [this.#stored, this.#request]
    const { key } = entry
    const form = this.finished()
    const object = form instanceof Promise ? await form : form
    const ends = isFinished(object, this.#old)
    if (entryHasManyMembers(entry)) await loadLarge(entry, call.seat)
    // Compare with the stored form, so that an object whose served form differs from it is always rewritten.
    const before = objectOf(entry)
    if (
      !ends &&
      (call.many === true
        ? await runStepsForTenant(call.seat, isSameInSteps(object, before))
        : isUnchanged(object, before) && finish(managersAreSame(object, before)))
    ) {
      reservation?.revert()
      await waitForCommit(core.range, entry)
      return written(await viewForCall(call, entry, resource))
    }
    const others = ends || request === undefined ? [] : core.admission.reserve(request)
    if (call.dryRun === true) {
      reservation?.revert()
      const result = buildUnstoredResult(object, key, entry.revision, entry.created)
      if (!ends) this.limitDryRun(result)
      return written(await viewForCall(call, result.entry, resource))
    }
    const encode = ends
      ? createReencoder(object)
      : this.limit(key, keepRawFields(createEncoder(object), key, entry.bytes))
    const type = ends ? 'delete' : 'put'
    const [after] = await core.range.write([{ type, key, expect: entry.revision, encode }, ...sideWrites(others)])
    reservation?.commit(after!.revision)
    if (ends && key.startsWith('core/services/')) core.services.deleted(object)
    const view = viewForCall(call, after!, resource)
    return written(view instanceof Promise ? await view : view)
  }
}

/** If a status subresource exists, no other endpoint may change the status. */
function keepStatus(object: KubeObject, old: KubeObject): void {
  if (Object.hasOwn(old, 'status')) object['status'] = old['status']
  else delete object['status']
}

function* isSameInSteps(object: KubeObject, before: KubeObject): Steps<boolean> {
  return (yield* isUnchangedInSteps(object, before)) && (yield* managersAreSame(object, before))
}

const managersAreSame = (object: KubeObject, before: KubeObject): Steps<boolean> =>
  sameManagers(object.metadata.managedFields, before.metadata.managedFields)

function written(entry: Entry): WriteResult {
  return { entry, object: objectOf(entry), created: false }
}

function problems(
  call: Call,
  target: Target,
  storage: ServedResource,
  change: Change,
  candidate: KubeObject,
  old: KubeObject,
  trusted: boolean,
  now: () => string,
): FieldError[] | Promise<FieldError[]> {
  // The syncer's Services are small, so they need no helper thread.
  if (call.many === true && !trusted) return manyProblems(call, target, storage, change, candidate, old, now)
  const rules = writtenRules(target.resource, storage)
  // The emptied fields describe the request body, which for a subresource is not the whole object.
  const object = change.subresource === '' ? withEmptied(candidate, change.emptied?.(), 'all') : candidate
  const meta = metadataRules(storage, rules, object)
  const wrong = validateMetadata(object.metadata, meta)
  wrong.push(...validateMetadataUpdate(object.metadata, old.metadata, meta.legacyFinalizers, wrong.length === 0))
  if (storage.custom !== undefined) {
    const found = customErrors(call, storage.custom, object, old, wrong, change.part)
    return found instanceof Promise ? found.then((list) => [...wrong, ...list]) : [...wrong, ...found]
  }
  if (change.validate !== undefined) return [...wrong, ...change.validate(object, old, now)]
  const before = trusted ? asGiven(object, old) : old
  const found = contentErrors(call, storage, rules, object, before)
  const all = (list: readonly FieldError[]): FieldError[] => [
    ...wrong,
    ...list,
    ...(rules.validateUpdate?.(object, before) ?? []),
  ]
  return found instanceof Promise ? found.then(all) : all(found)
}

/** Like {@link problems}, but validates an object with many members on the helper thread. */
async function manyProblems(
  call: Call,
  target: Target,
  { custom }: ServedResource,
  change: Change,
  object: KubeObject,
  old: KubeObject,
  now: () => string,
): Promise<FieldError[]> {
  const content = custom !== undefined || change.validate === undefined
  const { part } = change
  const warns = change.subresource === ''
  const wrong = await validateOnWorker(call, target, object, old, {
    content,
    warns,
    ...(part !== undefined && { part }),
  })
  return content ? wrong : wrong.concat(change.validate!(object, old, now))
}

/** Copies the new addresses into the old Service, so that a trusted caller passes the immutability checks. */
function asGiven(service: KubeObject, old: KubeObject): KubeObject {
  if (service.kind !== 'Service' || service['spec'] === undefined) return old
  const { clusterIP, clusterIPs, ipFamilies, healthCheckNodePort } = service['spec']
  return { ...old, spec: { ...old['spec'], clusterIP, clusterIPs, ipFamilies, healthCheckNodePort } }
}
