import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseInput } from './command.ts'
import { loadCommand } from './commands.ts'

async function parse(line: string) {
  const [name, ...args] = line.split(' ')
  const { words, options } = parseInput((await loadCommand(name!))!, args)
  return [options['namespace'], ...words]
}

test('parseInput splits NAMESPACE/NAME for the commands that name a virtual cluster', async () => {
  for (const name of 'create import connect status top delete pause resume backup rotate-credentials node-token'.split(
    ' ',
  ))
    assert.deepEqual(await parse(`${name} team/a`), ['team', 'a'], name)
  assert.deepEqual(await parse('extend team/a 1h'), ['team', 'a', '1h'])
  assert.deepEqual(await parse('fork other/a team/b'), ['team', 'other/a', 'b'])
  assert.deepEqual(await parse('delete team/a b -n team'), ['team', 'a', 'b'])
  assert.deepEqual(await parse('delete team/a b'), [undefined, 'team/a', 'b'])
  assert.deepEqual(await parse('delete b team/a other/b'), [undefined, 'b', 'team/a', 'other/b'])
})

test('parseInput rejects names that are malformed or contradict --namespace', async () => {
  for (const word of ['a/b/c', '/a', 'a/', '..', '../a', 'a%2f', ''])
    await assert.rejects(parse(`status ${word}`), /is not a name of a virtual cluster/)
  await assert.rejects(parse('status a -n x/y'), /--namespace is "x\/y"/)
  await assert.rejects(parse('delete team/a -n other'), /contradicts --namespace/)
})

test('restore, convert and create --dry-run reject an empty namespace', async () => {
  for (const [name, ...args] of ['restore a.backup', 'convert a.yaml', 'create a --dry-run'].map((one) =>
    one.split(' '),
  )) {
    const command = (await loadCommand(name!))!
    await assert.rejects(command.run(parseInput(command, [...args, '-n', ''])), /--namespace is empty/)
  }
})
