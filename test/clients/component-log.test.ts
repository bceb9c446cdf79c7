import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findLogErrors } from './component-log.ts'

test('the log scanner finds server errors and ignores routine lines', () => {
  const bad = [
    'W1129 16:20:09.533187    5636 reflector.go:569] "Failed to watch" err="unable to decode an event"',
    'I1129 16:20:09.533187    5636 x.go:1] pods is forbidden: User "a" cannot list resource "pods"',
    'E1129 16:20:09.533187    5636 x.go:1] "Something else"',
    'E1129 16:20:09.533187    5636 x.go:1] "Unhandled Error" err="the server could not find the requested resource"',
  ]
  const good = [
    'I1129 16:20:09.533187    5636 x.go:1] "Caches are synced"',
    'E1129 16:20:09.533187    5636 replica_set.go:640] "Unhandled Error" err="sync \\"a/b\\" failed with replicasets.apps \\"b\\" not found" logger="UnhandledError"',
    'E1129 16:20:09.533187    5636 job_controller.go:751] "Unhandled Error" err="syncing job: jobs.batch \\"now\\" already exists"',
    'E1129 16:20:09.533187    5636 x.go:1] "Service account work item failed" err="serviceaccounts \\"default\\" is forbidden: unable to create new content in namespace a because it is being terminated"',
    'I1129 16:20:09.533187    5636 event.go:377] "x" message="pods \\"d\\" is forbidden: exceeded quota: q"',
  ]
  assert.deepEqual(findLogErrors([...good, ...bad].join('\n')), bad)
})
