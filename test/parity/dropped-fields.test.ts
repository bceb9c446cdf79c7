/** Checks the fields that upstream.yaml calls dropped against the rules of the kinds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readDecisions, shortenType } from '../../scripts/upstream/decisions.ts'
import { normalize } from '../../src/machinery/codec/normalize.ts'
import { rulesFor } from '../../src/machinery/kinds/index.ts'
import { typeTable } from '../../src/machinery/types/index.ts'

const decisions = readDecisions()

/** Yields the path to each dropped field below a type, as a list of fields. */
function* findDropped(type, path = []) {
  for (const field of typeTable.type(type).fields) {
    if (`${shortenType(type)}.${field.name}` in decisions.fields.dropped) yield [...path, field]
    else if (field.type !== undefined && !path.some((outer) => outer.type === field.type))
      yield* findDropped(field.type, [...path, field])
  }
}

const SAMPLES = { string: 'x', bool: true, int32: 1, int64: 1, object: {} }

/** Builds an object that sets only the last field of the path. */
function buildObject([field, ...rest]) {
  const value = rest.length === 0 ? SAMPLES[field.kind] : buildObject(rest)
  return { [field.name]: { none: value, list: [value], map: { key: value } }[field.container] }
}

const readPath = (object, path) =>
  path.reduce((value, { name, container }) => {
    const member = value?.[name]
    return container === 'none' ? member : Object.values(member ?? {})[0]
  }, object)

test('the rules of each kind remove a dropped field wherever it can occur', () => {
  const now = () => '2026-01-01T00:00:00Z'
  const kept = []
  let count = 0
  for (const { group, version, kind, type, verbs } of typeTable.resources) {
    if (!verbs.includes('update')) continue
    const rules = rulesFor(group, kind)
    const decode = (fields) => {
      const { object } = normalize({ metadata: { name: 'x' }, ...fields }, typeTable.type(type))
      rules.defaults?.(object, now)
      return object
    }
    for (const path of findDropped(type)) {
      // Upstream stores the status of a StatefulSet's claim template as it is.
      if (path.slice(1).some(({ name }) => name === 'status')) continue
      const writes = path[0].name === 'status' ? ['prepareCreate', 'prepareStatus'] : ['prepareCreate', 'prepareUpdate']
      for (const write of writes) {
        const object = decode(buildObject(path))
        assert.notEqual(readPath(object, path), undefined)
        if (write === 'prepareCreate') rules.prepareCreate?.(object)
        else rules[write]?.(object, decode({}), now)
        if (readPath(object, path) !== undefined)
          kept.push(`${version}/${kind} ${write} ${path.map(({ name }) => name).join('.')}`)
        count++
      }
    }
  }
  assert.deepEqual(kept, [])
  assert.ok(count > Object.keys(decisions.fields.dropped).length)
})
