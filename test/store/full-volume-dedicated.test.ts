/** A dedicated control plane on a small tmpfs. */
import { test } from 'node:test'
import { checkFailedWake, skip } from '../support/full-volume.ts'

test('a dedicated cluster that cannot wake on a full volume responds with the cause, and is backed up', { skip }, () =>
  checkFailedWake('dedicated'),
)
