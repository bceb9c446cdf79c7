/** The files of the Helm chart, made of what `tenantry install` is made of. */
import { dump } from 'js-yaml'
import { TEMPLATES } from '../../src/install/objects.ts'
import { OPTIONS, optionNames, type OptionSpec } from '../../src/install/options.ts'
import { POLICY_WARNINGS } from '../../src/manager/escalation/host.ts'
import { POLICY_MINOR_VERSION } from '../../src/manager/escalation/policy.ts'
import { printDocuments } from './go-template.ts'
import { HELPERS } from './helpers.ts'

const HEAD = '# Made by scripts/chart.ts from src/install. Do not edit.\n'
const TEMPLATE_HEAD = '{{- /* Made by scripts/chart.ts from src/install. Do not edit. */ -}}\n'

/** Text by path in the chart. */
export function chartFiles(version: string): Readonly<Record<string, string>> {
  const templates = Object.entries(TEMPLATES).map(([name, documents]) => [
    `templates/${name}.yaml`,
    TEMPLATE_HEAD + printDocuments(documents),
  ])
  return {
    'Chart.yaml': HEAD + chart(version),
    'values.yaml': HEAD + values(),
    'values.schema.json': `${JSON.stringify(schema(), null, 2)}\n`,
    'templates/NOTES.txt': NOTES,
    'templates/_helpers.tpl': TEMPLATE_HEAD + HELPERS,
    ...Object.fromEntries(templates),
  }
}

function chart(version: string): string {
  return dump({
    apiVersion: 'v2',
    name: 'tenantry',
    description: "A Kubernetes cluster for every tenant, on one cluster's nodes",
    type: 'application',
    version,
    appVersion: version,
    kubeVersion: '>=1.28.0-0',
  })
}

const NOTES = `Tenantry {{ .Chart.AppVersion }} is installed in namespace {{ .Release.Namespace }}.
{{- if not .Values.persistence.enabled }}
WARNING: without persistence every virtual cluster is lost when the pod of the manager goes.
{{- end }}
{{- if and .Values.escalationPolicy.enabled (semverCompare "<1.${POLICY_MINOR_VERSION}.0-0" .Capabilities.KubeVersion.Version) }}
WARNING: ${POLICY_WARNINGS.unsupported}.
{{- end }}

A virtual cluster:

  tenantry create team-a
`

type Tree = { readonly [name: string]: Tree | OptionSpec }

/** Options as they lie in a values file. */
function tree(): Tree {
  const root: Record<string, Record<string, OptionSpec> | OptionSpec> = {}
  for (const name of optionNames) {
    const [first = '', second] = name.split('.')
    if (second === undefined) root[first] = OPTIONS[name]
    else root[first] = { ...(root[first] as Record<string, OptionSpec> | undefined), [second]: OPTIONS[name] }
  }
  return root
}

function isOption(node: Tree | OptionSpec): node is OptionSpec {
  return typeof node['type'] === 'string'
}

/** Each option with its meaning above it. */
function values(node: Tree = tree(), indent = ''): string {
  return Object.entries(node)
    .map(([name, inner]) => {
      if (!isOption(inner)) return `\n${indent}${name}:\n${values(inner, `${indent}  `)}`
      const { about, choices, default: standard } = inner
      const comment = `${about}${choices === undefined ? '' : ` One of ${choices.join(', ')}.`}`
      const lines = dump({ [name]: standard }, { lineWidth: -1 })
        .trimEnd()
        .split('\n')
      return [`# ${comment}`, ...lines].map((line) => `${indent}${line}\n`).join('')
    })
    .join('')
}

function schema(): object {
  const { properties, ...rest } = objectSchema(tree())
  // Charts that have this one among theirs hand values of all down under this name.
  return { $schema: 'http://json-schema.org/draft-07/schema#', ...rest, properties: { ...properties, global: {} } }
}

function objectSchema(node: Tree): { readonly properties: object; readonly [key: string]: unknown } {
  const all = Object.entries(node)
  const needed = all.filter(([, inner]) => !isOption(inner) || ['text', 'integer', 'boolean'].includes(inner.type))
  return {
    type: 'object',
    additionalProperties: false,
    required: needed.map(([name]) => name),
    properties: Object.fromEntries(
      all.map(([name, inner]) => [name, isOption(inner) ? optionSchema(inner) : objectSchema(inner)]),
    ),
  }
}

/** The same that src/install/values.ts checks. */
function optionSchema({ type, about, choices, pattern, least, most, reserved }: OptionSpec): object {
  const description = about
  switch (type) {
    case 'text':
      return { type: 'string', description, ...(choices && { enum: choices }), ...(pattern && { pattern }) }
    case 'integer':
      return { type: 'integer', description, minimum: least ?? 0, ...(most !== undefined && { maximum: most }) }
    case 'boolean':
      return { type: 'boolean', description }
    case 'texts':
      return { type: 'array', description, items: { type: 'string' } }
    case 'objects':
      return { type: 'array', description, items: { type: 'object' } }
    case 'object':
      return { type: 'object', description }
    case 'map':
      return {
        type: 'object',
        description,
        additionalProperties: { type: 'string' },
        ...(reserved && { propertyNames: { not: { enum: reserved } } }),
      }
  }
}
