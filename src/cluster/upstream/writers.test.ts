import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Query } from '../../apiserver/http/query.ts'
import { parseRequest } from '../../apiserver/http/request.ts'
import { Writers } from './writers.ts'

const ENDPOINTS = 'core/endpoints/'
const request = (method: string) => parseRequest(method, '/api/v1/namespaces/a/endpoints', new Query(''))

test('Writers attributes a write to a controller only while no client writes the same resource', () => {
  const writers = new Writers(() => true)
  {
    using _read = writers.track('client', request('GET'))
    using _controller = writers.track('controller', request('POST'))
    writers.track('controller', request('POST'))![Symbol.dispose]()
    assert.deepEqual([writers.identify(ENDPOINTS), writers.identify('core/secrets/')], ['controller', 'client'])
    using _client = writers.track('client', request('POST'))
    assert.equal(writers.identify(ENDPOINTS), 'client')
  }
  assert.equal(writers.identify(ENDPOINTS), 'client')
})

test('Writers attributes a write to kube-apiserver only while it starts', () => {
  const writers = new Writers(() => false)
  assert.equal(writers.identify(ENDPOINTS), 'server')
  using _client = writers.track('client', request('POST'))
  assert.equal(writers.identify(ENDPOINTS), 'client')
})
