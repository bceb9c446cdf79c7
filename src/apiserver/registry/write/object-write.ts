/** The way of every write: its steps, their order, and that others have their turn between them. */
import type { Call, ServedResource, StoredObject, Target, WriteResult } from '../../contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Encoded, Entry } from '../../../store/contract.ts'
import type { AdmissionRequest } from '../../admission/contract.ts'
import type { Core } from '../core.ts'
import { yieldIfLarge, outside } from '../core.ts'
import type { Reservation } from '../services/draft.ts'
import { prepareJson } from '../stored.ts'
import { formOf, workingVersion } from '../versions/convert.ts'

/** The steps before the write itself, in their order. */
const STEPS = ['read', 'default', 'track', 'admit', 'stamp', 'check', 'approve'] as const

/** A promise where a step has to wait: others make none. */
export type Wait = Promise<void> | void

/**
 * One write of one object. Each step works on what those before it have made. `create.ts` says what they are for a new
 * object, `change.ts` for a stored one.
 */
export abstract class ObjectWrite {
  protected readonly core: Core
  protected call: Call
  protected readonly target: Target
  /** What it is made from. Absent for a new one. */
  protected readonly entry: Entry | undefined
  /** The resource in whose version the steps work. */
  protected readonly storage: ServedResource
  /** What is written: nobody else's, as far as `Change` does not say otherwise. */
  protected object: KubeObject
  /** What a Service has taken for this write. */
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

  /** What was sent, or what a change makes of what is stored. */
  protected abstract read(): Wait
  /** It is about what the URL names; in the working version, with defaults, and with the metadata that stays. */
  protected abstract default(): Wait
  /** Who manages which of its fields. */
  protected abstract track(): Wait
  /** What admission makes of it. */
  protected abstract admit(): Wait
  /** What is the server's own to say: names, times, generations, addresses. */
  protected abstract stamp(): Wait
  /** Everything wrong with it. @throws StatusError 422 */
  protected abstract check(): Wait
  /** Warnings; then who has the last word: validating admission, and for Services the host. */
  protected abstract approve(): Wait
  /** One write to the range, together with what admission writes along. */
  protected abstract write(): Promise<WriteResult>

  /** @throws StatusError, RevisionMismatch */
  async run(): Promise<WriteResult> {
    try {
      for (const step of STEPS) {
        const wait = this[step]()
        if (wait !== undefined) await wait
        const turn = yieldIfLarge(this.call, this.entry)
        if (turn !== undefined) await turn
      }
      return await this.write()
    } catch (error) {
      this.reservation?.revert()
      throw error
    }
  }

  protected lastWord(request: AdmissionRequest): Wait {
    const { call, core, reservation } = this
    if (reservation?.ask === undefined) return core.admission.validate(request)
    return outside(call, reservation.ask(call)).then(() => core.admission.validate(request))
  }

  /** Makes an encoder reject the write if it exceeds the cluster's store limit. */
  protected limit(key: string, encode: (revision: number) => Encoded): (revision: number) => Encoded {
    return this.core.limiter?.guard(this.call, this.target, key, this.entry, encode) ?? encode
  }

  /** Rejects a dry run whose write would exceed the store limit. @throws StatusError 403 */
  protected limitDryRun({ entry, object }: StoredObject): void {
    this.limit(entry.key, () => ({ bytes: entry.bytes, object }))(entry.revision)
  }

  /** The finished object as it is stored. */
  protected finished(): KubeObject | Promise<KubeObject> {
    const { call } = this
    const form = formOf(this.object, this.storage)
    if (form instanceof Promise) return outside(call, form).then((object) => this.#withTexts(object))
    return call.many === true ? this.#withTexts(form) : form
  }

  async #withTexts(object: KubeObject): Promise<KubeObject> {
    if (this.call.many === true) await prepareJson(object, this.call.seat)
    return object
  }
}
