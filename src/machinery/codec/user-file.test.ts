import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeUserDocument, decodeUserFile } from './user-file.ts'

const YAML = '# comment\nname: Müller\nserved: yes\n<<: {cpu: 0.5}\n'
const VALUE = { name: 'Müller', served: true, cpu: 0.5 }

test('decodeUserDocument reads the same value however the file was saved', () => {
  const utf16 = Buffer.from(`\ufeff${YAML}`, 'utf16le')
  for (const content of [
    YAML,
    `\ufeff${YAML.replaceAll('\n', '\r\n')}`,
    utf16,
    Buffer.from(utf16).swap16(),
    `---\n# Source: chart\n---\n${YAML}...\n---\n`,
    `%YAML 1.1\n---\n${YAML}`,
    JSON.stringify(VALUE, null, '\t'),
    JSON.stringify({ kind: 'List', items: [VALUE] }),
  ])
    assert.deepEqual(decodeUserDocument(content), VALUE)
  assert.deepEqual(decodeUserDocument(String.raw`{"a": "\/\ud83d\ude00"}`), { a: '/😀' })
  assert.deepEqual(decodeUserDocument('{"a": yes}'), { a: true })
})

test('decodeUserFile returns every document and every item of a list', () => {
  const text = `a: 1\n---\n\ufeffkind: List\nitems: [{b: 2}]\n---\napiVersion: v1\nkind: PodList\nitems: [{c: 3}]\n---\nkind: List\nitems:\n`
  assert.deepEqual(decodeUserFile(text), [{ a: 1 }, { b: 2 }, { apiVersion: 'v1', kind: 'Pod', c: 3 }])
  assert.deepEqual(decodeUserFile('a: |\n  ---\n'), [{ a: '---\n' }])
  for (const empty of ['', '\n', '# comment', '---\n---\n']) assert.deepEqual(decodeUserFile(empty), [])
})

test('decodeUserDocument rejects what it would misread, and gives the cause', () => {
  for (const [content, message] of [
    [Buffer.from(YAML, 'latin1'), /not in UTF-8 \(line 2\)/],
    [Buffer.from('a: 1', 'utf16le'), /UTF-16 without a byte-order mark/],
    ['a: 1\n---\nb: 1\nb: 2\n', /line 4: key "b" already set/],
    ['{"a": 1, "a": 2}', /duplicate field "a"/],
    ['a: 1\n---\nb: 2\n', /2 documents/],
    ['{a: 1} {b: 2}', /did not find expected <document start>/],
  ] as const)
    assert.throws(() => decodeUserDocument(content), message)
})
