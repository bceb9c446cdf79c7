/** The limit on the CEL expressions of one policy or webhook configuration, which kube-apiserver does not have. */
import { forbidden, type FieldError } from '../../field.ts'
import { isSet, listOf, type Json } from '../json.ts'

/** All expressions of an object are in memory together, and each character takes about 70 bytes when it is compiled. */
export const MAX_EXPRESSION_CHARACTERS = 524_288

/** Returns an error if the expressions are too long. A stored object that exceeds the limit may be updated, but not grow. */
export function findExceededLimit(object: Json, old: Json): FieldError[] {
  const found = countCharacters(object)
  if (found <= MAX_EXPRESSION_CHARACTERS || (old !== undefined && found <= countCharacters(old))) return []
  const detail = `the expressions have ${found} characters in all, and the limit is ${MAX_EXPRESSION_CHARACTERS}; split them over several objects`
  return [forbidden(isSet(object.webhooks) ? 'webhooks' : 'spec', detail)]
}

function countCharacters({ spec, webhooks }: Json): number {
  const lists = [spec?.variables, spec?.matchConditions, spec?.validations, spec?.auditAnnotations, spec?.mutations]
  const items = [...lists, ...listOf(webhooks).map((hook) => hook?.matchConditions)].flatMap((list) => listOf(list))
  let characters = 0
  for (const item of items) {
    const { expression, messageExpression, valueExpression, applyConfiguration, jsonPatch } = item ?? {}
    for (const text of [
      expression,
      messageExpression,
      valueExpression,
      applyConfiguration?.expression,
      jsonPatch?.expression,
    ])
      if (typeof text === 'string') characters += text.length
  }
  return characters
}
