/** Validates and defaults `quota` and `limits` of `spec.isolation` with the rules of ResourceQuota and LimitRange. */
import type { ClusterQuota } from '../../apiserver/cluster-quota/contract.ts'
import type { FieldError } from '../../machinery/field.ts'
import { limitRangeRules, resourceQuotaRules } from '../../machinery/kinds/core/limits.ts'
import type { KindRules } from '../../machinery/kinds/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { canonicalQuantity } from '../../machinery/quantity.ts'
import { isCounted } from '../../machinery/quota/usage.ts'

type QuotaAndLimits = Pick<ClusterQuota, 'quota' | 'limits'>

/** An empty quota or list of limits is omitted from the result. @throws Error that names the invalid field */
export function validateQuotaAndLimits({ quota, limits }: QuotaAndLimits): QuotaAndLimits {
  const hard = toQuantities(quota ?? {}, 'quota')
  for (const name of Object.keys(hard))
    if (!isCounted(name))
      throw new Error(`quota[${name}]: unknown resource name; see "Resource Quotas" in the Kubernetes documentation`)
  const items = (limits ?? []).map((item, i) =>
    Object.fromEntries(
      Object.entries(item).map(([key, value]) => [
        key,
        key === 'type' ? value : toQuantities(value as object, `limits[${i}].${key}`),
      ]),
    ),
  )
  const quotaSpec = validateAs(resourceQuotaRules, { hard }, 'spec.hard', 'quota')
  const rangeSpec = validateAs(limitRangeRules, { limits: items }, 'spec.limits', 'limits')
  return {
    ...(Object.keys(hard).length > 0 && { quota: quotaSpec.hard }),
    ...(items.length > 0 && { limits: rangeSpec.limits }),
  }
}

/** Converts to canonical quantity strings, because YAML yields numbers for plain amounts. */
function toQuantities(given: object, path: string): Record<string, string> {
  return Object.fromEntries(
    Object.entries(given).map(([name, value]) => {
      const text = canonicalQuantity(String(value))
      if (text === undefined)
        throw new Error(`${path}[${name}]: "${String(value)}" is not a quantity, such as 10, 500m or 2Gi`)
      return [name, text]
    }),
  )
}

function validateAs(rules: KindRules, spec: object, field: string, displayName: string): KubeObject['spec'] {
  const object: KubeObject = { metadata: {}, spec }
  rules.defaults?.(object, () => '')
  const errors = (rules.validate?.(object) ?? []) as readonly FieldError[]
  if (errors.length > 0)
    throw new Error(errors.map(({ field: at, message }) => `${at.replace(field, displayName)}: ${message}`).join('; '))
  return object['spec']
}
