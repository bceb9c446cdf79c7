/** The interface of a subresource: a view of its parent object with its own verbs. */
import type { Api, Call, StoredObject, Target } from '../contract.ts'
import type { FieldError } from '../../machinery/field.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Core } from './core.ts'

export type Created = Awaited<ReturnType<Api['create']>>

/** Objects are in the target's version unless a member specifies the storage version. */
export interface Subresource {
  /** The representation that get returns. @default the object itself */
  view?(parent: KubeObject, target: Target): KubeObject
  /** Returns the parent after a write of the view. `parent` is a private copy. @default the view is the object */
  merge?(parent: KubeObject, view: KubeObject, target: Target): KubeObject
  /**
   * Restores the fields that this subresource may not change, in the storage version. `now` returns the current
   * timestamp.
   */
  restrict?(object: KubeObject, old: KubeObject, target: Target, now: () => string): void
  /** For custom resources: only the status may change. */
  readonly part?: 'status'
  /**
   * Returns all errors in the change of a built-in object, in the storage version. `now` returns the current timestamp.
   * @default validated as an update of the whole object
   */
  validate?(object: KubeObject, old: KubeObject, target: Target, now: () => string): FieldError[]
  create?(core: Core, call: Call, target: Target, object: KubeObject): Promise<Created>
  /** Replaces get, for a subresource that is more than a view. */
  get?(core: Core, call: Call, target: Target): StoredObject
}

/** Finds the subresource of a target; undefined for the object itself. @throws StatusError 404 */
export type SubresourceFinder = (target: Target) => Subresource | undefined
