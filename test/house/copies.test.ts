/** The product has one copy of each helper and of each API type. The patterns rely on the layout that oxfmt writes. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

const src = join(import.meta.dirname, '../../src')
const read = (file: string): string => readFileSync(join(src, file), 'utf8')
const sources = globSync('**/*.ts', { cwd: src })
  .filter((file) => !/\.test\.ts|\.suite\.ts|fixture\.ts|testdata\/|generated\//.test(file))
  .sort()
  .map((file) => ({ file, text: read(file) }))

/** Shorter bodies are equal by chance. */
const MIN_BODY_CHARS = 60
const FUNCTION = /^(?:export )?(?:async )?function\*? (\w+)[^(\n]*\((.*)\).* \{\n((?: .*\n|\n)*)\}/gm
const ARROW = /^(?:export )?const (\w+) = (?:async )?\((.*?)\).*? =>(.*\n(?: .*\n)*)/gm

/** The interfaces that may restate a generated type. The list may only shrink. */
const RESTATED = [
  // The published types of the library.
  'manager/api/virtual-cluster.ts: Condition',
  'syncer/policy/isolation.ts: Toleration',
  // Stricter than the API: fields are required, read-only or limited to some values.
  'apiserver/authz/rule.ts: PolicyRule',
  'apiserver/contract.ts: DeleteOptions',
  'controllers/endpoints/endpoint.ts: EndpointPort',
  'controllers/endpoints/endpoint.ts: Endpoint',
  'controllers/endpoints/endpoints-controller.ts: Endpoints',
  'controllers/endpoints/slices.ts: EndpointSlice',
  'controllers/endpoints/subsets.ts: EndpointAddress',
  'manager/api/conditions.ts: Condition',
  // These differ in the fields that may be null.
  'manager/leader-election/elector.ts: Lease',
  'manager/replicas/exit-proof.ts: ContainerState',
]

function normalizeBody(parameters: string, body: string): string {
  const names = Array.from(parameters.matchAll(/(\w+)\??:/g), ([, name]) => name)
  return body
    .replace(/^\s*(\{\s*)?(return )?/, '')
    .replaceAll(/(?<![.\w])\w+/g, (word) => (names.includes(word) ? `$${names.indexOf(word)}` : word))
    .replaceAll(/\s/g, '')
}

function listInterfaces(text: string): [name: string, fields: string[]][] {
  return Array.from(
    text.matchAll(/^(?:export )?interface (\w+) (?:extends KubeObject )?\{\n([^]*?)^\}/gm),
    ([, name, body]) => [name!, Array.from(body!.matchAll(/^ {2}(?:readonly )?(\w+)/gm), ([, field]) => field!)],
  )
}

test('no two top-level functions have the same body', () => {
  const functions = sources.flatMap(({ file, text }) =>
    [...text.matchAll(FUNCTION), ...text.matchAll(ARROW)].map(([, name, parameters, body]) => ({
      id: `${file}: ${name}`,
      body: normalizeBody(parameters!, body!),
    })),
  )
  assert.ok(functions.some(({ id }) => id === 'machinery/json-value.ts: isObject'))
  const copies = [...Map.groupBy(functions, ({ body }) => body)]
    .filter(([body, group]) => body.length >= MIN_BODY_CHARS && group.length > 1)
    .map(([, group]) => group.map(({ id }) => id).join(' = '))
  assert.deepEqual(copies, [])
})

for (const [helper, home, pattern] of [
  [
    'isObject',
    'machinery/json-value.ts',
    /(return|=>)\s+typeof \w+ === 'object' && \w+ !== null && !Array\.isArray\(\w+\)( && !JSON.*)?$/m,
  ],
  ['computeBackoffMs', 'machinery/backoff.ts', /\* 2 \*\* \S*(attempt|failures|retries)/],
] as const) {
  test(`${helper} is implemented only in ${home}`, () => {
    assert.deepEqual(
      sources.filter(({ text }) => pattern.test(text)).map(({ file }) => file),
      [home],
    )
  })
}

test('no interface restates the generated API type of its name', () => {
  const generated = new Map(listInterfaces(read('machinery/types/generated/kinds.ts')))
  const restated = sources.flatMap(({ file, text }) =>
    listInterfaces(text)
      .filter(([name, fields]) => generated.has(name) && fields.every((field) => generated.get(name)!.includes(field)))
      .map(([name]) => `${file}: ${name}`),
  )
  assert.deepEqual(
    restated.filter((id) => !RESTATED.includes(id)),
    [],
    'use machinery/types/kinds.ts or sparse.ts',
  )
})
