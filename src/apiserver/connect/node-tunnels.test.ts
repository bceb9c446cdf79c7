import assert from 'node:assert/strict'
import { test } from 'node:test'
import { belongsToNode } from './node-tunnels.ts'

test("a pod or node may open only its own node's tunnel, and other users any that they are authorized for", () => {
  const account = { name: 'system:serviceaccount:kube-system:tunnel', groups: [] }
  const onNode = { ...account, extra: { 'authentication.kubernetes.io/node-name': ['a'] } }
  assert.deepEqual(
    [belongsToNode('a', onNode), belongsToNode('b', onNode), belongsToNode('', onNode)],
    [true, false, false],
  )
  assert.deepEqual([belongsToNode('a', account), belongsToNode('', account)], [false, false])
  const node = { name: 'system:node:a', groups: ['system:nodes'] }
  assert.deepEqual([belongsToNode('a', node), belongsToNode('b', node)], [true, false])
  assert.ok(belongsToNode('a', { name: 'admin', groups: ['system:masters'] }))
})
