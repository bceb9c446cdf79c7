/** Tables as `kubectl get` requests them (metav1.Table). */
import type { KubeObject } from '../object.ts'

/** metav1.TableColumnDefinition. Priority 0 is always shown, 1 only in wide output. */
export interface Column {
  readonly name: string
  readonly type: string
  readonly format: string
  readonly description: string
  readonly priority: number
}

/** metav1.TableRowCondition */
export interface RowCondition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
}

/** A cell as JSON. */
export type Cell = string | number | boolean | null

export interface TableDefinition {
  /** The order of the rows of a list. @default as they are listed */
  compare?(a: KubeObject, b: KubeObject): number
  /**
   * Converts the object to upstream's internal type, from which tables and metadata-only responses are built. That type
   * has no annotations that represent fields. @default the object unchanged
   */
  internal?(object: KubeObject): KubeObject
  /** Whether the rows of an empty list are null, as with upstream's converter. @default false */
  readonly nullable?: boolean
  readonly columns: readonly Column[]
  /**
   * One cell for each column. `now` is in milliseconds, for ages. `siblings` are all objects of the response, where a
   * row depends on them (the default StorageClass).
   */
  cells(object: KubeObject, now: number, siblings?: readonly KubeObject[]): Cell[]
  conditions?(object: KubeObject): readonly RowCondition[]
}

type Spec = string | readonly [name: string, type: string, priority?: number, format?: string]

/** Columns from short forms: a name (of a string), or name, type, priority, format. `Name` is the name. */
export function columns(...specs: readonly Spec[]): readonly Column[] {
  return specs.map((spec) => {
    const [name, type = 'string', priority = 0, format = name === 'Name' ? 'name' : ''] =
      typeof spec === 'string' ? ([spec] as const) : spec
    return { name, type, format, description: '', priority }
  })
}

/** String columns that only wide output shows. */
export const wide = (...names: readonly string[]): Spec[] => names.map((name) => [name, 'string', 1] as const)
