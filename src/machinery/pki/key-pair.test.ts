import assert from 'node:assert/strict'
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { test } from 'node:test'
import { newKeyPair } from './key-pair.ts'

test('keys are written as OpenSSL writes them', () => {
  // Numbers with leading zeros are rare, so generate enough keys that each run includes some.
  for (let i = 0; i < 600; i++) {
    const { privateKey, spki, key } = newKeyPair()
    assert.equal(key, privateKey.export({ type: 'pkcs8', format: 'pem' }))
    assert.ok(spki.equals(createPublicKey(privateKey).export({ type: 'spki', format: 'der' })))
    if (i === 0) assert.ok(createPrivateKey(key).equals(privateKey))
  }
})
