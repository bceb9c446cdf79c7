import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { invalid } from '../../machinery/field.ts'
import { errors } from '../../machinery/status.ts'
import { tenantView } from '../fixture.ts'
import { translateHostError } from './host-errors.ts'

const { tenant } = tenantView({ mode: 'single' })
const named = (name: string, namespace: string): KubeObject => ({ kind: 'Service', metadata: { name, namespace } })
const service = named('web', 'shop')
const desired = named('web-x-shop-x-acme', 'team')
const translate = (error: unknown, host = desired) => translateHostError(error, host, service, tenant)

test("translateHostError replaces host names with the tenant's names", () => {
  const why = invalid(
    'spec.clusterIPs',
    ['10.0.0.1'],
    'failed to allocate IP 10.0.0.1: provided IP is already allocated',
  )
  const error = translate(errors.invalid({ group: '', kind: 'Service' }, 'web-x-shop-x-acme', [why]))
  assert.deepEqual(error.status, errors.invalid({ group: '', kind: 'Service' }, 'web', [why]).status)
  const quota = errors.forbidden({ group: '', resource: 'services' }, 'web-x-shop-x-acme', 'exceeded quota: few')
  assert.equal(translate(quota).message, 'services "web" is forbidden: exceeded quota: few')
  const generated = errors.forbidden({ group: '', resource: 'services' }, 'dry-run-x2k4f', 'exceeded quota: few')
  assert.equal(
    translate(generated, { kind: 'Service', metadata: { namespace: 'team' } }).message,
    translate(quota).message,
  )
})

test("translateHostError hides the manager's identity on the host", () => {
  const { message } = errors.forbidden(
    { group: '', resource: 'services' },
    '',
    'User "boss" cannot create resource "services"',
  )
  for (const error of [
    errors.unauthorized(),
    errors.forbidden({ group: '', resource: 'services' }, '', message.slice(23)),
  ])
    assert.equal(
      translate(error).message,
      'Internal error occurred: the manager has no permission to write a Service on the host cluster: ask the host administrator to check its RBAC permissions',
    )
  assert.deepEqual(
    [translate(new Error('https://10.0.0.1 does not answer')).code, translate(errors.serviceUnavailable('x')).code],
    [503, 429],
  )
})
