/** One row for each field of a VirtualCluster's spec. Every feature that treats fields differently reads this table. */
import { InvalidSpecError } from './errors.ts'

export interface FieldTraits {
  /** `untilCopied`: the field can be corrected until the fork exists, and removed at any time. */
  readonly mutable: 'always' | 'never' | 'untilCopied'
  /**
   * How the default of a class applies.
   * - `replace`: an own value replaces the default as a whole.
   * - `merge`: an own value replaces the default key by key.
   * - `creation`: the default is copied into a new spec once, because a change would stop pods, or move or delete data.
   * - `suggest`: a user must repeat the default, because the host checks permissions only for the cluster's own spec.
   * - `never`: a class cannot set the field.
   */
  readonly class: 'replace' | 'merge' | 'creation' | 'suggest' | 'never'
  /**
   * Which values the escalation policy admits under a class.
   * - `free`: any value.
   * - `granted`: any harmless value, and the other values that the class grants.
   * - `compared`: values that are no weaker than the class's. escalation/expressions.ts defines the order.
   * - `replaced`: only the class's value, if the class has one.
   */
  readonly escalation: 'free' | 'granted' | 'compared' | 'replaced'
  /** Whether a fork inherits the field. A fork gets no address, identity or destination of its source. */
  readonly fork: boolean
  /** Whether a backup that is restored under another name keeps the field. The tools of the original must ignore a copy. */
  readonly restoreAsCopy: boolean
  /** Whether a TenantryControlPlane can set the field. */
  readonly clusterApi: boolean
  /**
   * What a change does to a running cluster.
   * - `none`: the control plane and the sync continue as they are.
   * - `configure`: the engine applies the value, and restarts the control plane only if it has to.
   * - `restart`: the control plane restarts, if the field applies to its engine.
   * - `resync`: like `configure`, and the sync restarts.
   */
  readonly effect: 'none' | 'configure' | 'restart' | 'resync'
}

/**
 * crd.ts does not compile unless the rows, the schema and `VirtualClusterSpec` have the same fields.
 *
 * The Cluster API provider would recreate a VirtualCluster after its `ttl`, and the host would check the provider's
 * permissions for `from` instead of the user's.
 */
// prettier-ignore
export const FIELDS = {
  className:             { mutable: 'always',      class: 'never',    escalation: 'free',     fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  engine:                { mutable: 'always',      class: 'creation', escalation: 'free',     fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'restart' },
  worker:                { mutable: 'always',      class: 'replace',  escalation: 'compared', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  kubernetes:            { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'restart' },
  placement:             { mutable: 'never',       class: 'creation', escalation: 'free',     fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  nodes:                 { mutable: 'never',       class: 'creation', escalation: 'free',     fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  paused:                { mutable: 'always',      class: 'creation', escalation: 'free',     fork: false, restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  from:                  { mutable: 'untilCopied', class: 'suggest',  escalation: 'free',     fork: false, restoreAsCopy: false, clusterApi: false, effect: 'none' },
  nodeView:              { mutable: 'never',       class: 'creation', escalation: 'granted',  fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  weight:                { mutable: 'always',      class: 'replace',  escalation: 'granted',  fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  ttl:                   { mutable: 'always',      class: 'creation', escalation: 'free',     fork: false, restoreAsCopy: true,  clusterApi: false, effect: 'none' },
  credentialsVersion:    { mutable: 'always',      class: 'replace',  escalation: 'free',     fork: false, restoreAsCopy: true,  clusterApi: true,  effect: 'restart' },
  deletionProtection:    { mutable: 'always',      class: 'replace',  escalation: 'free',     fork: false, restoreAsCopy: false, clusterApi: true,  effect: 'none' },
  isolation:             { mutable: 'always',      class: 'merge',    escalation: 'compared', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'resync' },
  rules:                 { mutable: 'always',      class: 'merge',    escalation: 'compared', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'resync' },
  storeLimit:            { mutable: 'always',      class: 'replace',  escalation: 'compared', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'configure' },
  expose:                { mutable: 'always',      class: 'merge',    escalation: 'compared', fork: false, restoreAsCopy: false, clusterApi: true,  effect: 'configure' },
  controlPlaneResources: { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'restart' },
  serviceCIDR:           { mutable: 'never',       class: 'creation', escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  sleep:                 { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'configure' },
  backup:                { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: false, restoreAsCopy: false, clusterApi: true,  effect: 'none' },
  authentication:        { mutable: 'always',      class: 'replace',  escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'configure' },
  authenticationFrom:    { mutable: 'always',      class: 'replace',  escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'configure' },
  serviceAccountIssuer:  { mutable: 'always',      class: 'replace',  escalation: 'replaced', fork: false, restoreAsCopy: true,  clusterApi: true,  effect: 'configure' },
  audit:                 { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'configure' },
  dns:                   { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: true,  restoreAsCopy: true,  clusterApi: true,  effect: 'resync' },
  init:                  { mutable: 'always',      class: 'merge',    escalation: 'replaced', fork: false, restoreAsCopy: true,  clusterApi: true,  effect: 'none' },
  kubeconfigSecrets:     { mutable: 'always',      class: 'replace',  escalation: 'replaced', fork: false, restoreAsCopy: false, clusterApi: true,  effect: 'configure' },
} as const satisfies Record<string, FieldTraits>

export type SpecField = keyof typeof FIELDS

/** Lists the fields that have one of the values in a column, in the order of the table. */
export function listFields<C extends keyof FieldTraits>(column: C, ...values: readonly FieldTraits[C][]): string[] {
  return Object.entries<FieldTraits>(FIELDS).flatMap(([field, row]) => (values.includes(row[column]) ? [field] : []))
}

/** Returns the members of a spec, or of its schema, whose fields have one of the values in a column. */
export function selectFields<T extends object, C extends keyof FieldTraits>(
  spec: T,
  column: C,
  ...values: readonly FieldTraits[C][]
): Partial<T> {
  const fields = listFields(column, ...values)
  return Object.fromEntries(Object.entries(spec).filter(([field]) => fields.includes(field))) as Partial<T>
}

export const IMMUTABLE_FIELDS: readonly string[] = listFields('mutable', 'never')

/** Returns a string that changes with the values of the fields, such as `IMMUTABLE_FIELDS` or those with one `effect`. */
export function fingerprintFields(spec: object, fields: readonly string[]): string {
  // An object that is older than `spec.nodes` lacks the field until the host applies the default.
  const values: Readonly<Record<string, unknown>> = { nodes: 'shared', ...spec }
  return JSON.stringify(fields.map((field) => values[field]))
}

/** The CRD of a later release admits fields that this manager would otherwise ignore. @throws InvalidSpecError */
export function rejectUnknownFields(spec: object): void {
  const unknown = Object.keys(spec).find((field) => !Object.hasOwn(FIELDS, field))
  if (unknown !== undefined)
    throw new InvalidSpecError(
      `spec.${unknown} is a field of a later release; upgrade the manager, or remove the field`,
      { fields: [unknown] },
    )
}
