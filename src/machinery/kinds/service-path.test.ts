import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FieldError } from '../field.ts'
import { servicePath } from './service-path.ts'

const problems = (text: string): string[] => {
  const out: FieldError[] = []
  servicePath(text, 'path', out)
  return out.map(({ message }) => message.replace(/: a lowercase RFC 1123 subdomain.*/, ': no subdomain'))
}

test('an empty path, the root, and subdomain segments are valid, with or without a trailing slash', () => {
  for (const text of ['', '/', '/a', '/a/', '/a.b/c-d']) assert.deepEqual(problems(text), [], text)
})

test('each invalid segment is reported by its number', () => {
  assert.deepEqual(problems('//'), ['Invalid value: "//": segment[0] may not be empty'])
  assert.deepEqual(problems('/a//b/'), ['Invalid value: "/a//b/": segment[1] may not be empty'])
  assert.deepEqual(problems('/a/B'), ['Invalid value: "/a/B": segment[1]: no subdomain'])
})

test('a missing leading slash is reported, and the first character is still skipped', () => {
  assert.deepEqual(problems('Ab'), ['Invalid value: "Ab": must start with a \'/\''])
})
