import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { end, Tenantry } from '../support/tenantry.ts'

test('create, its dry run and status warn of a misspelt field in an audit rule', async () => {
  await using parts = new AsyncDisposableStack()
  const cli = parts.use(new Tenantry())
  const { child } = await cli.start('up --nodes 1')
  parts.defer(async () => void (await end(child, 'SIGTERM')))
  const file = join(cli.home, 'values.yaml')
  writeFileSync(file, 'audit: {policy: {rules: [{level: None, verb: [get]}]}}')
  for (const words of [`create a -f ${file} --dry-run=server`, `create a -f ${file}`, 'status a']) {
    const { code, stderr } = await cli.run(words)
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^warning: spec\.audit\.policy has unknown fields.* rules\[0\]\.verb$/m, words)
  }

  writeFileSync(file, 'audit: {policy: {rules: [null]}}')
  const { code, stderr } = await cli.run(`create b -f ${file} --dry-run=server`)
  assert.notEqual(code, 0)
  assert.match(stderr, /spec\.audit\.policy/)
})
