import assert from 'node:assert/strict'
import { createPublicKey } from 'node:crypto'
import { test } from 'node:test'
import { slowness } from '../time-fixture.ts'
import { newKey, stubRequest } from './new-request.ts'
import { readRequest, readRequestDer } from './request.ts'

test('a certificate request proves possession of the key, for every key type', async () => {
  for (const type of ['RSA3072', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519']) {
    const key = await newKey(type)
    // Reading it checks the signature.
    const { spki, commonName } = readRequestDer(stubRequest(key))
    assert.deepEqual(spki, createPublicKey(key).export({ type: 'spki', format: 'der' }), type)
    assert.equal(commonName, '')
  }
  await assert.rejects(newKey('toString'), /there is no key type "toString"/)
})

test('readRequest scans unfinished blocks once', () => {
  const before = process.cpuUsage()
  assert.throws(() => readRequest('-----BEGIN A-----\n'.repeat(30_000)), /PEM block type/)
  assert.ok(process.cpuUsage(before).user / 1000 < 500 * slowness())
})
