/**
 * Builds the validations of the escalation policy without `spec.variables`. Each expression then needs its own table of
 * classes, so it gets only the fields that it reads. A validation that is still too long is split by ranges of class names.
 */
import { VARIABLES_UNTYPED, type Validation } from './cel.ts'
import { EMPTY_TABLE, sortByName, type ClassTable } from './class-expressions.ts'
import { formatCelLiteral } from './defaults.ts'
import { buildVariables, VALIDATIONS } from './expressions.ts'
import { MAX_EXPRESSION_CHARACTERS } from './fit-classes.ts'
import { buildInlineTable } from './inline-table.ts'
import { indexVariables, inlineValidation, listReferences, type Variables } from './inline-variables.ts'

/** The variables through which all others read the defaults of a class. */
const SPECS = ['defaultSpec', 'oldSpec', 'newSpec']
const SPEC_READ = new RegExp(String.raw`\.(?:${SPECS.join('|')})\b(?:\.\??(\w+)\b(?!\())?`, 'g')

type Classes = ClassTable['valid']

interface Usage {
  /** The fields of the spec that a validation reads, or undefined if it reads a spec as a whole. */
  readonly fields: readonly string[] | undefined
  /** Whether it tells a class without these fields from a class that does not exist. */
  readonly needsAllClasses: boolean
}

function findUsage({ expression, messageExpression = '' }: Validation, variables: Variables): Usage {
  const texts = new Set([expression, messageExpression])
  for (const text of texts)
    for (const name of listReferences(text)) if (!SPECS.includes(name)) texts.add(variables.get(name)!)
  const all = [...texts].join(' ')
  const fields = [...all.matchAll(SPEC_READ)].map(([, field]) => field)
  return {
    fields: fields.every((field) => field !== undefined) ? fields : undefined,
    needsAllClasses: listReferences(all).includes('classes'),
  }
}

function selectUsed(classes: Classes, { fields, needsAllClasses }: Usage): Classes {
  return classes.flatMap((entry) => {
    const used = Object.entries(entry.defaults).filter(([field]) => fields?.includes(field) ?? true)
    return used.length > 0 || needsAllClasses ? [{ ...entry, defaults: Object.fromEntries(used) }] : []
  })
}

const isParsable = ({ expression, messageExpression = '' }: Validation): boolean =>
  Math.max(expression.length, messageExpression.length) <= MAX_EXPRESSION_CHARACTERS

/** @param defaults the result of `formatCelLiteral` */
export function buildInlineValidations(defaults: string, table: ClassTable = EMPTY_TABLE): Validation[] {
  const withoutData = indexVariables(buildVariables('{}'))
  return VALIDATIONS.flatMap((validation) => {
    const usage = findUsage(validation, withoutData)
    const withoutClasses = buildVariables(defaults, EMPTY_TABLE, usage.fields)
    // Every name is in exactly one range, including the empty name and that of an unknown class.
    const split = (valid: Classes, bounds: readonly string[]): Validation[] => {
      const variables = indexVariables([...withoutClasses, ...buildInlineTable({ ...table, valid })])
      const guard = bounds.map((bound) => `${VARIABLES_UNTYPED}.newClassName ${bound}`).join(' && ')
      const whole = inlineValidation(validation, variables, guard === '' ? undefined : guard)
      if (valid.length <= 1 || isParsable(whole)) return [whole]
      const middle = Math.floor(valid.length / 2)
      const name = formatCelLiteral(valid[middle]!.name)
      return [
        ...split(valid.slice(0, middle), [...bounds, `< ${name}`]),
        ...split(valid.slice(middle), [...bounds, `>= ${name}`]),
      ]
    }
    return split(selectUsed(sortByName(table.valid), usage), [])
  })
}
