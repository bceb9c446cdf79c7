/** Every flag and every field of a CRD that holds a duration takes the units of `parseDurationMs`. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseDurationMs } from '../machinery/duration.ts'
import { virtualClusterClassCrd } from '../manager/api/class-crd.ts'
import { virtualClusterCrd } from '../manager/api/crd.ts'
import { parseTtl } from '../manager/api/ttl.ts'
import { checkInit } from '../manager/init/content.ts'
import { getIdleLimitMs } from '../manager/lifecycle/sleep-timing.ts'
import { readSeconds } from './command.ts'
import { commandGroups } from './commands.ts'
import { readSleepFlags } from './flags/sleep.ts'
import { readTtl } from './flags/ttl.ts'

const SECONDS = 864
const SPELLINGS = [
  '0.01d',
  '0.24h',
  '14.4m',
  '14m24s',
  '0d864s',
  '864000ms',
  '864000000us',
  '864000000µs',
  '864000000000ns',
]
const INVALID = ['soon', '1w', '-5m', '5 m', '5M', '']
const DURATION_NAME = /timeout|ttl|delay|duration|expiration|after|max-?age|interval|period|seconds|minutes|days/i

const toInput = (name, text) => ({ words: [], options: { [name]: text }, rest: [] })

test('parseDurationMs reads every unit, and nothing else', () => {
  for (const text of SPELLINGS) assert.equal(parseDurationMs(text), SECONDS * 1000, text)
  for (const text of INVALID) assert.equal(parseDurationMs(text), undefined, text)
})

test('readSeconds gives a number the default unit', () => {
  assert.equal(readSeconds(toInput('a', '2'), 'a'), 2)
  assert.equal(readSeconds(toInput('a', '1'), 'a', { defaultUnit: 'd' }), 86_400)
})

test('every flag with a duration takes every unit', async () => {
  const commands = await Promise.all(
    Object.values(commandGroups).flatMap((group) => Object.values(group).map((load) => load())),
  )
  const flags = commands
    .flatMap(({ command }) => Object.entries(command.options))
    .filter(
      ([name, { type, value }]) =>
        type === 'string' && (DURATION_NAME.test(name) || /^(DURATION|SECONDS|DAYS)$/.test(value)),
    )
  const names = new Set(flags.map(([name]) => name))
  for (const known of ['timeout', 'ttl', 'lease-duration', 'audit-log-maxage']) assert.ok(names.has(known), known)
  const source = globSync('**/*.ts', { cwd: import.meta.dirname, exclude: ['**/*.test.ts'] })
    .map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'))
    .join('\n')
  const specReaders = {
    ttl: (input) => parseTtl(readTtl(input)) / 1000,
    'sleep-after': (input) => getIdleLimitMs(readSleepFlags(input).sleep) / 1000,
  }
  for (const name of names) {
    assert.ok(name in specReaders || source.includes(`readSeconds(input, '${name}'`), `--${name} needs readSeconds`)
    assert.ok(!source.includes(`readInteger(input, '${name}'`), `--${name} needs readSeconds`)
    const read = specReaders[name] ?? ((input) => readSeconds(input, name))
    for (const text of SPELLINGS) assert.equal(read(toInput(name, text)), SECONDS, `--${name} ${text}`)
    for (const text of INVALID) assert.throws(() => read(toInput(name, text)), new RegExp(`--${name}`))
  }
})

function* listDurationFields(schema, path) {
  if (schema.items !== undefined) yield* listDurationFields(schema.items, path)
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    if (DURATION_NAME.test(name) && !['object', 'boolean'].includes(field.type)) yield [`${path}.${name}`, field]
    yield* listDurationFields(field, `${path}.${name}`)
  }
}

const matches = ({ type, pattern = '', allOf = [] }, text) =>
  type === 'string' && [{ pattern }, ...allOf].every((one) => new RegExp(one.pattern).test(text))

test('every field of a VirtualCluster and a class with a duration takes every unit', () => {
  for (const crd of [virtualClusterCrd, virtualClusterClassCrd]) {
    const fields = [...listDurationFields(crd.spec.versions[0].schema.openAPIV3Schema.properties.spec, 'spec')]
    assert.ok(fields.length >= 4)
    for (const [path, field] of fields) {
      for (const text of SPELLINGS) assert.ok(matches(field, text), `${path}: ${text}`)
      if (field.pattern !== undefined) for (const text of INVALID) assert.ok(!matches(field, text), `${path}: ${text}`)
      if (/ttl|maxAge/.test(path))
        assert.deepEqual(
          ['never', '0s', '0.0h'].map((text) => matches(field, text)),
          [true, false, false],
        )
    }
    assert.doesNotMatch(JSON.stringify(crd), /\bduration\(/, 'duration() of CEL has no days')
  }
})

test("a chart's timeout takes every unit", () => {
  const validate = (timeout) => checkInit({ charts: [{ name: 'a', chart: 'https://charts.example/a.tgz', timeout }] })
  for (const text of SPELLINGS) validate(text)
  for (const text of INVALID) assert.throws(() => validate(text), /timeout/)
})
