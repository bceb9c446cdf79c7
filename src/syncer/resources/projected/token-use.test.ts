import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { pods } from '../pod/pod.ts'
import { parseTokenKey, tokenKey, listPodTokens, tokenUses } from './token-use.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'

const view = tenantView()
const usual = { path: 'token', expirationSeconds: 3607 }

function podWith(account: string | undefined, ...tokens: object[]): Pod {
  const sources = tokens.map((serviceAccountToken) => ({ serviceAccountToken }))
  return tenantPod({
    ...(account && { serviceAccountName: account }),
    volumes: [{ name: 'v', projected: { sources } }],
  })
}

function projected(pod: Pod): { name: string; items: { key: string; path: string }[] }[] {
  const translation = pods.toHost(pod, view) as { object: KubeObject }
  return translation.object['spec'].volumes[0].projected.sources.map((source: KubeObject) => source['secret'])
}

test('pods of the default account share a token, and an empty audience equals none', () => {
  const names = [undefined, 'default'].flatMap((account) =>
    [usual, { ...usual, audience: '' }, { path: 'x' }].map((token) => projected(podWith(account, token))[0]!.name),
  )
  assert.equal(new Set(names).size, 1)
  assert.notEqual(projected(podWith('default', { ...usual, audience: 'vault' }))[0]!.name, names[0])
  assert.deepEqual(listPodTokens(podWith('default', usual)), [])
})

test('pods with another account or a custom lifetime get one Secret of their own', () => {
  const pod = podWith('builder', usual, { path: 'vault', audience: 'vault', expirationSeconds: 600 }, { path: 'again' })
  const secrets = projected(pod)
  assert.equal(new Set(secrets.map(({ name }) => name)).size, 1)
  assert.deepEqual(
    secrets.map(({ items }) => items[0]!.path),
    ['token', 'vault', 'again'],
  )
  assert.equal(secrets[0]!.items[0]!.key, secrets[2]!.items[0]!.key, 'the same token twice')
  assert.deepEqual(
    listPodTokens(pod).map(({ audience, seconds }) => [audience, seconds]),
    [
      [undefined, 3607],
      ['vault', 600],
    ],
  )
  assert.equal(new Set(tokenUses(pod).map(tokenKey)).size, 1)
  assert.equal(listPodTokens(podWith('default', { ...usual, expirationSeconds: 600 })).length, 1)

  const other = podWith('builder', usual)
  other.metadata.uid = 'another'
  assert.notEqual(projected(other)[0]!.name, secrets[0]!.name)
})

test('parseTokenKey restores a serialised use', () => {
  for (const pod of [podWith('default', usual), podWith('default', { ...usual, audience: 'a' }), podWith('b', usual)])
    for (const use of tokenUses(pod)) assert.deepEqual(parseTokenKey(use.namespace, tokenKey(use)), use)
})
