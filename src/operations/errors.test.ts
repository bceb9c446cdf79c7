import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConnectionError, toStatusError } from '../client/errors.ts'
import { invalid } from '../machinery/field.ts'
import { errors } from '../machinery/status.ts'
import { toCliError } from './errors.ts'

test('toCliError prints the message of an object-level validation rule without a field path', () => {
  const kind = { group: 'tenantry.dev', kind: 'VirtualCluster' }
  const long = errors.invalid(kind, 'a', [invalid('<nil>', 'object', 'a name has at most 40 characters')])
  const tried = 'cannot create virtual cluster "a"'
  assert.equal(toCliError(long, tried).message, `${tried}: a name has at most 40 characters`)
  const field = errors.invalid(kind, 'a', [invalid('spec.weight', 0, 'must be greater than 0')])
  assert.match(toCliError(field, tried).message, /spec\.weight: Invalid value: 0: must be greater than 0$/)
})

test('toCliError reports a server that accepts connections but never responds', () => {
  const silent = new ConnectionError('https://x', { code: 'UND_ERR_HEADERS_TIMEOUT', message: 'Headers Timeout Error' })
  assert.equal(toCliError(silent).message, 'https://x does not answer: it accepted the connection but sent no response')
})

test('toCliError suggests another attempt after a timeout, and another host after a refused connection', () => {
  const getHint = (code) => toCliError(new ConnectionError('https://x', { code })).hint
  assert.match(getHint('UND_ERR_CONNECT_TIMEOUT'), /try again/)
  assert.match(getHint('ECONNREFUSED'), /tenantry up/)
})

test('toCliError takes only a 404 for a resource of Tenantry for a missing installation', () => {
  const describe = (path) => toCliError(toStatusError(404, '', undefined, path)).message
  assert.match(describe('/apis/tenantry.dev/v1alpha1/virtualclusters'), /^Tenantry is not installed/)
  const path = '/apis/storage.k8s.io/v1/volumeattributesclasses'
  assert.equal(describe(`${path}?limit=1`), `the API server does not serve ${path}`)
})
