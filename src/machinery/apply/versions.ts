/** Version conversion for apply: a field set can be compared only with an object of the same API version. */
import type { KubeObject } from '../object.ts'
import type { Schema } from './schema.ts'

/** An object with its schema. */
export interface Typed {
  readonly object: KubeObject
  readonly schema: Schema
  readonly apiVersion: string
}

/** Converts objects of one kind between versions. */
export interface Versions {
  /** Returns undefined if the version no longer exists, in which case its managed fields are dropped. */
  convert(typed: Typed, apiVersion: string): Typed | undefined
}
