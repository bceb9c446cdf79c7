/** docs/reference.md: tables of what can be typed, written and read, made of the tables that the program itself uses. */
import { hostOptions, listVisibleOptions, outputOption, type Command, type Option } from '../../src/cli/command.ts'
import { everyCommand, listAliases } from '../../src/cli/commands.ts'
import { exitCodes, meanings } from '../../src/cli/errors.ts'
import { OPTIONS, type OptionSpec } from '../../src/install/options.ts'
import { REASONS } from '../../src/manager/reasons.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { controlPlaneDefinitions } from '../../src/manager/cluster-api/definitions.ts'
import { definition } from '../../src/manager/schema.ts'
import { CLAIM_FIELDS } from '../../src/syncer/kinds/claim.ts'
import { DEVICE_CLAIM_FIELDS } from '../../src/syncer/kinds/device-claim.ts'
import { ENDPOINT_SLICE_FIELDS } from '../../src/syncer/kinds/endpoint-slice.ts'
import { INGRESS_FIELDS } from '../../src/syncer/kinds/ingress.ts'
import { NETWORK_POLICY_FIELDS } from '../../src/syncer/kinds/network-policy.ts'
import { POD_FIELDS } from '../../src/syncer/kinds/pod/fields.ts'
import { SERVICE_FIELDS } from '../../src/syncer/kinds/service.ts'
import type { Fields } from '../../src/syncer/rules/fields.ts'
import { COMPLAINTS } from '../../src/syncer/complaint.ts'
import { limits } from './limits.ts'
import { ofClusters, ofProcess, type Metric } from './metrics.ts'

interface Schema {
  readonly type?: string
  readonly description?: string
  readonly enum?: readonly string[]
  readonly default?: unknown
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly minimum?: number
  readonly maximum?: number
}

export async function referencePage(): Promise<string> {
  const commands = await everyCommand()
  const schema = (definition['spec'] as { versions: { schema: { openAPIV3Schema: Schema } }[] }).versions[0]!.schema
  const { spec, status } = schema.openAPIV3Schema.properties!
  const shared = { ...hostOptions, ...outputOption }
  return `# Reference

Made by \`node scripts/reference.ts\` of the program's own tables. [Commands](#commands) · [exit codes](#exit-codes) ·
[VirtualCluster](#virtualcluster) · [TenantryControlPlane](#tenantrycontrolplane) · [conditions](#conditions) · [events](#events-in-a-virtual-cluster) ·
[fields that the host does not get](#fields-that-the-host-does-not-get) · [installation](#options-of-an-installation) · [limits](#limits) · [metrics](#metrics)

## Commands

\`tenantry help COMMAND\` says the same with examples. Most take these:

${table(['option', 'meaning', 'default'], options(shared))}
${commands.map((command) => section(command, shared)).join('\n')}
## Exit codes

${table(
  ['code', 'meaning'],
  Object.entries(exitCodes).map(([name, code]) => [String(code), meanings[name as keyof typeof exitCodes]]),
)}
## VirtualCluster

\`tenantry.dev/v1alpha1\`, in a namespace of the host. [What the fields are for](operations.md).

${table(['field', 'values', 'default', 'meaning'], fields('spec', spec!))}
${table(
  ['status', 'values', 'meaning'],
  fields('status', status!).map(([name, values, , meaning]) => [name!, values!, meaning!]),
)}
## TenantryControlPlane

\`tenantry.dev/v1alpha1\`, in a management cluster of the Cluster API. [How it is used](cluster-api.md).

${table(['field', 'values', 'meaning'], controlPlaneFields())}
## Conditions

In \`status.conditions\` of a VirtualCluster.

${table(
  ['type', 'reason', 'meaning'],
  Object.entries(REASONS).flatMap(([type, reasons]) =>
    Object.entries(reasons).map(([reason, meaning]) => [type, reason, meaning]),
  ),
)}
## Events in a virtual cluster

The syncer writes them on the tenant's own object, as warnings.

${table(['reason', 'meaning'], Object.entries(COMPLAINTS))}
## Fields that the host does not get

What they would do there, and what to do instead. Isolation with the profile \`trusted\` lets pods have what is the node's.

${table(['of', 'field', 'it …'], refused())}
## Options of an installation

For \`tenantry install --set\`, and as values of the Helm chart.

${table(
  ['option', 'default', 'meaning'],
  Object.entries<OptionSpec>(OPTIONS).map(([name, option]) => [code(name), json(option.default), option.about]),
)}
## Limits

Of each virtual cluster, beside what Kubernetes itself bounds. Those of DNS are in [dns.md](dns.md#limits).

${table(['what', 'at most', 'beyond'], limits)}
## Metrics

Of the manager's process, at its own \`/metrics\`:

${metrics(ofProcess())}
Of each cluster, at \`/metrics\` of its API server, under the names that a kube-apiserver has:

${metrics(await ofClusters())}`
    .trimEnd()
    .concat('\n')
}

/** Without those of its VirtualCluster. */
function controlPlaneFields(): string[][] {
  const [{ spec: made }] = controlPlaneDefinitions as readonly [KubeObject]
  const { spec } = (made.versions as { schema: { openAPIV3Schema: Schema } }[])[0]!.schema.openAPIV3Schema.properties!
  return fields('spec', spec!)
    .filter(([name]) => !name!.startsWith('`spec.virtualCluster.'))
    .map(([name, values, , meaning]) => [name!, values!, meaning!])
}

function section({ name, summary, usage, options: all, more }: Command, shared: Command['options']): string {
  const own = Object.fromEntries(Object.entries(all).filter(([key, option]) => shared[key] !== option))
  const rows = options(own)
  const aliases = listAliases(name).map((alias) => ` Alias: ${code(alias)}.`)
  const text = `### ${name}\n\n\`tenantry ${usage}\`: ${summary}.${aliases.join('')}\n`
  const extra = more === undefined || name === 'install' ? '' : `\n${more[0]}:\n\n${table(['', ''], more[1])}`
  return `${text}${rows.length === 0 ? '' : `\n${table(['option', 'meaning', 'default'], rows)}`}${extra}`
}

function options(all: Readonly<Record<string, Option>>): string[][] {
  return listVisibleOptions({ options: all }).map(
    ([name, { short, value, description, default: standard = '', also = [] }]) => {
      const long = `--${name}${value === undefined ? '' : ` ${value}`}`
      const names = [short === undefined ? long : `-${short}, ${long}`, ...also.map((alias) => `--${alias}`)]
      return [names.map(code).join(', '), description, standard]
    },
  )
}

/** A row for each field that has no fields of its own, or says something of itself. */
function fields(path: string, schema: Schema): string[][] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const at = `${path}.${name}`
    const row = [
      code(at),
      values(field),
      field.default === undefined ? '' : json(field.default),
      field.description ?? '',
    ]
    const inner = field.properties ?? field.items?.properties
    return inner === undefined
      ? [row]
      : [row, ...fields(field.items === undefined ? at : `${at}[]`, { properties: inner })]
  })
}

function values({ type = '', enum: choices, minimum, maximum, items }: Schema): string {
  if (choices !== undefined) return choices.map(code).join(', ')
  if (minimum !== undefined && maximum !== undefined) return `${minimum} to ${maximum}`
  return type === 'array'
    ? `list of ${items?.type === 'string' ? 'texts' : 'objects'}`
    : type === 'string'
      ? 'text'
      : type
}

const KINDS: Readonly<Record<string, Fields>> = {
  Pod: POD_FIELDS,
  Service: SERVICE_FIELDS,
  EndpointSlice: ENDPOINT_SLICE_FIELDS,
  NetworkPolicy: NETWORK_POLICY_FIELDS,
  Ingress: INGRESS_FIELDS,
  PersistentVolumeClaim: CLAIM_FIELDS,
  ResourceClaim: DEVICE_CLAIM_FIELDS,
}

function refused(): string[][] {
  return Object.entries(KINDS).flatMap(([kind, types]) =>
    Object.entries(types).flatMap(([type, columns]) =>
      Object.entries(columns.refused ?? {}).map(([field, why]) => [kind, code(`${type}.${field}`), why]),
    ),
  )
}

function metrics(all: readonly Metric[]): string {
  return table(
    ['metric', 'labels', 'meaning'],
    all.map(({ name, labels, help }) => [code(name), labels.join(', '), help]),
  )
}

const code = (text: string): string => `\`${text}\``
const json = (value: unknown): string => (value === '' ? '' : code(JSON.stringify(value).replaceAll(/^"|"$/g, '')))

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |\n`
  return `${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}`
}
