import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseProcesses } from './find-sandboxes.ts'

const HOST = 'net:[1]'
const choose = (...processes: readonly (readonly [process: string, started: number, network: string | undefined])[]) =>
  chooseProcesses(
    processes.map(([process, started, network]) => ({ pod: 'pod', process, started, network })),
    [HOST],
  ).get('pod')?.process

test("chooseProcesses skips CRI-O's conmon, which is older than the pod but in the host's network", () => {
  assert.equal(choose(['conmon', 1, HOST], ['gate', 2, 'net:[2]']), 'gate')
})

test('chooseProcesses prefers the oldest process to one that created its own network namespace', () => {
  assert.equal(choose(['nested', 5, 'net:[3]'], ['pause', 2, 'net:[2]']), 'pause')
})

test("chooseProcesses finds nothing among processes that have exited or are in the host's network", () => {
  assert.equal(choose(['conmon', 1, HOST], ['exited', 2, undefined]), undefined)
})
