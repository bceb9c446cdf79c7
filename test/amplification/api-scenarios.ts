/** Small, valid uses of the API in which one piece of data refers to another. The search grows their parts. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { collection, draft, readSeeds } from '../parity/seeds.ts'
import { buildExpression, buildPath, times } from './growth.ts'
import type { Scenario } from './inputs.ts'
import type { Trial } from './trial.ts'

const CORE = '/api/v1/namespaces/default'
const NOTES = '/apis/example.com/v1/notes'
const ADMISSION = 'admissionregistration.k8s.io/v1'
const RBAC = 'rbac.authorization.k8s.io/v1'
const FREE = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const RULES = [{ apiGroups: ['example.com'], apiVersions: ['*'], operations: ['CREATE'], resources: ['notes'] }]
export const CONTAINERS = [{ name: 'c', image: 'i' }]

export const build = (apiVersion, kind, fields = {}, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: 'a', ...metadata },
  ...fields,
})
export const buildNote = (spec, name = 'a') => build('example.com/v1', 'Note', { spec }, { name })
const buildVersion = (spec, more = {}) => ({
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
  ...more,
})

export async function define(trial: Trial, versions = [buildVersion(FREE)], more = {}): Promise<boolean> {
  const spec = { group: 'example.com', scope: 'Cluster', names: { kind: 'Note', plural: 'notes' }, versions, ...more }
  if (
    !(await trial.create(
      build('apiextensions.k8s.io/v1', 'CustomResourceDefinition', { spec }, { name: 'notes.example.com' }),
    ))
  )
    return false
  const session = await trial.connect()
  await trial.waitFor('the CRD is served', () => session.must(NOTES))
  return true
}

/** Starts a webhook on the loopback interface and returns its `clientConfig`. */
async function serve(trial: Trial, respond) {
  const [now, commonName] = [Date.now(), 'webhook']
  const ca = createCa({ commonName: 'ca', now })
  const { certificate: cert, key } = issueCertificate(ca, { commonName, usage: 'server', ips: ['127.0.0.1'], now })
  const server = createServer({ cert, key }, (incoming, response) => {
    response.setHeader('content-type', 'application/json')
    json(incoming).then(
      ({ request, ...type }) =>
        response.end(JSON.stringify({ ...type, response: { uid: request.uid, ...respond(request) } })),
      () => response.destroy(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  trial.stack.defer(() => server.close().closeAllConnections())
  return { url: `https://127.0.0.1:${server.address().port}`, caBundle: Buffer.from(ca.certificate).toString('base64') }
}

async function runPolicy(trial: Trial, type, spec, binding, data) {
  await define(trial)
  if (
    !(await trial.create(
      build(ADMISSION, `${type}AdmissionPolicy`, { spec: { matchConstraints: { resourceRules: RULES }, ...spec } }),
    ))
  )
    return
  await trial.create(build(ADMISSION, `${type}AdmissionPolicyBinding`, { spec: { policyName: 'a', ...binding } }))
  await trial.create(buildNote({ data }), NOTES)
}

const buildTable = (name, choosePath): Scenario => ({
  name,
  buildParts: (random) => ({ columns: [{ name: 'c', type: 'string', jsonPath: choosePath(random) }], data: ['a'] }),
  async run(trial, { columns, data }) {
    if (!(await define(trial, [buildVersion(FREE, { additionalPrinterColumns: columns })]))) return
    if (await trial.create(buildNote({ data }), NOTES)) await trial.read(NOTES, 'a')
  },
})

/** Keywords of a schema, each of which applies to every item of a list. */
const KEYWORDS = {
  properties: { a: { type: 'string', default: 'a' } },
  required: ['a'],
  enum: [{ a: 'a' }],
  anyOf: [{ required: ['a'] }],
  allOf: [{ maxProperties: 1 }],
  'x-kubernetes-validations': [{ message: 'm', rule: 'true' }],
}

const SCHEMAS = Object.entries(KEYWORDS).map(([keyword, value]): Scenario => ({
  name: `schema ${keyword}`,
  buildParts: () => ({ value, items: [{ a: 'a' }] }),
  async run(trial, parts) {
    const items = { type: 'object', properties: { a: { type: 'string' } }, [keyword]: parts.value }
    if (await define(trial, [buildVersion({ type: 'array', items })]))
      await trial.exercise(buildNote(parts.items), NOTES)
  },
}))

/** A scenario that only creates objects, in order. */
const creating = (name, parts, buildObjects): Scenario => ({
  name,
  buildParts: () => parts,
  async run(trial, grown) {
    for (const object of buildObjects(grown)) await trial.create(object)
  },
})

const buildPod = (spec = {}, metadata = {}) =>
  build('v1', 'Pod', { spec: { containers: CONTAINERS, ...spec } }, metadata)
const EXPRESSIONS = [{ key: 'k', operator: 'NotIn', values: ['v'] }]
const POLICY_RULES = [{ resources: ['r'], verbs: ['get'], apiGroups: ['g'] }]

export const API_SCENARIOS: readonly Scenario[] = [
  buildTable('table', () => '.spec'),
  buildTable('table paths', buildPath),
  ...SCHEMAS,
  {
    name: 'free-form object',
    buildParts: () => ({ spec: { a: ['a'] } }),
    async run(trial, { spec }) {
      await define(trial)
      await trial.exercise(buildNote(spec), NOTES)
    },
  },
  {
    name: 'metadata',
    buildParts: () => ({
      metadata: {
        labels: { a: 'a' },
        annotations: { a: 'a' },
        finalizers: ['example.com/a'],
        ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'Note', name: 'a', uid: 'u' }],
        managedFields: [
          { manager: 'm', operation: 'Apply', apiVersion: 'v1', fieldsType: 'FieldsV1', fieldsV1: { 'f:a': {} } },
        ],
      },
    }),
    run: (trial, { metadata }) => trial.exercise(build('v1', 'ConfigMap', {}, metadata)),
  },
  {
    name: 'discovery and OpenAPI',
    buildParts: () => ({ fields: { categories: ['a'], properties: { a: { description: 'a', type: 'string' } } } }),
    async run(trial, { fields: { categories, properties } }) {
      const others = times(100, (n) => buildVersion(FREE, { name: `v${n + 2}`, storage: false }))
      if (
        !(await define(trial, [buildVersion({ type: 'object', properties }), ...others], {
          names: { kind: 'Note', plural: 'notes', categories },
        }))
      )
        return
      await trial.send('/apis', { aggregated: true })
      for (const path of [
        '/apis/example.com/v1',
        '/openapi/v2',
        '/openapi/v3',
        '/openapi/v3/apis/example.com/v1',
        '/metrics',
      ])
        await trial.send(path)
    },
  },
  {
    name: 'OpenAPI of embedded resources',
    buildParts: () => ({ properties: { a: { ...FREE, 'x-kubernetes-embedded-resource': true } }, description: 'a' }),
    async run(trial, fields) {
      if (!(await define(trial, [buildVersion({ type: 'object', ...fields })]))) return
      for (const [version, path] of Object.entries({ v2: '', v3: '/apis/example.com/v1' }))
        for (const type of ['json', `com.github.proto-openapi.spec.${version}.v1.0+protobuf`])
          await trial.send(`/openapi/${version}${path}`, { headers: { accept: `application/${type}` } })
      await trial.send('/metrics')
    },
  },
  {
    name: 'defaults on read',
    buildParts: () => ({ properties: KEYWORDS.properties, items: [{}] }),
    async run(trial, { properties, items }) {
      await define(trial, [buildVersion({ type: 'array', items: FREE })])
      if (!(await trial.create(buildNote(items), NOTES))) return
      const versions = [buildVersion({ type: 'array', items: { type: 'object', properties } })]
      const body = JSON.stringify({ spec: { versions } })
      await trial.send('/apis/apiextensions.k8s.io/v1/customresourcedefinitions/notes.example.com', {
        method: 'PATCH',
        type: 'application/merge-patch+json',
        body,
      })
      await trial.read(NOTES, 'a')
    },
  },
  {
    name: 'conversion webhook',
    buildParts: () => ({ data: [{ a: 'a' }] }),
    async run(trial, { data }) {
      const clientConfig = await serve(trial, ({ objects, desiredAPIVersion: apiVersion }) => ({
        result: { status: 'Success' },
        convertedObjects: objects.map((object) => ({ ...object, apiVersion, spec: { data } })),
      }))
      const conversion = { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } }
      await define(trial, [buildVersion(FREE), buildVersion(FREE, { name: 'v2', storage: false })], { conversion })
      for (const name of 'abc') await trial.create(buildNote({}, name), NOTES)
      await trial.read('/apis/example.com/v2/notes', 'a')
    },
  },
  ...['Mutating', 'Validating'].map((type): Scenario => ({
    name: `${type} webhook`,
    buildParts: () => ({
      list: type === 'Mutating' ? [{ path: '/spec/b', op: 'copy', from: '/spec/data' }] : ['w'],
      data: ['a'],
    }),
    async run(trial, { list, data }) {
      const response =
        type === 'Mutating'
          ? { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(list)).toString('base64') }
          : { warnings: list }
      const clientConfig = await serve(trial, () => ({ allowed: true, ...response }))
      const webhooks = times(8, (n) => ({
        name: `w${n}.example.com`,
        clientConfig,
        rules: RULES,
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      }))
      await define(trial)
      await trial.create(build(ADMISSION, `${type}WebhookConfiguration`, { webhooks }))
      await trial.create(buildNote({ data }), NOTES)
    },
  })),
  {
    name: 'mutating policy',
    buildParts: (random) => ({
      values: [{ name: 'b', value: buildExpression(random, 'object.spec.data[0]') }],
      data: ['a'],
    }),
    run(trial, { values, data }) {
      const mutations = Object.values(values)
        .slice(0, 2000)
        .map(({ name, value }) => ({
          patchType: 'JSONPatch',
          jsonPatch: { expression: `[JSONPatch{op: "add", path: "/spec/${name}", value: ${value}}]` },
        }))
      return runPolicy(trial, 'Mutating', { mutations, reinvocationPolicy: 'Never' }, {}, data)
    },
  },
  {
    name: 'validating policy',
    buildParts: (random) => ({
      validations: [
        {
          message: 'm',
          expression: 'false',
          messageExpression: `string(${buildExpression(random, 'object.spec.data[0]')})`,
        },
      ],
      data: ['a'],
    }),
    run: (trial, { validations, data }) =>
      runPolicy(trial, 'Validating', { validations }, { validationActions: ['Warn', 'Audit'] }, data),
  },
  {
    name: 'policy variables',
    buildParts: (random) => ({
      variables: [{ name: 'v', expression: buildExpression(random, 'object.spec.data[0]') }],
      data: ['a'],
    }),
    run(trial, { variables, data }) {
      const validations = Object.values(variables).map(({ name }) => ({ expression: `size(variables.${name}) > 0` }))
      return runPolicy(trial, 'Validating', { variables, validations }, { validationActions: ['Deny'] }, data)
    },
  },
  {
    name: 'JSON patch',
    buildParts: (random) => ({
      patch: [
        {
          path: random.of(['/spec/b', '/spec/data/0']),
          op: random.of(['copy', 'move', 'add']),
          from: '/spec/data/0',
          value: 'a',
        },
      ],
      data: ['a'],
    }),
    async run(trial, { patch, data }) {
      await define(trial)
      await trial.create(buildNote({ data }), NOTES)
      await trial.send(`${NOTES}/a`, {
        method: 'PATCH',
        type: 'application/json-patch+json',
        body: JSON.stringify(patch),
      })
    },
  },
  {
    name: 'query',
    buildParts: () => ({ terms: ['k!=v'], labels: { k: 'a' } }),
    async run(trial, { terms, labels }) {
      await trial.create(build('v1', 'ConfigMap', {}, { labels }))
      // Longer headers are rejected by the transport.
      const text = encodeURIComponent(
        Object.values(terms)
          .join()
          .slice(0, 8000)
          .replace(/,[^,]*$/, ''),
      )
      for (const name of ['labelSelector', 'fieldSelector', 'continue'])
        await trial.send(`${CORE}/configmaps?${name}=${text}`)
    },
  },
  {
    name: 'options and subresources',
    hasAliases: true,
    buildParts: () => ({ list: ['All'] }),
    async run(trial, { list }) {
      await trial.create(buildPod())
      await trial.create(
        build('authentication.k8s.io/v1', 'TokenRequest', { spec: { audiences: list } }, { name: 'default' }),
        `${CORE}/serviceaccounts/default/token`,
      )
      await trial.create(build('policy/v1', 'Eviction', { deleteOptions: { dryRun: list } }), `${CORE}/pods/a/eviction`)
      await trial.send(`${CORE}/pods`, {
        method: 'DELETE',
        ...trial.encode({ apiVersion: 'v1', kind: 'DeleteOptions', dryRun: list }),
      })
    },
  },
  {
    name: 'RBAC',
    buildParts: () => ({ subjects: [{ kind: 'Group', name: 'system:authenticated' }], rules: POLICY_RULES }),
    async run(trial, { subjects, rules }) {
      await trial.create(build(RBAC, 'Role', { rules }))
      for (const name of 'abcd')
        await trial.create(build(RBAC, 'RoleBinding', { subjects, roleRef: { kind: 'Role', name: 'a' } }, { name }))
      await trial.create(
        build('authorization.k8s.io/v1', 'SelfSubjectRulesReview', { metadata: {}, spec: { namespace: 'default' } }),
      )
    },
  },
  {
    name: 'RBAC escalation',
    buildParts: () => ({ wanted: POLICY_RULES[0], held: { ...POLICY_RULES[0], verbs: ['list'] } }),
    async run(trial, { wanted, held }) {
      await trial.create(
        build(RBAC, 'Role', { rules: [held, { apiGroups: ['*'], resources: ['roles'], verbs: ['create'] }] }),
      )
      await trial.create(
        build(RBAC, 'RoleBinding', { subjects: [{ kind: 'User', name: 'u' }], roleRef: { kind: 'Role', name: 'a' } }),
      )
      const role = trial.encode(build(RBAC, 'Role', { rules: [wanted] }, { name: 'b' }))
      await trial.send(`/apis/${RBAC}/namespaces/default/roles`, {
        method: 'POST',
        ...role,
        headers: { 'impersonate-user': 'u' },
      })
    },
  },
  creating(
    'policy rules',
    {
      rule: { apiGroups: ['apps'], apiVersions: ['v1'], resources: ['deployments'] },
      variables: [{ name: 'v', expression: '1' }],
    },
    ({ rule, variables }) => [
      build(ADMISSION, 'ValidatingAdmissionPolicy', {
        spec: {
          matchConstraints: { resourceRules: [{ ...rule, operations: ['CREATE'] }] },
          variables,
          validations: [{ expression: 'true' }],
        },
      }),
    ],
  ),
  creating(
    'role aggregation',
    { selectors: [{ matchLabels: { k: 'a' } }], rules: POLICY_RULES },
    ({ selectors, rules }) => [
      build(RBAC, 'ClusterRole', { rules }, { labels: { k: 'a' } }),
      build(RBAC, 'ClusterRole', { aggregationRule: { clusterRoleSelectors: selectors } }, { name: 'b' }),
    ],
  ),
  ...['default', 'maxLimitRequestRatio'].map((field) =>
    creating(
      `LimitRange ${field}`,
      { amounts: { 'example.com/r': '1' }, containers: CONTAINERS },
      ({ amounts, containers }) => [
        build('v1', 'LimitRange', { spec: { limits: [{ type: 'Container', [field]: amounts }] } }),
        buildPod({ containers }),
      ],
    ),
  ),
  creating(
    'ResourceQuota',
    { hard: { 'requests.example.com/r': '1' }, containers: CONTAINERS },
    ({ hard, containers }) => [build('v1', 'ResourceQuota', { spec: { hard } }), buildPod({ containers })],
  ),
  creating(
    'service account of a pod',
    { secrets: [{ name: 's' }], containers: CONTAINERS },
    ({ secrets, containers }) => [
      build('v1', 'ServiceAccount', { imagePullSecrets: secrets }),
      buildPod({ containers, serviceAccountName: 'a' }),
    ],
  ),
  creating(
    'environment of a pod',
    { envFrom: [{ prefix: 'p', configMapRef: { name: 'a' } }], data: { a: 'a' } },
    ({ envFrom, data }) => [
      build('v1', 'ConfigMap', { data }),
      buildPod({ containers: [{ ...CONTAINERS[0], envFrom }] }),
    ],
  ),
  creating(
    'downward API',
    {
      env: [{ name: 'e', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['a']" } } }],
      annotations: { a: 'a' },
    },
    ({ env, annotations }) => [buildPod({ containers: [{ ...CONTAINERS[0], env }] }, { annotations })],
  ),
  creating('Service of a pod', { containers: CONTAINERS, ports: [1] }, ({ ports, containers }) => [
    build('v1', 'Service', {
      spec: {
        selector: { k: 'a' },
        ports: Object.values(ports)
          .slice(0, 2000)
          .map((port, n) => ({ name: `p${n}`, port })),
      },
    }),
    buildPod({ containers }, { labels: { k: 'a' } }),
  ]),
  creating('Endpoints', { addresses: [1], ports: [{ name: 'p', port: 1 }] }, ({ addresses, ports }) => [
    build('v1', 'Service', { spec: { ports: [{ name: 'p', port: 1 }] } }),
    build('v1', 'Endpoints', {
      subsets: [
        {
          ports,
          addresses: Object.values(addresses)
            .slice(0, 5000)
            .map((_, n) => ({ ip: `10.244.${n >> 8}.${n & 255}` })),
        },
      ],
    }),
  ]),
  creating('selectors', { matchExpressions: EXPRESSIONS, labels: { k: 'a' } }, ({ matchExpressions, labels }) => [
    buildPod({}, { labels }),
    build('policy/v1', 'PodDisruptionBudget', { spec: { selector: { matchExpressions } } }),
    build('networking.k8s.io/v1', 'NetworkPolicy', {
      spec: { podSelector: { matchExpressions }, ingress: [{ from: [{ namespaceSelector: { matchExpressions } }] }] },
    }),
  ]),
]

/** As many bindings as fit into the length to which a part grows. */
const BINDINGS = 500

/** These take hundreds of requests, so only the long form runs them. */
export const SLOW_SCENARIOS: readonly Scenario[] = ['Validating', 'Mutating'].map((type) => ({
  name: `${type} policy bindings`,
  buildParts: () => ({ names: ['b'], data: ['a'] }),
  async run(trial, { names, data }) {
    const entries = Object.values(names)
      .slice(0, 1000)
      .map((name) =>
        type === 'Validating'
          ? { message: name, expression: 'false', messageExpression: 'string(object.spec.data[0])' }
          : {
              patchType: 'JSONPatch',
              jsonPatch: { expression: `[JSONPatch{op: "add", path: "/spec/b", value: "${String(name)}"}]` },
            },
      )
    const [spec, binding] =
      type === 'Validating'
        ? [{ validations: entries }, { validationActions: ['Warn', 'Audit'] }]
        : [{ mutations: entries, reinvocationPolicy: 'Never' }, {}]
    const bindings = times(BINDINGS, (n) =>
      build(ADMISSION, `${type}AdmissionPolicyBinding`, { spec: { policyName: 'a', ...binding } }, { name: `b${n}` }),
    )
    await trial.store(bindings)
    await runPolicy(trial, type, spec, binding, data)
  },
}))

/** One scenario for each built-in kind, from an object that has most of its fields. */
export const KIND_SCENARIOS: readonly Scenario[] = readSeeds().map((seed) => {
  const { apiVersion, kind, metadata, ...fields } = draft(seed, seed.objects.get('full'), 'a')
  const subresources = seed.resource.subresources.filter(({ verbs }) => verbs.includes('patch')).map(({ name }) => name)
  return {
    name: seed.kind,
    hasAliases: true,
    buildParts: () => ({ fields }),
    run: (trial, parts) =>
      trial.exercise(
        { apiVersion, kind, metadata, ...parts.fields },
        collection(seed.resource, 'default'),
        subresources,
      ),
  }
})
