/** Checks that test/examples/manual.test.ts sees every example of the guides, without running one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listCommands, pages } from '../support/manual.ts'

test('every code block of a guide is run, or the paragraph above it says what it needs', () => {
  assert.ok(pages.some(({ blocks }) => blocks.length > 0))
  for (const { path, blocks, prose } of pages) {
    assert.doesNotMatch(prose, /^( {4}|\t)|```|~~~|not-run/m, `${path} has code outside a top-level fence`)
    for (const { language, text, introduction, isRun } of blocks) {
      if (isRun) assert.match(language, /^(sh|yaml|ts)$/, `${path}: no test runs the language of\n${text}`)
      else assert.match(introduction, /\bneeds?\b/, `${path} does not say what this block needs:\n${text}`)
    }
  }
})

test('a guide that runs kubectl on the embedded host links to its kubeconfig', () => {
  for (const { path, blocks, prose } of pages) {
    const lines = blocks.filter(({ isRun }) => isRun).flatMap(listCommands)
    if (lines.some((line) => /^(kubectl|helm) /.test(line)))
      assert.ok(prose.includes('local.md#follow-the-guides'), `${path} lacks a link to local.md#follow-the-guides`)
  }
})
