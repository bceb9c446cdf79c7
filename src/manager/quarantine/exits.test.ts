import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createJsonLog } from '../../cluster/log.ts'
import { nameBlamed } from './blame.ts'
import { blameEarlierExits, blameWorkerExit } from './exits.ts'

/** The first stored format of each file. */
const STORED = {
  'quarantine.json': `{"findings":[{"namespace":"a","name":"b","uid":"c","patch":{"strikes":{"d":{"time":"2026-01-01T00:00:00.000Z","cause":"Stall","work":"Sync"}},"suspicion":null}}]}`,
  'evidence.json': `{"id":"e","time":"2026-01-01T00:00:00.000Z","symptom":"OutOfMemory","ranked":[{"namespace":"a","name":"f","uid":"g","isPacked":true,"isUnsynced":false,"trial":"started-late"}],"onTrial":[{"namespace":"a","name":"h","uid":"i","isPacked":true,"isUnsynced":false,"trial":"waiting"}],"isDominant":true,"isAlone":false}`,
  'evidence-own%2Fj.json': `{"id":"k","time":"2026-01-01T00:00:00.000Z","worker":"own/j","cause":"Stall","symptom":"Stall","culprit":{"cluster":{"namespace":"a","name":"j","uid":"l","isPacked":true,"isUnsynced":false},"work":"Sync"},"ranked":[{"namespace":"a","name":"j","uid":"l","isPacked":true,"isUnsynced":false}],"onTrial":[],"isDominant":false,"isAlone":true}`,
}
const time = '2026-01-02T00:00:00.000Z'
const now = Date.parse(time)

function createDataDir(files: Record<string, string>) {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-exits-'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory.path, name), text)
  return directory
}

test('blameEarlierExits reads every stored format, reports a damaged file, and removes only these files', () => {
  using directory = createDataDir({ ...STORED, 'evidence-1.json': '', 'other.json': '{}' })
  const lines = []
  const findings = blameEarlierExits(
    directory.path,
    now,
    createJsonLog((line) => lines.push(line)),
  )
  assert.deepEqual(Object.fromEntries(findings.map(({ name, patch }) => [name, patch])), {
    b: JSON.parse(STORED['quarantine.json']).findings[0].patch,
    f: {
      suspicion: { time, delayed: true },
      strikes: { e: { time: '2026-01-01T00:00:00.000Z', cause: 'OutOfMemory', work: 'ControlPlane' } },
    },
    h: { suspicion: null },
    j: { strikes: { k: { time, cause: 'Stall', work: 'Sync', worker: 'own/j' } } },
  })
  assert.match(lines.join(), /evidence-1\.json/)
  assert.deepEqual(readdirSync(directory.path), ['other.json'])
})

test('blameWorkerExit takes the file of that worker once, and prefers its cause', () => {
  using directory = createDataDir(STORED)
  const exit = { worker: 'own/j', cause: 'OutOfMemory', isIsolated: false, now } as const
  const { cause, findings } = blameWorkerExit(directory.path, exit)
  assert.deepEqual([cause, nameBlamed(findings)], ['Stall', { strike: 'a/j', suspects: [] }])
  assert.deepEqual(blameWorkerExit(directory.path, exit), { cause: 'OutOfMemory', findings: [] })
  assert.equal(readdirSync(directory.path).length, 2)
})
