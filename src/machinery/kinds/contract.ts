/**
 * The handwritten rules of each kind: defaulting, preparation and validation.
 *
 * All functions are pure. `object` arguments of `defaults`, `prepareCreate` and
 * `prepareUpdate` are private copies that the function changes in place; `old` is
 * shared and must not be touched.
 */
import type { FieldError } from '../field.ts'
import type { KubeObject } from '../object.ts'
import type { Steps } from '../schema/steps.ts'

/**
 * The validation rule for a name. `path` is the RBAC rule: no `/` or `%`, and not `.` or `..`. `longname` is upstream's
 * declarative rule for subdomains, which checks only the generated name.
 */
export type NameRule = 'dns1123subdomain' | 'longname' | 'dns1123label' | 'dns1035label' | 'path'

/** A custom name rule: returns the errors in an object's name. */
export type NameCheck = (name: string, object: KubeObject) => string[]

/** The rules of a kind in addition to the type table. Every field is optional; by default only the table applies. */
export interface KindRules<T extends KubeObject = KubeObject> {
  /** @default 'dns1123subdomain' */
  readonly name?: NameRule | NameCheck
  /** Whether a name generated from `generateName` gets a random suffix. @default true */
  readonly suffixedNames?: boolean
  /** Whether finalizers without a domain must be Kubernetes' own. @default true */
  readonly legacyFinalizers?: boolean
  /**
   * Fills in what the API defaults, as upstream's defaulting functions do. Idempotent. `now` is the current time in the
   * format of metadata timestamps.
   */
  defaults?(object: T, now: () => string): void
  /**
   * The part of `defaults` that a status needs when the spec is already defaulted. A kind that defines it must default
   * its spec from the spec alone. @default all of `defaults`
   */
  defaultStatus?(object: T): void
  /**
   * Sets what only the server may set on create (clears status, …). After defaults, before validation; uid and
   * creationTimestamp are set.
   */
  prepareCreate?(object: T): void
  /** The last step of a create, after validation: what upstream changes when it reads the new object back. */
  settle?(object: T): void
  /** Restores what this write may not change (status on the main endpoint, …). */
  prepareUpdate?(object: T, old: T, now: () => string): void
  /**
   * Restores what a write of the `status` subresource may not change. `now` is the current timestamp.
   * @default restores the stored spec
   */
  prepareStatus?(object: T, old: T, now: () => string): void
  /**
   * Returns all errors of an object, in upstream's order. The caller validates metadata. On updates, `old` is the
   * stored object: unchanged parts are accepted, and create-only rules are skipped.
   */
  validate?(object: T, old?: T): FieldError[]
  /** Replaces `validate` for kinds whose validation can take long. */
  validateInSteps?(object: T, old?: T): Steps<FieldError[]>
  /** Returns the errors of an update in addition to `validate`: immutable fields and invalid transitions. */
  validateUpdate?(object: T, old: T): FieldError[]
  /** For the `status` subresource. `now` is the current timestamp. @default nothing beyond the table */
  validateStatus?(object: T, old: T, now: () => string): FieldError[]
  /** `metadata.generation` grows when this differs. @default everything except metadata and status; false: the kind has no generation */
  generation?: false | ((object: T) => unknown)
  /** Whether an update without resourceVersion is allowed. @default true for built-in kinds */
  readonly unconditionalUpdate?: boolean
  /** Whether PUT to a missing name creates it. @default false */
  readonly createOnUpdate?: boolean
  /** Selectable fields beyond metadata.name and metadata.namespace: `spec.nodeName` → its value as a string. */
  readonly fields?: Readonly<Record<string, (object: T) => string>>
  /** Rules by API group, which replace these for objects written through that group. */
  readonly through?: Readonly<Record<string, KindRules>>
  /** Warnings for a create, computed before validation. They are returned even if the create is rejected. */
  earlyWarnings?(object: T): string[]
  /** Warnings for a create or update. */
  warnings?(object: T, old: T | undefined): string[]
}
