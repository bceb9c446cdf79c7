import assert from 'node:assert/strict'
import { test } from 'node:test'
import { identify, type Evidence, type Identified } from './identify.ts'
import { toStateId, type ObjectUid, type StateId } from '../api/ids.ts'

interface Given {
  readonly named?: string
  readonly recorded?: string
  readonly onHost?: readonly string[]
  readonly ran?: boolean
  readonly kept?: readonly string[]
  readonly others?: readonly string[]
  readonly deleted?: readonly string[]
}

interface Expected extends Pick<Identified, 'state'> {
  readonly id: string
  readonly instead?: string
}

const CASES: readonly (readonly [string, Given, Expected])[] = [
  ['nothing was there', {}, { id: 'uid', state: 'new' }],
  ['a creation was cut short', { named: 'uid' }, { id: 'uid', state: 'new' }],
  ['it goes on', { named: 'uid', recorded: 'uid', kept: ['uid'], ran: true }, { id: 'uid', state: 'kept' }],
  ['of a version without records', { kept: ['uid'], ran: true }, { id: 'uid', state: 'kept' }],
  ['made again from a backup', { named: 'old', kept: ['old'] }, { id: 'old', state: 'kept' }],
  ['made again from Git', { recorded: 'old', kept: ['old'] }, { id: 'old', state: 'kept' }],
  ['made again, and only the host tells', { onHost: ['old'], kept: ['old'] }, { id: 'old', state: 'kept' }],
  ['the directory is empty', { named: 'uid', onHost: ['uid'], ran: true }, { id: 'uid', state: 'lost' }],
  ['empty, and nothing was on the host', { named: 'uid', ran: true }, { id: 'uid', state: 'lost' }],
  ['empty, of a version without annotations', { ran: true }, { id: 'uid', state: 'lost' }],
  ['empty, and made again', { onHost: ['old'] }, { id: 'old', state: 'lost' }],
  ['a backup without its state', { named: 'old' }, { id: 'old', state: 'lost' }],
  ['a part of the directory is gone', { recorded: 'uid', ran: true }, { id: 'uid', state: 'lost' }],
  [
    'a directory from before, under the same name',
    { named: 'new', recorded: 'old', kept: ['old'] },
    { id: 'new', state: 'lost', instead: 'old' },
  ],
  ['a copy of another one', { named: 'its', kept: ['its'], others: ['its'] }, { id: 'uid', state: 'new' }],
  ['the host lies about whose it is', { onHost: ['its'], kept: ['its'], others: ['its'] }, { id: 'uid', state: 'new' }],
  ['made from the file of a deleted one', { named: 'old', deleted: ['old'] }, { id: 'uid', state: 'new' }],
]

for (const [what, given, expected] of CASES) {
  test(what, () => {
    const evidence: Evidence = {
      uid: 'uid' as ObjectUid,
      named: given.named as StateId | undefined,
      recorded: given.recorded as StateId | undefined,
      onHost: (given.onHost ?? []).map(toStateId),
      ran: given.ran ?? false,
      kept: (id) => given.kept?.includes(id) === true,
      ownerOf: (id) => (given.others?.includes(id) === true ? 'other/one' : undefined),
      deleted: (id) => given.deleted?.includes(id) === true,
    }
    assert.deepEqual(identify(evidence), expected)
  })
}
