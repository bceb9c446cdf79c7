/** The steps that every write runs, in order. A write can yield to other tenants between steps. */
import type { Call, ServedResource, StoredObject, Target, WriteResult } from '../../contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Encoded, Entry } from '../../../store/contract.ts'
import type { AdmissionRequest } from '../../admission/contract.ts'
import type { Core } from '../core.ts'
import { yieldIfLarge, waitWithoutSeat } from '../core.ts'
import type { Reservation } from '../services/draft.ts'
import { prepareJson } from '../stored.ts'
import { formOf, workingVersion } from '../versions/convert.ts'
import {
  MAX_DECODED_BYTES,
  DecodedSizeError,
  exceedsJsonSize,
  exceedsSize,
  measureJson,
} from '../../../machinery/codec/decoded-size.ts'

/** The steps before the write itself, in their order. */
const STEPS = ['read', 'default', 'track', 'admit', 'measure', 'stamp', 'check', 'approve'] as const

/** A step returns a promise only if it has to wait. */
export type Wait = Promise<void> | void

/**
 * One write of one object. Each step works on the result of the previous steps. `create.ts` implements the steps for a
 * new object, and `change.ts` for an existing one.
 */
export abstract class ObjectWrite {
  protected readonly core: Core
  protected call: Call
  protected readonly target: Target
  /** The stored entry that the write is based on. Undefined for a create. */
  protected readonly entry: Entry | undefined
  /** The resource in whose version the steps work. */
  protected readonly storage: ServedResource
  /** The object being written. It shares nothing with other objects, except where `Change` allows it. */
  protected object: KubeObject
  /** The IPs and ports that a Service has reserved for this write. */
  protected reservation: Reservation | undefined

  constructor(core: Core, call: Call, target: Target, object: KubeObject, entry?: Entry) {
    this.core = core
    this.call = call
    this.target = target
    this.entry = entry
    this.storage = workingVersion(core, target.resource)
    this.object = object
    this.reservation = undefined
  }

  /** Obtains the object from the request, or by applying a change to the stored object. */
  protected abstract read(): Wait
  /** Checks the object against the URL, converts it to the working version, and applies defaults and kept metadata. */
  protected abstract default(): Wait
  /** Updates metadata.managedFields. */
  protected abstract track(): Wait
  /** Runs mutating admission. */
  protected abstract admit(): Wait
  /** Rejects an object that patches, defaults or admission made too large, before it is serialized. */
  protected measure(): Wait {
    // Managed fields are often not decoded. The encoder counts them.
    const { metadata, ...content } = this.object
    const parts = [content, metadata.labels, metadata.annotations, metadata.ownerReferences, metadata.finalizers]
    if (exceedsSize(parts, MAX_DECODED_BYTES) && exceedsSize(parts, this.findSizeLimit()))
      throw new DecodedSizeError(this.#subject)
  }
  /** Sets the server-owned fields: names, timestamps, generation and addresses. */
  protected abstract stamp(): Wait
  /** Validates the object. @throws StatusError 422 */
  protected abstract check(): Wait
  /** Adds warnings, then runs validating admission and, for Services, the request to the host. */
  protected abstract approve(): Wait
  /** Writes the object and admission's side writes to the keyspace in one transaction. */
  protected abstract write(): Promise<WriteResult>

  /** @throws StatusError, RevisionMismatchError */
  async run(): Promise<WriteResult> {
    try {
      for (const step of STEPS) {
        const wait = this[step]()
        if (wait !== undefined) await wait
        const pause = yieldIfLarge(this.call, this.entry)
        if (pause !== undefined) await pause
      }
      return await this.write()
    } catch (error) {
      this.reservation?.revert()
      throw error
    }
  }

  protected lastWord(request: AdmissionRequest): Wait {
    const { call, core, reservation } = this
    if (reservation?.request === undefined) return core.admission.validate(request)
    return waitWithoutSeat(call, reservation.request(call)).then(() => core.admission.validate(request))
  }

  get #subject(): string {
    return `the resulting ${this.storage.info.kind}`
  }

  /** A stored object past the bound can be updated but not grow. */
  protected findSizeLimit(): number {
    return Math.max(MAX_DECODED_BYTES, this.entry === undefined ? 0 : measureJson(this.entry.bytes))
  }

  /** Wraps an encoder so that it rejects a write that exceeds the size of an object or the cluster's store limit. */
  protected limit(key: string, encode: (revision: number) => Encoded): (revision: number) => Encoded {
    const bounded = (revision: number): Encoded => {
      const encoded = encode(revision)
      if (exceedsJsonSize(encoded.bytes, MAX_DECODED_BYTES) && exceedsJsonSize(encoded.bytes, this.findSizeLimit()))
        throw new DecodedSizeError(this.#subject)
      return encoded
    }
    return this.core.limiter?.guard(this.call, this.target, key, this.entry, bounded) ?? bounded
  }

  /** Rejects a dry run whose write would exceed the store limit. @throws StatusError 403 */
  protected limitDryRun({ entry, object }: StoredObject): void {
    this.limit(entry.key, () => ({ bytes: entry.bytes, object }))(entry.revision)
  }

  /** The finished object as it is stored. */
  protected finished(): KubeObject | Promise<KubeObject> {
    const { call } = this
    const form = formOf(this.object, this.storage)
    if (form instanceof Promise) return waitWithoutSeat(call, form).then((object) => this.#withTexts(object))
    return call.many === true ? this.#withTexts(form) : form
  }

  async #withTexts(object: KubeObject): Promise<KubeObject> {
    if (this.call.many === true) await prepareJson(object, this.call.seat)
    return object
  }
}
