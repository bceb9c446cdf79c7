import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '../../store/memory.ts'
import { PortClaims } from '../ports/claims.ts'
import { KeyspaceEntries } from '../state/registry-entries.ts'
import { decideProposal, RegistryCopy } from './registry-copy.ts'

async function createCopies(count: number) {
  const entries = new KeyspaceEntries(await memoryStore().open('manager'))
  return Array.from({ length: count }, () => {
    const copy = new RegistryCopy((proposal) => decideProposal(entries, proposal))
    entries.follow((key, value) => copy.apply([[key, value]]))
    return copy
  })
}

test('RegistryCopy loses no concurrent update of several workers', async () => {
  const copies = await createCopies(3)
  const key = 'tenantry.internal/count//'
  const increment = (copy: RegistryCopy) => copy.update((read) => [[key, String(Number(read(key) ?? 0) + 1)]])
  await Promise.all([...copies, ...copies].map(increment))
  assert.deepEqual(
    copies.map((copy) => copy.get(key)),
    ['6', '6', '6'],
  )
})

test('RegistryCopy gives a port that two workers claim at once to one of them', async () => {
  const claims = (await createCopies(2)).map((copy) => new PortClaims(copy, () => {}))
  assert.deepEqual(await Promise.all(claims.map((one, i) => one.claim('dns', `team/${i}`, 11_000))), [true, false])
})
