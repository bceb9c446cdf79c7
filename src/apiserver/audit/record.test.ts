import assert from 'node:assert/strict'
import { test } from 'node:test'
import { errors } from '../../machinery/status.ts'
import { AuditRecord } from './record.ts'

/** Returns the event that a record at the level `Request` writes after `fill`. */
function writeEvent(fill: (record: AuditRecord) => void) {
  const lines: string[] = []
  const attributes = { user: { name: 'alice', groups: [] }, verb: 'patch', resource: 'secrets' }
  const record = new AuditRecord(
    { level: 'Request', omitStages: new Set(), omitManagedFields: false },
    { id: 'id', uri: '/', userAgent: '', sourceIps: [], attributes, authenticated: true, at: 0 },
    { write: (line) => void lines.push(line) },
    () => 0,
  )
  fill(record)
  record.stage('ResponseComplete')
  return JSON.parse(lines[0]!)
}

test('AuditRecord keeps the patch of an apply that creates an object', () => {
  const patch = { kind: 'Secret', metadata: { name: 'a' } }
  const event = writeEvent((record) => {
    record.requestPatch(patch)
    record.requestObject({ ...patch, type: 'Opaque' })
  })
  assert.deepEqual(event.requestObject, patch)
})

test('AuditRecord omits the continue token from the response status', () => {
  const { status } = errors.expired('too old', 'token')
  assert.deepEqual(status.metadata, { continue: 'token' })
  assert.deepEqual(writeEvent((record) => record.responseObject(status)).responseStatus.metadata, {})
})
