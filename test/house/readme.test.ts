/** The README's picture stays true. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderTerminal, selectLines } from '../../scripts/demo-picture/terminal.ts'
import { Tenantry } from '../support/tenantry.ts'

const read = (path: string) => readFileSync(join(import.meta.dirname, '../..', path), 'utf8')
const readme = read('README.md')

/** Returns the text of a picture without what differs between runs: ports, generated names, nodes and the order. */
const listStableLines = (svg: string) =>
  [...svg.matchAll(/<text .*?>(.*)<\/text>/g)]
    .map(([, text]) =>
      text
        .replaceAll(/<.*?>/g, '')
        .replaceAll(/:\d+|-[\da-f]{12}\b|(?<=web)-\w+-\w+|(?<=node)-\d+/g, '')
        .replaceAll(/ +/g, ' '),
    )
    .toSorted()

test("the README's picture shows the steps and the pods of today's demo", async () => {
  assert.ok(readme.includes('](docs/images/demo.svg)'))
  using cli = new Tenantry()
  const { code, stdout, stderr } = await cli.run('demo --once --store memory')
  assert.equal(code, 0, stderr)
  const current = listStableLines(renderTerminal(selectLines(stdout)))
  assert.ok(current.includes('"green": 4 of 4 pods running'), current.join('\n'))
  assert.deepEqual(listStableLines(read('docs/images/demo.svg')), current, 'run: node scripts/demo-picture.ts')
})
