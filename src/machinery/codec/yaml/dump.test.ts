import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dumpYaml } from './dump.ts'

test('dumpYaml quotes the strings that go-yaml reads as another type, and no others', () => {
  for (const name of ['0b-1', '0b1', '0X1f', '0o7', '1e3', '08', 'no', 'null'])
    assert.equal(dumpYaml({ [name]: name }), `'${name}': '${name}'\n`)
  assert.equal(dumpYaml(['0b-2', 'team-a', 7, -1]), '- 0b-2\n- team-a\n- 7\n- -1\n')
})
