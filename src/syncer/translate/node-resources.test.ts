import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { tenantView } from '../fixture.ts'
import { listDeclaredResources, listExtendedResources, mergeDeclaredResources } from './node-resources.ts'
import {
  isCustomized,
  buildMirroredNode,
  buildNodeStatusPatch,
  buildNodePatch,
} from '../from-host/nodes/mirrored-node.ts'

const rules = tenantView()
const NONE: ReadonlySet<string> = new Set()
const host = (more: StringMap = {}): KubeObject => ({
  metadata: { name: 'node-1' },
  status: { capacity: { cpu: '4', ...more }, allocatable: { cpu: '3', ...more } },
})
const mirror = (more: StringMap = {}): KubeObject => buildMirroredNode(host(more), rules)
/** Applies a tenant's edit to a mirrored node. */
const declared = (view: KubeObject, capacity: StringMap, annotations: StringMap = {}): KubeObject => ({
  ...view,
  metadata: { ...view.metadata, annotations: { ...view.metadata.annotations, ...annotations } },
  status: { ...view['status'], capacity: { ...view['status'].capacity, ...capacity } },
})

test('declared resources persist and are allocatable, and host resources are unchanged', () => {
  const view = declared(mirror(), { 'example.com/seat': '5', cpu: '1000' })
  assert.deepEqual(listDeclaredResources(view), ['example.com/seat'])
  assert.equal(isCustomized(view), true)
  const desired = mergeDeclaredResources(mirror(), view, NONE)
  assert.deepEqual(structuredClone(buildNodeStatusPatch(desired, view)), {
    capacity: { cpu: '4' },
    allocatable: { 'example.com/seat': '5' },
  })
  const annotated = { metadata: { annotations: { 'tenantry.dev/own-resources': 'example.com/seat' } } }
  assert.deepEqual(buildNodePatch(desired, view), annotated)
})

test('a resource that the tenant removes is no longer declared', () => {
  const annotated = { 'tenantry.dev/own-resources': 'example.com/seat' }
  const before = mergeDeclaredResources(mirror(), declared(mirror(), { 'example.com/seat': '5' }), NONE)
  const { 'example.com/seat': _, ...capacity } = before.status!.capacity!
  const view = declared({ ...before, status: { ...before['status'], capacity } }, {}, annotated)
  const desired = mergeDeclaredResources(mirror(), view, NONE)
  assert.deepEqual(structuredClone(buildNodeStatusPatch(desired, view)), { allocatable: { 'example.com/seat': null } })
  assert.deepEqual(buildNodePatch(desired, view), { metadata: { annotations: { 'tenantry.dev/own-resources': null } } })
})

test('current and former host resources never count as tenant-declared', () => {
  const gpu = { 'example.com/gpu': '2' }
  assert.deepEqual(listExtendedResources(host(gpu)), ['example.com/gpu'])
  assert.deepEqual(listDeclaredResources(declared(mirror(gpu), { 'example.com/gpu': '9' })), [])
  assert.deepEqual(structuredClone(buildNodeStatusPatch(mirror(), mirror(gpu))), {
    capacity: { 'example.com/gpu': null },
    allocatable: { 'example.com/gpu': null },
  })
  const onOtherNode = mergeDeclaredResources(mirror(), declared(mirror(), gpu), new Set(['example.com/gpu']))
  assert.deepEqual(onOtherNode, mirror(), 'another node of the host has it')
})
