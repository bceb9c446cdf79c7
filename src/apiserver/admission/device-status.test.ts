import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatusError } from '../../machinery/status.ts'
import type { Attributes } from '../contract.ts'
import type { AdmissionRequest } from './contract.ts'
import { deviceStatus } from './device-status.ts'

const node = (name: string) => ({
  nodeSelector: { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }] },
})
const device = (driver: string, more: object = {}) => ({ driver, pool: 'p', device: 'd', ...more })
const account = {
  name: 'system:serviceaccount:n:driver',
  extra: { 'authentication.kubernetes.io/node-name': ['here'] },
}

/** Returns the causes of the rejection and the authorizer's queries. `may` lists the allowed verbs and resources. */
function write(old: object, now: object, may: readonly string[], user: object = { name: 'u' }, verb = 'update') {
  const checked: string[] = []
  const authorize = ({ verb: v, subresource, namespace = '', name = '' }: Attributes) => {
    const text = `${v} ${subresource} ${namespace}/${name}`
    checked.push(text)
    return { allowed: may.includes(text), reason: '' }
  }
  const request = {
    operation: 'UPDATE',
    verb,
    namespace: 'n',
    call: { user: { groups: [], ...user } },
    requested: { info: { version: 'v1' } },
    object: { metadata: { name: 'c' }, status: now },
    old: { metadata: { name: 'c' }, status: old },
    state: { authorizer: { authorize } },
  } as unknown as AdmissionRequest
  try {
    void deviceStatus.validate!(request)
    return { checked, causes: [] }
  } catch (error) {
    assert.ok(error instanceof StatusError)
    const causes = error.status.details?.causes ?? []
    return { checked, causes: causes.map(({ field, message }) => `${field}: ${message}`) }
  }
}

test('allocating, releasing or reserving requires permission to bind claims in all namespaces', () => {
  const binding = 'update binding /'
  assert.deepEqual(write({}, { allocation: {} }, [binding]), { checked: [binding], causes: [] })
  assert.deepEqual(write({ allocation: {} }, {}, []).checked, [binding])
  const { causes } = write({}, { reservedFor: [{ uid: 'u' }] }, [], { name: 'u' }, 'patch')
  assert.deepEqual(causes, [
    'status.allocation: Forbidden: changing status.allocation or status.reservedFor requires resource="resourceclaims/binding", verb="patch" permission: resourceclaims.resource.k8s.io is forbidden: User "u" cannot patch resource "resourceclaims/binding" in API group "resource.k8s.io" at the cluster scope',
  ])
})

test('device status writes are authorized for each driver', () => {
  const allocation = node('here')
  const old = { allocation, devices: [device('a'), device('b'), device('c')] }
  const now = { allocation, devices: [device('a'), device('b', { data: { x: 1 } }), device('d')] }
  const may = ['arbitrary-node:update driver n/b', 'arbitrary-node:update driver n/c']
  const { checked, causes } = write(old, now, may)
  assert.deepEqual(checked, [...may, 'arbitrary-node:update driver n/d'])
  assert.deepEqual(causes, [
    'status.devices: Forbidden: changing status.devices requires resource="resourceclaims/driver", verb="[arbitrary-node:update]" permission: resourceclaims.resource.k8s.io "d" is forbidden: User "u" cannot arbitrary-node:update resource "resourceclaims/driver" in API group "resource.k8s.io" in the namespace "n"',
  ])
})

test('a driver on the node of a claim may report the status of its devices', () => {
  const statusFor = (at: string, user: object) =>
    write({ allocation: node(at) }, { allocation: node(at), devices: [device('a')] }, [], user).checked
  const everywhere = 'arbitrary-node:update driver n/a'
  assert.deepEqual(statusFor('here', account), ['associated-node:update driver n/a', everywhere])
  assert.deepEqual(statusFor('there', account), [everywhere])
  assert.deepEqual(statusFor('here', { ...account, name: 'somebody' }), [everywhere])
})

test('unchanged device status and deallocated claims need no authorization', () => {
  const status = { allocation: node('here'), devices: [device('a')] }
  assert.deepEqual(write(status, status, []).checked, [])
  assert.deepEqual(write(status, {}, ['update binding /']).checked, ['update binding /'])
})
