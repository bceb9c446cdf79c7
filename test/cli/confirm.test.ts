import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runOnTerminal, skipWithoutTerminal as skip } from '../support/terminal.ts'

const module = import.meta.resolve('../../src/cli/confirm.ts')
const program = `import("${module}").then(async ({ findConfirm }) => console.log("result:", await findConfirm(process.argv[1] === "data")?.("Replace?")))`

for (const [line, answer, expected] of [
  ['COMMAND', 'yes\n', 'true'],
  ['COMMAND', '\x04', 'false'],
  ['COMMAND 2>&1 | cat', 'no\n', 'false'],
  ['echo y | COMMAND data', '\n', 'false'],
  ['echo n | COMMAND data', 'y\n', 'true'],
  ['echo n | COMMAND', 'n\n', 'undefined'],
])
  test(
    `findConfirm in "${line}" on a terminal results in ${expected} for ${JSON.stringify(answer)}`,
    { skip },
    async () => {
      const { output } = await runOnTerminal(line.replace('COMMAND', `'${process.execPath}' -e '${program}'`), answer)
      assert.match(output, new RegExp(`result: \\S*${expected}`))
    },
  )
