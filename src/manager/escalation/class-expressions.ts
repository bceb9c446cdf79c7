/**
 * The part of the escalation policy that concerns classes. It merges the class into the three specs that expressions.ts
 * compares, as api/effective-spec.ts does, so that the class takes the place of the manager's defaults.
 *
 * The installed policy knows no class. class-policy.ts fills in the table.
 */
import type { LabelRequirement, LabelSelector } from '../../machinery/selector/labels.ts'
import { RULE_TYPES } from '../../syncer/policy/rule-validation.ts'
import { AUTHENTICATION_FIELDS, SECTIONS, SPEC_FIELDS } from '../api/effective-spec.ts'
import { listFields } from '../api/fields.ts'
import { deny, ESCALATE_HINT, named, VARIABLES_UNTYPED, type NamedExpression, type Validation } from './cel.ts'
import { formatCelLiteral } from './defaults.ts'

interface ClassEntry {
  readonly name: string
  readonly selector: LabelSelector
}

export interface ClassTable {
  readonly valid: readonly (ClassEntry & { readonly defaults: object })[]
  /** In order of precedence. */
  readonly defaultClasses: readonly ClassEntry[]
}

export const EMPTY_TABLE: ClassTable = { valid: [], defaultClasses: [] }

export const sortByName = (classes: ClassTable['valid']): ClassTable['valid'] =>
  classes.toSorted((a, b) => (a.name < b.name ? -1 : 1))

const quote = (text: string): string => JSON.stringify(text)
const listOf = (texts: readonly string[]): string => `[${texts.map((text) => `'${text}'`).join(', ')}]`

function formatRequirement({ key, operator, values }: LabelRequirement): string {
  const exists = `${quote(key)} in ${VARIABLES_UNTYPED}.namespaceLabels`
  const isListed = `${exists} && ${VARIABLES_UNTYPED}.namespaceLabels[${quote(key)}] in [${values.map(quote).join(', ')}]`
  const positive = operator === 'exists' || operator === '!' ? exists : isListed
  return operator === '!' || operator === 'notin' ? `!(${positive})` : `(${positive})`
}

const formatSelector = ({ requirements }: LabelSelector): string =>
  requirements.map(formatRequirement).join(' && ') || 'true'

/** Each class is a variable of its own, because the length of an expression is limited. */
function buildTableVariables({ valid, defaultClasses }: ClassTable): NamedExpression[] {
  const sorted = sortByName(valid)
  const entries = sorted.map(
    ({ name, selector }, i) => `${quote(name)}: [dyn(${formatSelector(selector)}), ${VARIABLES_UNTYPED}.class${i}]`,
  )
  const candidates = defaultClasses.map(({ name, selector }) => `${formatSelector(selector)} ? ${quote(name)} : ''`)
  return [
    ...sorted.map(({ defaults }, i) => ({ name: `class${i}`, expression: formatCelLiteral(defaults) })),
    // By name: whether the namespace may use the class, and its defaults.
    { name: 'classes', expression: `dyn({${entries.join(', ')}})` },
    { name: 'defaultClass', expression: `([${[...candidates, "''"].join(', ')}].filter(n, n != '') + [''])[0]` },
  ]
}

const CLASS = 'variables.defaultSpec'
const inherit = (own: string, standard: string, key: string): string => `${own}.?${key}.or(${standard}.?${key})`

/** `rules` has no fixed keys, so {@link compareRules} merges it. */
function mergeClass(specs: string, fields: readonly string[] | undefined): string {
  const merged = Object.entries(SPEC_FIELDS).filter(([field]) => fields?.includes(field) ?? true)
  const entries = merged.map(([field, { properties }]) => {
    if (properties === undefined || !SECTIONS.includes(field)) return `?'${field}': ${inherit('o', 'c', field)}`
    const keys = Object.keys(properties).map((key) => `?'${key}': ${inherit(`o.${field}`, `c.${field}`, key)}`)
    return `?'${field}': has(o.${field}) && has(c.${field})
      ? optional.of(dyn({${keys.join(', ')}})) : ${inherit('o', 'c', field)}`
  })
  // Kubernetes has no cel.bind(), so map() gives the class its short name.
  return `[${CLASS}].map(c, ${specs}.map(o, size(c) == 0 ? o : dyn({${entries.join(', ')}})))[0]`
}

/** Whether a manager has looked for the default class. */
const formatIsSeen = (object: string): string =>
  `(dyn(${object}).?status.?phase.hasValue() && !dyn(${object}).?status.?classPending.hasValue())`

export const IS_CLUSTER = `request.kind.kind == 'VirtualCluster'`
const IS_KNOWN = 'variables.newClassName in variables.classes'
const IS_ALLOWED = `${IS_KNOWN} && variables.classes[variables.newClassName][0]`
const IS_SAME_CLASS = 'variables.newClassName == variables.oldClassName'

/**
 * Whether a Cluster API object leaves its class to the default. Its VirtualCluster may be older than that class, and then
 * has another class or none.
 */
const isClassUncertain = (own: string): string =>
  `!(${IS_CLUSTER}) && variables.impliedClass != '' && !has(variables.${own}.className)`

/**
 * They follow the variables `newControlPlane` and `oldControlPlane`, and define `defaultSpec`, `oldSpec` and `newSpec`.
 * @param fields the only fields of these specs that are read @default all
 */
export const buildClassVariables = (table: ClassTable, fields?: readonly string[]): NamedExpression[] => [
  named(
    'namespaceLabels',
    `dyn(namespaceObject) == null ? dyn({}) : dyn(namespaceObject).metadata.?labels.orValue({})`,
  ),
  ...buildTableVariables(table),
  named('newOwn', 'dyn(variables.newControlPlane.?virtualCluster.orValue({}))'),
  named('oldOwn', 'dyn(variables.oldControlPlane.?virtualCluster.orValue({}))'),
  named(
    'impliedClass',
    `${IS_CLUSTER} && oldObject != null && ${formatIsSeen('oldObject')} ? '' : variables.defaultClass`,
  ),
  named('oldClassName', 'string(variables.oldOwn.?className.orValue(variables.impliedClass))'),
  named(
    'newClassName',
    `string(variables.newOwn.?className.orValue(has(variables.oldOwn.className) ? '' : variables.impliedClass))`,
  ),
  named('defaultSpec', `${IS_ALLOWED} ? dyn(variables.classes[variables.newClassName][1]) : dyn({})`),
  // What a cluster had under one class justifies nothing under another.
  named(
    'keptOwn',
    `${IS_SAME_CLASS} && !(${isClassUncertain('oldOwn')} && has(variables.newOwn.className)) ? variables.oldOwn : dyn({})`,
  ),
  named('mergedSpecs', mergeClass('[variables.keptOwn, variables.newOwn]', fields)),
  named('oldSpec', 'variables.mergedSpecs[0]'),
  named('newSpec', 'variables.mergedSpecs[1]'),
]

/** Returns an expression that is true if two specs have the same host rules under the class. */
export function compareRules(...specs: readonly [string, string]): string {
  const [a, b] = specs.map((spec) => `${spec}.?rules[?k].or(${CLASS}.?rules[?k])`)
  return specs.map((spec) => `${spec}.?rules.orValue({}).all(k, ${a!} == ${b!})`).join(' && ')
}

/** Fields that grant nothing, or that expressions.ts checks without the class. */
const FREE_FIELDS = listFields('escalation', 'free', 'granted')
const UNGRANTED_FIELDS = listFields('escalation', 'free')
const COMPARED_FIELDS = listFields('escalation', 'compared')

const isUnchanged = (key: string): string => `variables.newSpec[?${key}] == variables.oldSpec[?${key}]`

/** Lists the other fields in which the spec departs from the class. They have no order, so any other value may be weaker. */
export const REPLACED_FIELDS = `
  ${CLASS}.filter(k, !(k in ${listOf([...FREE_FIELDS, ...COMPARED_FIELDS])}) && !(${isUnchanged('k')})
    && (k in ${listOf(SECTIONS)} ? ${CLASS}[k].exists(j, variables.newSpec[k][j] != ${CLASS}[k][j]) : variables.newSpec[k] != ${CLASS}[k]))
  + dyn(${listOf(AUTHENTICATION_FIELDS)}).filter(k, k in variables.newSpec && !(k in ${CLASS}) && !(${isUnchanged('k')})
    && ${listOf(AUTHENTICATION_FIELDS)}.exists(j, j in ${CLASS}))`

const statusClass = (object: string): string => `dyn(${object}).?status.?class`
const KEEPS_CLASS_STATUS = `${statusClass('object')} == ${statusClass('oldObject')}`
const KEEPS_NOVELTY = `(${formatIsSeen('oldObject')} ? ${formatIsSeen('object')} : dyn(object).?status == dyn(oldObject).?status)`

/** The manager trusts the class in the status, and gives the default class only to a VirtualCluster whose status is new. */
export const CHANGES_CLASS_STATUS = `${IS_CLUSTER} && !(${KEEPS_CLASS_STATUS} && ${KEEPS_NOVELTY})`

export const IS_CLASS = `request.kind.kind == 'VirtualClusterClass'`

/** @param message has CLASS in place of the name of the class */
function denyClass(expression: string, variable: string, message: string): Validation {
  return deny(
    expression,
    message.replace(' CLASS', ''),
    `'${message.replace('CLASS', `"' + variables.${variable} + '"`)}'`,
  )
}

/** A CRD can only prune unknown keys, or keep them. */
const UNKNOWN_RULES = `dyn(object).?spec.?rules.orValue({}).filter(k, !(k in ${listOf(Object.keys(RULE_TYPES))}))`
/** A link would depend on the build, and the manager compares the installed policy with its own. */
const UNKNOWN_RULE = `unknown rule; the rules are ${Object.keys(RULE_TYPES).join(', ')}`

export const CLASS_VALIDATIONS: readonly Validation[] = [
  {
    expression: `!(${IS_CLASS}) || size(${UNKNOWN_RULES}) == 0`,
    message: `spec.rules: ${UNKNOWN_RULE}`,
    messageExpression: `${UNKNOWN_RULES}.map(k, 'spec.rules.' + string(k)).join(', ') + ': ${UNKNOWN_RULE}'`,
    reason: 'Invalid',
  },
  denyClass(
    `variables.newClassName != '' || variables.oldClassName == ''`,
    'oldClassName',
    `className: the virtual cluster would leave the class CLASS. Name a class, or ${ESCALATE_HINT}`,
  ),
  denyClass(
    `${IS_SAME_CLASS} || !(${IS_KNOWN}) || ${IS_ALLOWED}`,
    'newClassName',
    'className: the class CLASS is not allowed in this namespace, which does not match its namespaceSelector. Choose another class, or ask a cluster administrator to label the namespace',
  ),
  // The manager checks the class itself. Only the fields that would override it cannot be admitted unseen.
  denyClass(
    `variables.newClassName == '' || ${IS_ALLOWED}
    || [variables.newOwn, variables.keptOwn].all(s, s.all(k,
      k in ${listOf(FREE_FIELDS)} || variables.newOwn[?k] == variables.keptOwn[?k]))`,
    'newClassName',
    `className: the spec cannot be compared with the class CLASS, which does not exist, is not ready or does not select this namespace. Try again when the class is ready, or ${ESCALATE_HINT}`,
  ),
  denyClass(
    `!(${isClassUncertain('newOwn')})
    || [variables.newOwn, variables.oldOwn].all(s, s.all(k,
      k in ${listOf(UNGRANTED_FIELDS)} || variables.newOwn[?k] == variables.oldOwn[?k]))`,
    'impliedClass',
    `className: the virtual cluster may be older than the default class CLASS, so its settings cannot be compared with it. Name a class in virtualCluster.className, or ${ESCALATE_HINT}`,
  ),
  deny(
    `!(${IS_CLUSTER}) || oldObject == null
    || ${KEEPS_CLASS_STATUS} && (${KEEPS_NOVELTY} || variables.defaultClass == '')`,
    `status.class is written by the Tenantry manager. Leave the status as it is, or ${ESCALATE_HINT}`,
  ),
]
