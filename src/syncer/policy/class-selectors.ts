/** The host rule `classSelectors`: classes that are offered by label, in addition to those that are offered by name. */
import { isObject } from '../../machinery/json-value.ts'
import { labelSelectorOf, type LabelSelectorObject } from '../../machinery/selector/labels.ts'

const CLASS_RULES = [
  'storageClasses',
  'ingressClasses',
  'gatewayClasses',
  'volumeAttributesClasses',
  'volumeSnapshotClasses',
  'deviceClasses',
  'priorityClasses',
  'runtimeClasses',
] as const

/** A rule that lists classes by name. */
export type ClassRule = (typeof CLASS_RULES)[number]
export type ClassSelectors = Readonly<Partial<Record<ClassRule, LabelSelectorObject>>>

const isStrings = (values: unknown): boolean => Array.isArray(values) && values.every((one) => typeof one === 'string')

const isExpression = (value: unknown): boolean =>
  isObject(value) && isStrings([value['key'], value['operator']]) && isStrings(value['values'] ?? [])

/** An unknown field is an error, because a selector without requirements selects every class. */
function isSelector(value: unknown): value is LabelSelectorObject {
  if (!isObject(value)) return false
  const { matchLabels = {}, matchExpressions = [], ...others } = value
  if (Object.keys(others).length > 0 || !isObject(matchLabels) || !Array.isArray(matchExpressions)) return false
  return isStrings(Object.values(matchLabels)) && matchExpressions.every(isExpression)
}

/** @throws TypeError that names the invalid field */
export function checkClassSelectors(selectors: unknown): void {
  if (!isObject(selectors))
    throw new TypeError(
      'classSelectors must be an object, such as {"storageClasses": {"matchLabels": {"tier": "gold"}}}',
    )
  for (const [key, selector] of Object.entries(selectors)) {
    if (!CLASS_RULES.includes(key as ClassRule))
      throw new TypeError(`classSelectors has an unknown field ${key}; the fields are ${CLASS_RULES.join(', ')}`)
    if (!isSelector(selector))
      throw new TypeError(
        `classSelectors.${key} must be a label selector with matchLabels or matchExpressions, whose values are strings`,
      )
    try {
      labelSelectorOf(selector)
    } catch (error) {
      throw new TypeError(`classSelectors.${key}: ${(error as Error).message}`, { cause: error })
    }
  }
}
