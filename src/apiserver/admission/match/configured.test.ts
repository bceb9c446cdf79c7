import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import type { ClusterState } from '../contract.ts'
import { StoredConfigurations, ADMISSION_GROUP } from './configured.ts'

type Stored = Record<string, readonly KubeObject[]>

const named = (name: string): KubeObject => ({ apiVersion: 'v1', kind: 'K', metadata: { name } })

/** A cluster that serves the current content of `stored` and records its lookups. */
function cluster(stored: Stored, listed: string[] = []): ClusterState {
  const state: Pick<ClusterState, 'hasGroupObjects' | 'list'> = {
    hasGroupObjects: (group) => group === ADMISSION_GROUP && Object.values(stored).some((list) => list.length > 0),
    list: (group, resource) => {
      listed.push(`${group}/${resource}`)
      return [...(stored[resource] ?? [])]
    },
  }
  return state as ClusterState
}

const names = (...lists: readonly (readonly KubeObject[])[]): string[] =>
  lists.map((list) => list.map((object) => object.metadata.name).join('+'))

test('StoredConfigurations rebuilds only when an object is added, removed or changed', () => {
  let makes = 0
  const source = new StoredConfigurations(['as', 'bs'], (...lists) => {
    makes++
    return names(...lists)
  })
  const stored: Stored = { as: [named('a')], bs: [named('b')] }
  const state = cluster(stored)
  const first = source.read(state)
  assert.deepEqual(first, ['a', 'b'])
  assert.equal(source.read(state), first)
  assert.equal(makes, 1)
  stored['bs'] = [...stored['bs']!, named('c')]
  assert.deepEqual(source.read(state), ['a', 'b+c'])
  stored['as'] = [named('a')]
  assert.notEqual(source.read(state), first)
  assert.equal(makes, 3)
  stored['bs'] = stored['bs'].slice(1)
  assert.deepEqual(source.read(state), ['a', 'c'])
  assert.equal(makes, 4)
})

test('StoredConfigurations builds and reads nothing more when one resource is empty', () => {
  const source = new StoredConfigurations(['as', 'bs'], names)
  const listed: string[] = []
  assert.deepEqual(source.read(cluster({}, listed)), [])
  assert.deepEqual(listed, [])
  assert.deepEqual(source.read(cluster({ bs: [named('b')] }, listed)), [])
  assert.deepEqual(listed, [`${ADMISSION_GROUP}/as`])
})

test('clusters share nothing', () => {
  const source = new StoredConfigurations(['as'], names)
  const [one, other] = [cluster({ as: [named('one')] }), cluster({ as: [named('other')] })]
  assert.deepEqual([source.read(one), source.read(other), source.read(one)], [['one'], ['other'], ['one']])
})
