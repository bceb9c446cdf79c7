/**
 * CEL as Kubernetes uses it: expressions are parsed and type-checked once, then evaluated many times against JSON under
 * a cost budget. Pure: no clock and no I/O. The only external dependency, authorization, is passed as a value.
 *
 * Guarantees:
 * - An evaluation never throws and never exceeds its budget: every step, comprehension and library call is charged
 *   before it runs. Regular expressions run in linear time.
 * - Compiled programs hold no evaluation state and may be shared by all clusters of a process.
 * - Input values are never changed. Output values are JSON once passed through `toJson`.
 *
 * CEL is implemented here because API responses contain cel-go's messages and costs, and no Node library reproduces
 * either. An expression compiles to closures with the shape of cel-go's plan, because costs follow the plan: a chain of
 * selects is one attribute, and constants are free. Errors are values, so that `&&`, `||` and comprehensions absorb
 * them without exceptions. Data is wrapped, never copied. Upstream's cost units are coarse (comparing two lists of
 * strings costs a tenth of their length), so actual work is counted as well, and exhausting either limit ends the
 * evaluation. `re2js` parses regular expressions, which run on a built-in automaton that counts its steps.
 *
 * `testdata/results.jsonl` holds the results of Kubernetes' own CEL for 1,600 expressions: value or error, type,
 * issues, runtime cost and estimated cost. `scripts/cel-oracle.ts` records them again. Known differences: only the
 * first syntax error is reported, and maps iterate in the order of the data.
 */

/** A declared type. `object` looks its fields up lazily, so that recursive and large types cost nothing. */
export type CelType =
  | {
      readonly kind:
        | 'dyn'
        | 'bool'
        | 'int'
        | 'uint'
        | 'double'
        | 'string'
        | 'bytes'
        | 'null'
        | 'timestamp'
        | 'duration'
        | 'type'
      /**
       * For strings and bytes, the maximum length in characters. For timestamps, durations and int-or-string, that of
       * their string form.
       */
      readonly maxLength?: number
    }
  | {
      readonly kind: 'list'
      readonly item: CelType
      readonly listType?: 'atomic' | 'set' | 'map'
      readonly keys?: readonly string[]
      readonly maxItems?: number
    }
  | {
      readonly kind: 'map'
      readonly key: CelType
      readonly value: CelType
      readonly maxItems?: number
      /** Whether cost estimation knows the type of a value that is read as a field: `map.name`. @default false */
      readonly members?: boolean
    }
  | { readonly kind: 'optional'; readonly value: CelType }
  /** `name` is used in messages. `field` returns undefined for an unknown field (names are CEL-escaped). */
  | { readonly kind: 'object'; readonly name: string; field(name: string): CelType | undefined }
  /** A type of a library: `kubernetes.authorization.Authorizer`, `kubernetes.Quantity`, `net.IP` … */
  | { readonly kind: 'opaque'; readonly name: string }

/** Selects one of Kubernetes' CEL environments, which differ in their libraries. */
export type CelProfile = 'schema' | 'admission' | 'mutation' | 'authentication' | 'devices'

export interface CompileOptions {
  readonly profile: CelProfile
  readonly variables: ReadonlyMap<string, CelType>
  /** The size that `worstCost` assumes for strings, lists and maps without a known limit. @default unbounded */
  readonly assumedSize?: number
}

/**
 * `issues` is upstream's message for all issues: `ERROR: <input>:1:5: undeclared reference to 'x' …`. With `stage:
 * 'program'` it is the text that upstream prints after `program instantiation failed: ` (an inconvertible constant or
 * an invalid pattern).
 */
export type Compiled =
  | { readonly ok: true; readonly program: CelProgram }
  | { readonly ok: false; readonly issues: string; readonly stage?: 'program' }

export interface CelProgram {
  /** The type of the result. */
  readonly type: CelType
  /** Variables that the expression mentions: `oldSelf`, `authorizer` … */
  readonly uses: ReadonlySet<string>
  /** Upper bound of the cost, from the declared types and their limits; Infinity when unbounded. */
  readonly worstCost: number
  /** A variable that is declared and not given is an error when it is read. */
  evaluate(values: CelValues, budget: CelBudget): CelResult
}

export const COMPUTE: unique symbol = Symbol('compute')

/** Values by variable: JSON typed by the declaration, or a value of a library. */
export interface CelValues {
  readonly [name: string]: unknown
  /** Computes a variable that has no value when an evaluation reads it, and at the cost of that evaluation. */
  readonly [COMPUTE]?: (name: string, budget: CelBudget) => CelResult | undefined
}

/** The remaining cost budget. The evaluations of one object share it and subtract from `left`. */
export interface CelBudget {
  /** Upstream's cost units. */
  left: number
  /** Limit of one evaluation. @default 1 000 000 */
  readonly perCall?: number
  /** The work of all evaluations so far that upstream's cost does not count: see context.ts. @default 0 */
  work?: number
}

export type CelResult =
  | { readonly ok: true; readonly value: unknown; readonly cost: number }
  /** `budget`: the shared budget is used up. `cost`: this evaluation's own limit. `runtime`: the expression failed. */
  | { readonly ok: false; readonly error: string; readonly kind: 'budget' | 'cost' | 'runtime'; readonly cost: number }

/** The backend of the `authorizer` variable. Returns the decision and its reason. */
export interface CelAuthorizer {
  authorize(attributes: {
    readonly user?: { readonly namespace: string; readonly serviceAccount: string }
    readonly verb: string
    readonly path?: string
    readonly group?: string
    readonly resource?: string
    readonly subresource?: string
    readonly namespace?: string
    readonly name?: string
    readonly fieldSelector?: string
    readonly labelSelector?: string
  }): { readonly allowed: boolean; readonly reason: string; readonly error?: string }
}
