/**
 * The jobs of the worker thread for objects with very many members. Objects cross the thread boundary as JSON strings,
 * which are cheap to pass; byte arrays are transferred to the thread.
 *
 * From 4,000 members on, all per-member work (decoding, normalization, pruning, patches, apply, managed fields,
 * validation, YAML and protobuf responses) runs on the thread, with the same functions. The event loop parses and
 * serializes the JSON in steps (`codec/json-steps.ts`), within the tenant's time slices. Cloning an object to the
 * thread would cost the event loop as much as building it. The process has one thread, started on demand and shared
 * fairly among tenants. Conversion webhooks and admission policies process such objects on the event loop.
 *
 * JavaScript enumerates all keys of an object at once, so the keys of very wide objects are cached while parsing
 * (`codec/key-cache.ts`), and such an object cannot gain keys. The objects that the registry modifies (the root, metadata,
 * labels and similar) stay extensible. Errors that quote megabytes are also serialized in steps.
 */
import type { Emptied } from '../../machinery/codec/normalize.ts'
import type { FieldError } from '../../machinery/field.ts'
import type { Status } from '../../machinery/status.ts'
import type { Call, PatchType } from '../contract.ts'

export type OutputFormat = 'json' | 'yaml' | 'protobuf' | 'pretty'

/** A {@link Target} in a form that the thread, which has no cluster state, can resolve. */
export interface JobTarget {
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly subresource?: string
  readonly namespace: string
  readonly name: string
  /** For a custom resource: the edition of its CRD (CustomResource.edition). */
  readonly edition?: string
}

/** The field manager and time under which a write is recorded. */
export interface ManagerInfo {
  readonly manager: string
  /** Milliseconds since the epoch. */
  readonly now: number
}

export type Validation = Call['fieldValidation']

/** The input and output of each job. A StatusError is rethrown as a StatusError on the main thread. */
export interface Jobs {
  /** Decodes, prunes and defaults a request object. */
  decode: {
    input: {
      readonly place: JobTarget
      readonly bytes: Uint8Array
      readonly mediaType: string
      /** Milliseconds since the epoch. */
      readonly now: number
      /** Whether to report unknown fields. */
      readonly unknown: boolean
    }
    output: {
      readonly text: string
      readonly problems: readonly string[]
      readonly emptied: readonly Emptied[] | undefined
    }
  }
  /** Decodes a patch body. @throws StatusError 400 */
  decodePatch: {
    input: { readonly bytes: Uint8Array; readonly type: PatchType }
    output: { readonly text: string; readonly problems: readonly string[] }
  }
  /** Applies a patch, then prunes and defaults the result. */
  patch: {
    input: {
      /** Milliseconds since the epoch. */
      readonly now: number
      readonly place: JobTarget
      readonly type: Exclude<PatchType, 'apply'>
      readonly before: string
      readonly body: string
      readonly validation: Validation
    }
    output: {
      readonly text: string
      readonly emptied: readonly Emptied[] | undefined
      readonly warnings: readonly string[]
    }
  }
  /** Runs server-side apply. Returns the pruned and defaulted object and its managed fields. */
  apply: {
    input: ManagerInfo & {
      readonly place: JobTarget
      /** Undefined if the apply creates the object. */
      readonly before: string | undefined
      readonly config: string
      readonly force: boolean
      readonly validation: Validation
    }
    output: { readonly text: string; readonly list: string | undefined; readonly warnings: readonly string[] }
  }
  /** Computes the managed fields after a write other than apply. */
  track: {
    input: ManagerInfo & {
      readonly place: JobTarget
      readonly text: string
      readonly old: string | undefined
      readonly written: string | undefined
      readonly stored: string | undefined
      readonly emptied: readonly Emptied[] | undefined
    }
    output: string | undefined
  }
  /** Validates an object. */
  check: {
    input: {
      /** The resource through which the object was written. */
      readonly place: JobTarget
      readonly text: string
      readonly old: string | undefined
      /** Whether to validate more than the metadata. */
      readonly content: boolean
      /** Whether to compute warnings for a valid object. */
      readonly warns: boolean
      /** For custom resources: only the status may have changed. */
      readonly part?: 'status'
    }
    output: { readonly errors: FieldError[]; readonly warnings: readonly string[] }
  }
  /** Renders an object in another format. */
  render: {
    input: {
      readonly text: string
      readonly form: OutputFormat
      /** Renders a list item, with (`typed`) or without (`bare`) its kind. @default a standalone object */
      readonly item?: 'typed' | 'bare'
    }
    output: Uint8Array
  }
}

export type JobName = keyof Jobs

export interface Request {
  readonly id: number
  readonly job: JobName
  readonly input: Jobs[JobName]['input']
}

export type Reply =
  | { readonly id: number; readonly output: Jobs[JobName]['output'] }
  | { readonly id: number; readonly status: Status }
  | { readonly id: number; readonly failure: string }
