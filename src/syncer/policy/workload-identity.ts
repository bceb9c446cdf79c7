/** The rule `workloadIdentity`, which gives each ServiceAccount of a tenant its own account on the host. */
import { isObject } from '../../machinery/json-value.ts'
import { isQualifiedName } from '../../machinery/names.ts'

export interface WorkloadIdentityRule {
  /**
   * The annotations that reach the host account, each with the patterns of its allowed values. `*` matches any string, and
   * `{name}` and `{namespace}` stand for those of the VirtualCluster. @default none
   */
  readonly annotations?: Readonly<Record<string, readonly string[]>>
}

const EXAMPLE =
  '{"annotations": {"eks.amazonaws.com/role-arn": ["arn:aws:iam::111122223333:role/{namespace}/{name}/*"]}}'

/** @throws TypeError that names the invalid field */
export function checkWorkloadIdentityRule(rule: unknown): void {
  if (!isObject(rule) || Object.keys(rule).some((key) => key !== 'annotations') || !isObject(rule['annotations'] ?? {}))
    throw new TypeError(`workloadIdentity must be an object whose only field is annotations, such as ${EXAMPLE}`)
  for (const [key, patterns] of Object.entries(rule['annotations'] ?? {})) {
    const problem = checkKey(key) ?? checkPatterns(key, patterns)
    if (problem !== undefined) throw new TypeError(`workloadIdentity.annotations[${key}] ${problem}`)
  }
}

function checkKey(key: string): string | undefined {
  if (isQualifiedName(key).length > 0) return 'is not the key of an annotation; list each key without wildcards'
  return /(?:^|\.)tenantry\.dev\//.test(key) ? 'is reserved for Tenantry; remove it' : undefined
}

function checkPatterns(key: string, patterns: unknown): string | undefined {
  if (!Array.isArray(patterns) || !patterns.every((one) => typeof one === 'string'))
    return 'must be a list of the allowed values, as strings'
  if (patterns.some((one) => /[{}]/.test(one.replaceAll(/\{(?:name|namespace)\}/g, ''))))
    return 'has an unknown variable; the variables are {name} and {namespace}'
  // A webhook of the host mounts a token of the host account with this audience.
  if (key.endsWith('/audience') && patterns.some((one) => /[*{]/.test(one)))
    return "would let tenants choose the audience of the host's API server, and so get a token for it; list the exact values"
  return undefined
}
