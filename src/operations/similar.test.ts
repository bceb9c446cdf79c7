import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findSimilar } from './similar.ts'

test('findSimilar suggests a word for a typo, but not for an unrelated word', () => {
  const words = ['create', 'connect', 'disconnect', 'list', 'up', 'delete', 'down']
  const meant = {
    craete: 'create',
    conect: 'connect',
    lits: 'list',
    delte: 'delete',
    con: 'connect',
    disconect: 'disconnect',
  }
  for (const [typed, word] of Object.entries(meant)) assert.equal(findSimilar(typed, words), word)
  for (const typed of ['nope', 'apply', 'x', 'kubectl']) assert.equal(findSimilar(typed, words), undefined, typed)
})
