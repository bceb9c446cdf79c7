import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseVictim } from './memory-guard.ts'

test('chooseVictim picks the worker furthest above its grant, and only when memory is short', () => {
  const large = { bytes: 1000, grantBytes: 950 }
  const grown = { bytes: 500, grantBytes: 300 }
  assert.equal(chooseVictim(0.7, [large, grown]), undefined)
  assert.equal(chooseVictim(0.8, [large, grown]), grown)
  assert.equal(chooseVictim(0.85, [large]), undefined)
  assert.equal(chooseVictim(0.95, [large]), large)
  assert.equal(chooseVictim(0.99, [{ bytes: 900, grantBytes: 950 }]), undefined)
})
