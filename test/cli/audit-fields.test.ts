import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { Tenantry } from '../support/tenantry.ts'

test('the commands warn once of a misspelt field in an audit policy', async (t) => {
  await using host = await createCluster({ nodes: 0 })
  await using _ = await createVirtualCluster({ host, name: 'first' })
  using cli = new Tenantry()
  const [kubeconfig, file, backup] = ['host.yaml', 'values.yaml', 'backup'].map((name) => join(cli.home, name))
  writeFileSync(kubeconfig, host.kubeconfig)
  const run = (words) => cli.run(`${words} --kubeconfig ${kubeconfig}`)
  async function assertWarnings(expected, commands) {
    for (const words of commands) {
      const { code, stderr } = await run(words)
      assert.equal(code, 0, stderr)
      assert.equal(stderr.match(expected)?.length, 1, `${words}: ${stderr}`)
    }
  }
  const spec = { audit: { policy: { rules: [{ level: 'None', verb: ['get'] }] } } }

  await t.test("in the cluster's own spec, or in that of its source", async () => {
    writeFileSync(file, JSON.stringify(spec))
    const expected = /^warning: spec\.audit\.policy has unknown fields.* rules\[0\]\.verb$/gm
    await assertWarnings(expected, [
      `create a -f ${file} --dry-run=client`,
      `create a -f ${file} --dry-run=server`,
      `create a -f ${file}`,
      `create unfinished -f ${file} --no-wait`,
      'status a',
      'fork a copy',
      'create copy --upgrade --weight 2',
    ])
    assert.equal((await run(`backup a -o ${backup}`)).code, 0)
    await assertWarnings(expected, [`restore ${backup} --as restored`])
  })

  await t.test('in its class', async () => {
    await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'team' }, spec: { defaults: spec } })
    const expected = /^warning: spec\.defaults\.audit\.policy of .* class has unknown fields.* rules\[0\]\.verb$/gm
    await assertWarnings(expected, ['create b --class team --dry-run=server', 'create b --class team', 'status b'])
  })

  await t.test('that is also invalid', async () => {
    writeFileSync(file, 'audit: {policy: {rule: [{level: None}]}}')
    await assertWarnings(/correct or remove rule$/gm, [`create c -f ${file} --dry-run=client`])
    assert.match(
      (await run(`create c -f ${file}`)).stderr,
      /add the field "rules", or correct its spelling.* unknown: rule\b/,
    )
    const partial = 'create e --class team --set audit.policy.omitManagedFields=true --dry-run=server'
    assert.match((await run(partial)).stderr, /inherits no rules from a class/)

    writeFileSync(file, 'audit: {policy: {rules: [null]}}')
    const { code, stderr } = await run(`create d -f ${file} --dry-run=server`)
    assert.notEqual(code, 0)
    assert.match(stderr, /spec\.audit\.policy/)
  })
})
