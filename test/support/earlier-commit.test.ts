import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildEarlierCommit } from './earlier-commit.ts'

test('buildEarlierCommit fails if the clone lacks the commit', () => {
  assert.throws(() => buildEarlierCommit('1'.repeat(40)), /lacks the earlier commit 1+; run "git fetch --unshallow"/)
})
