import assert from 'node:assert/strict'
import { test } from 'node:test'
import { identify, type Evidence, type IdentifiedState } from './identify.ts'
import { toStateId, type ObjectUid, type StateId } from '../api/ids.ts'

interface Given {
  readonly named?: string
  readonly recorded?: string
  readonly onHost?: readonly string[]
  readonly isRecordObsolete?: boolean
  readonly ran?: boolean
  readonly kept?: readonly string[]
  readonly others?: readonly string[]
  readonly deleted?: readonly string[]
}

interface Expected extends Pick<IdentifiedState, 'state'> {
  readonly id: string
  readonly instead?: string
}

const CASES: readonly (readonly [string, Given, Expected])[] = [
  ['nothing exists yet', {}, { id: 'uid', state: 'new' }],
  ['a creation was interrupted', { named: 'uid' }, { id: 'uid', state: 'new' }],
  ['a restart', { named: 'uid', recorded: 'uid', kept: ['uid'], ran: true }, { id: 'uid', state: 'kept' }],
  ['data from a version without records', { kept: ['uid'], ran: true }, { id: 'uid', state: 'kept' }],
  ['recreated from a backup', { named: 'old', kept: ['old'] }, { id: 'old', state: 'kept' }],
  ['recreated from Git', { recorded: 'old', kept: ['old'] }, { id: 'old', state: 'kept' }],
  ['recreated, and only host objects name the state', { onHost: ['old'], kept: ['old'] }, { id: 'old', state: 'kept' }],
  [
    'a restored store has a deleted namesake',
    { recorded: 'old', kept: ['old'], isRecordObsolete: true },
    { id: 'uid', state: 'new', instead: 'old' },
  ],
  [
    'the same, once annotated',
    { named: 'uid', recorded: 'old', kept: ['old'] },
    { id: 'uid', state: 'new', instead: 'old' },
  ],
  ['the directory is empty', { named: 'uid', onHost: ['uid'], ran: true }, { id: 'uid', state: 'lost' }],
  ['empty directory, and nothing was on the host', { named: 'uid', ran: true }, { id: 'uid', state: 'lost' }],
  ['empty directory, from a version without annotations', { ran: true }, { id: 'uid', state: 'lost' }],
  ['empty directory, and a recreated object', { onHost: ['old'] }, { id: 'old', state: 'lost' }],
  ['a backup without its state', { named: 'old' }, { id: 'old', state: 'lost' }],
  ['a part of the directory is gone', { recorded: 'uid', ran: true }, { id: 'uid', state: 'lost' }],
  [
    'an older directory, under the same name',
    { named: 'new', recorded: 'old', kept: ['old'] },
    { id: 'new', state: 'lost', instead: 'old' },
  ],
  ['a copy of another VirtualCluster', { named: 'its', kept: ['its'], others: ['its'] }, { id: 'uid', state: 'new' }],
  [
    'host objects name the state of another cluster',
    { onHost: ['its'], kept: ['its'], others: ['its'] },
    { id: 'uid', state: 'new' },
  ],
  ['created from the manifest of a deleted cluster', { named: 'old', deleted: ['old'] }, { id: 'uid', state: 'new' }],
]

for (const [what, given, expected] of CASES) {
  test(`identify finds a ${expected.state} state: ${what}`, () => {
    const evidence: Evidence = {
      uid: 'uid' as ObjectUid,
      named: given.named as StateId | undefined,
      recorded: given.recorded as StateId | undefined,
      onHost: (given.onHost ?? []).map(toStateId),
      isRecordObsolete: given.isRecordObsolete ?? false,
      ran: given.ran ?? false,
      kept: (id) => given.kept?.includes(id) === true,
      ownerOf: (id) => (given.others?.includes(id) === true ? 'other/one' : undefined),
      deleted: (id) => given.deleted?.includes(id) === true,
    }
    assert.deepEqual(identify(evidence), expected)
  })
}
