/** The README stays short, and its picture stays true. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderTerminal, selectLines } from '../../scripts/demo-picture/terminal.ts'
import { Tenantry } from '../support/tenantry.ts'

const read = (path: string) => readFileSync(join(import.meta.dirname, '../..', path), 'utf8')
const readme = read('README.md')

test('the README fits in about two screens, and starts with its two commands', () => {
  const lines = readme.trimEnd().split('\n')
  const words = readme.match(/\S+/g).length
  assert.ok(lines.length <= 50 && words <= 450, `the README has ${lines.length} lines and ${words} words`)
  assert.match(lines.slice(0, 10).join('\n'), /^ {4}npm start\b.*\n {4}npm test\b/m)
})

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
