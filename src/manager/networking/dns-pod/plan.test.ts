import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildEndpoint } from '../installation.ts'
import { planDnsEndpoints, type DnsSliceFacts } from './plan.ts'

const CASES: readonly [title: string, current: string[], facts: Partial<DnsSliceFacts>, planned: string[]][] = [
  ['replaces the manager', ['manager'], {}, ['own']],
  ['joins another DNS pod, in the order of the addresses', ['sibling'], {}, ['own', 'sibling']],
  ['removes a pod that is gone', ['gone', 'own'], {}, ['own']],
  ['leaves the manager in place without the zone', ['manager'], { zone: 'none' }, ['manager']],
  ['does not enter before it is ready', [], { phase: 'standby' }, []],
  ['empties a slice rather than keep an address that is gone', ['gone'], { zone: 'none' }, []],
  ['leaves while draining', ['own', 'sibling'], { phase: 'standby' }, ['sibling']],
  ['stays as the last server while draining', ['gone', 'own'], { phase: 'standby' }, ['own']],
  ['stays as the last server without the zone', ['own'], { zone: 'none' }, ['own']],
  ['leaves as the last server when it exits', ['own'], { phase: 'exiting' }, []],
  ["never stays with another tenant's zone on the port", ['own'], { zone: 'other' }, []],
  ['does not enter a slice of another IP family', ['manager'], { own: undefined }, ['manager']],
]

for (const [title, current, facts, planned] of CASES)
  test(`planDnsEndpoints ${title}`, () => {
    const endpoints = planDnsEndpoints(
      current.map((address) => buildEndpoint(address)),
      {
        own: buildEndpoint('own'),
        phase: 'serving',
        zone: 'this',
        isDnsPod: (address) => address === 'sibling',
        isManager: (address) => address === 'manager',
        ...facts,
      },
    )
    assert.deepEqual(
      endpoints.flatMap(({ addresses }) => addresses),
      planned,
    )
  })
