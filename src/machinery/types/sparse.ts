/** Views of the generated types for code that builds objects, which leaves out what Go would write as empty. */
import type { Condition } from '../conditions.ts'
import type { KubeObject } from '../object.ts'

/** The fields that Go always writes, even as `null` or `{}`. Validation requires a selector and a preference. */
type EmptyKeys<T> = Exclude<
  { [K in keyof T]-?: null extends T[K] ? K : object extends T[K] ? K : never }[keyof T],
  'selector' | 'preference'
>

/** `T` with those fields optional at every depth. Enums are strings, and all kinds share one type of condition. */
export type Sparse<T> = T extends string
  ? string
  : T extends readonly (infer Item)[]
    ? (Item extends { type: string; status: string; lastTransitionTime: unknown } ? Condition : Sparse<Item>)[]
    : T extends object
      ? string extends keyof T
        ? T
        : { [K in keyof Omit<T, EmptyKeys<T>>]: Sparse<T[K]> } & { [K in EmptyKeys<T>]?: Sparse<T[K]> }
      : T

/** An object of the generated kind `T`, whose status may be missing. */
export interface SparseObject<T extends { spec: unknown; status: unknown }> extends KubeObject {
  spec: Sparse<T['spec']>
  status?: Sparse<T['status']>
}
