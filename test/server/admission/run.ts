/** Runs scenarios against a server and records its responses. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SendRaw } from '../../support/raw-request.ts'
import { eventually } from '../../support/eventually.ts'
import type { Policy, Request, Scenario } from './scenario.ts'
import { slug } from './scenario.ts'

type Json = Record<string, unknown>

export interface StepResult {
  readonly code: number
  readonly warnings?: readonly string[]
  readonly body: unknown
}

const GROUP = '/apis/admissionregistration.k8s.io/v1'

/** Returns responses by scenario. Creates all policies first, then waits until the server enforces them. */
export async function runScenarios(
  sendRaw: SendRaw,
  all: readonly Scenario[],
): Promise<Record<string, readonly StepResult[]>> {
  for (const scenario of all) {
    const name = slug(scenario.name)
    const labels = { scenario: name }
    await must(sendRaw, '/api/v1/namespaces', { metadata: { name, labels } })
    for (const request of scenario.setup) {
      const { code, body } = await send(sendRaw, name, request)
      if (code >= 300) throw new Error(`${scenario.name}: setup: ${JSON.stringify(body)}`)
    }
  }
  // The setup may need time to take effect: custom resources, default service accounts.
  await new Promise((resolve) => setTimeout(resolve, 1000))
  const rejected: unknown[] = []
  for (const scenario of all) await makePolicies(sendRaw, scenario).catch((error: unknown) => rejected.push(error))
  if (rejected.length > 0) throw new AggregateError(rejected, rejected.map(String).join('\n'))
  await heeded(sendRaw)
  const out: Record<string, readonly StepResult[]> = {}
  for (const { name, requests } of all) {
    const results: StepResult[] = []
    for (const request of requests) results.push(await send(sendRaw, slug(name), request))
    out[name] = results
  }
  return out
}

const RULES = [{ operations: ['CREATE', 'UPDATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }]

async function makePolicies(sendRaw: SendRaw, { name, validating, mutating, loose }: Scenario): Promise<void> {
  const own = slug(name)
  const create = async (kind: string, policies: readonly Policy[], common: Json, binding: Json): Promise<void> => {
    const base = `${GROUP}/${kind}admissionpolic`
    for (const { suffix, spec, bindings = [{}] } of policies) {
      const id = suffix === undefined ? own : `${own}-${suffix}`
      const matchConstraints = {
        resourceRules: RULES,
        namespaceSelector: { matchLabels: { scenario: own } },
        ...(spec['matchConstraints'] as Json | undefined),
      }
      const body = replaced({ ...common, ...spec, matchConstraints }, own)
      await must(sendRaw, `${base}ies`, { metadata: { name: id }, spec: body })
      for (const [i, more] of bindings.entries()) {
        const bound = replaced({ policyName: id, ...binding, ...more }, own)
        await must(sendRaw, `${base}ybindings`, { metadata: { name: i === 0 ? id : `${id}-${i}` }, spec: bound })
      }
    }
  }
  await create('validating', validating, {}, { validationActions: ['Deny'] })
  await create('mutating', mutating, { reinvocationPolicy: 'Never' }, {})
  for (const [i, spec] of loose.entries()) {
    const body = replaced({ validationActions: ['Deny'], ...spec }, own)
    await must(sendRaw, `${GROUP}/validatingadmissionpolicybindings`, {
      metadata: { name: `${own}-loose-${i}` },
      spec: body,
    })
  }
}

/** Waits for sentinel policies, which are created last and have effects that no other policy has. */
async function heeded(sendRaw: SendRaw): Promise<void> {
  const match = {
    matchConstraints: { resourceRules: RULES, objectSelector: { matchLabels: { marker: 'true' } } },
  }
  const marker = { metadata: { name: 'zz-marker' } }
  await must(sendRaw, `${GROUP}/validatingadmissionpolicies`, {
    ...marker,
    spec: { ...match, validations: [{ expression: 'false' }] },
  })
  await must(sendRaw, `${GROUP}/validatingadmissionpolicybindings`, {
    ...marker,
    spec: { policyName: 'zz-marker', validationActions: ['Deny'] },
  })
  const expression = 'Object{metadata: Object.metadata{labels: {"seen": "true"}}}'
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }]
  await must(sendRaw, `${GROUP}/mutatingadmissionpolicies`, {
    ...marker,
    spec: { ...match, mutations, reinvocationPolicy: 'Never' },
  })
  await must(sendRaw, `${GROUP}/mutatingadmissionpolicybindings`, { ...marker, spec: { policyName: 'zz-marker' } })
  const trial = { metadata: { name: 'marker', labels: { marker: 'true' } } }
  const path = '/api/v1/namespaces/default/configmaps?dryRun=All'
  await eventually('policies are in effect', async () => {
    const { code, body } = await send(sendRaw, 'default', { path, body: trial })
    if (code === 201) return false
    if (!JSON.stringify(body).includes('zz-marker')) throw new Error(JSON.stringify(body))
    return true
  })
  // A different controller loads mutating policies.
  await must(sendRaw, '/api/v1/namespaces', { metadata: { name: 'marked' } })
  await new Promise((resolve) => setTimeout(resolve, 2000))
}

async function must(sendRaw: SendRaw, path: string, body: unknown): Promise<void> {
  const response = await send(sendRaw, '', { path, body })
  if (response.code !== 201) throw new Error(`${path} ${JSON.stringify(body)}: ${JSON.stringify(response.body)}`)
}

async function send(sendRaw: SendRaw, namespace: string, request: Request): Promise<StepResult> {
  const { method = 'POST', path = 'configmaps', body, type = 'application/json', user, groups = [] } = request
  const headers: Record<string, string> = { 'content-type': type }
  if (user !== undefined) {
    headers['impersonate-user'] = user
    if (groups.length > 0) headers['impersonate-group'] = groups.join(',')
  }
  const url = path.startsWith('/') ? path : `/api/v1/namespaces/$ns/${path}`
  const text = body === undefined ? undefined : JSON.stringify(replaced(body, namespace))
  const response = await sendRaw(url.replaceAll('$ns', namespace), {
    method,
    headers,
    ...(text === undefined ? {} : { body: text }),
  })
  const warnings = [...(response.headers['warning'] ?? '').matchAll(/299 - "((?:[^"\\]|\\.)*)"/g)].map(
    ([, one]) => one!,
  )
  const parsed: unknown = JSON.parse(response.body.toString('utf8'))
  return { code: response.status, ...(warnings.length === 0 ? {} : { warnings }), body: stable(parsed) }
}

/** CSRs for an ordinary user (`$csr`) and for system:masters (`$masters`), and a CA (`$ca`). */
const CERTIFICATES = JSON.parse(readFileSync(join(import.meta.dirname, 'certificates.json'), 'utf8')) as Record<
  string,
  string
>

/** `$ns` is the namespace, in every text. */
function replaced(value: unknown, namespace: string): unknown {
  const text = JSON.stringify(value).replaceAll('$ns', namespace)
  return JSON.parse(text, (_, item: unknown) =>
    typeof item === 'string' && item.startsWith('$') ? (CERTIFICATES[item.slice(1)] ?? item) : item,
  )
}

const VOLATILE = new Set(
  'uid resourceVersion creationTimestamp deletionTimestamp managedFields clusterIP clusterIPs extra'.split(' '),
)
const UUID = /\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g
const GENERATED = /\b(generated|kube-api-access)-[a-z0-9]{5}\b/g

/** Returns a response without the parts that vary between runs, and without status, which policies do not affect. */
function stable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(stable)
  if (typeof value === 'string') return value.replaceAll(GENERATED, '$1-xxxxx').replaceAll(UUID, 'UUID')
  if (typeof value !== 'object' || value === null) return value
  const { status, ...rest } = value as Json
  const entries = Object.entries(typeof status === 'string' ? { ...rest, status } : rest)
  const kept = entries.filter(([key]) => !VOLATILE.has(key) && !(key === 'code' && status === 'Success'))
  return Object.fromEntries(kept.toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([key, item]) => [key, stable(item)]))
}
