import assert from 'node:assert/strict'
import { test } from 'node:test'
import { computeBackoff, resolveTarget } from './node-tunnel.ts'

test('the node tunnel backs off with jitter, up to 30 seconds', () => {
  const pauses = [1, 2, 3, 6, 7, 100].map((failures) => [computeBackoff(failures, 0), computeBackoff(failures, 1)])
  assert.deepEqual(pauses, [
    [250, 500],
    [500, 1000],
    [1000, 2000],
    [8000, 16_000],
    [15_000, 30_000],
    [15_000, 30_000],
  ])
})

test('the node tunnel connects only to the kubelet and to pod addresses', () => {
  const kubelet = { host: '127.0.0.1', port: 10_250 }
  assert.equal(resolveTarget('kubelet', kubelet), kubelet)
  assert.deepEqual(resolveTarget('10.244.0.5:8443', kubelet), { host: '10.244.0.5', port: 8443 })
  assert.deepEqual(resolveTarget('[fd00::5]:80', kubelet), { host: 'fd00::5', port: 80 })
  for (const wrong of ['', 'kubelet:22', 'localhost:22', '127.0.0.1:22', '[::1]:22', '[::ffff:127.0.0.1]:22'])
    assert.equal(resolveTarget(wrong, kubelet), undefined, wrong)
  for (const wrong of ['169.254.169.254:80', '0.0.0.0:22', '10.0.0.1', '10.0.0.1:', 'fd00::5:80', '2130706433:22'])
    assert.equal(resolveTarget(wrong, kubelet), undefined, wrong)
})
