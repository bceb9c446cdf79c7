/** The memory of restores under a real limit, with the job that parses the file. Each object is near a limit of the API. */
import assert from 'node:assert/strict'
import { createWriteStream, writeFileSync } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { compressBackup } from '../../src/cluster/backup/file.ts'
import { formatHeader, formatItem, formatTrailer } from '../../src/cluster/backup/format.ts'
import { UsageCounter } from '../../src/store/usage.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { MemoryCgroup, skipWithoutCgroups } from '../support/memory-cgroup.ts'
import { Tenantry } from '../support/tenantry.ts'

const MIB = 1 << 20
const note = (spec) => ['example.com/notes', { kind: 'Note', apiVersion: 'example.com/v1', spec }]
const configMap = (data) => ['core/configmaps', { kind: 'ConfigMap', apiVersion: 'v1', data }]
const repeat = (length, build) => Array.from({ length }, (_, i) => build(i.toString(36)))

/** The number of objects, and their resource and content. */
const SHAPES = {
  'dense lists': [12, () => note(repeat(262_000, () => ({})))],
  'distinct keys': [6, (n) => note(repeat(110_000, (i) => ({ [`${n}k${i}`]: 0 })))],
  'wide maps': [4, (n) => configMap(Object.fromEntries(repeat(180_000, (i) => [`${n}k${i}`, ''])))],
  'long strings': [6, () => note(`€${'x'.repeat(8e6)}`)],
  'much data': [180, () => configMap({ text: 'x'.repeat(1e6) })],
  'many objects': [50_000, () => configMap({ text: 'x' })],
} as const

function* generateLines(count, build, usage) {
  const state = { id: '1', seed: '0'.repeat(32), createdAt: 0, revision: 7 }
  const virtualCluster = { ...at, name: 'red', spec: {} }
  yield Buffer.from(formatHeader({ taken: '2026-01-01T00:00:00Z', virtualCluster, state }))
  for (let n = 0; n < count; n++) {
    const [resource, { kind, apiVersion, ...content }] = build(n)
    const name = String(n).padStart(6, '0')
    const key = `${resource}/default/${name}`
    const metadata = { name, namespace: 'default', uid: name }
    const bytes = Buffer.from(JSON.stringify({ kind, apiVersion, metadata, ...content }))
    usage.replace(key, undefined, bytes.length)
    yield formatItem(key, bytes)
  }
  yield Buffer.from(formatTrailer(count))
}

for (const [shape, [count, build]] of Object.entries(SHAPES))
  test(`a restore takes at most 128 MiB beyond its data: ${shape}`, { skip: skipWithoutCgroups() }, async (t) => {
    await using host = await ManagedHost.start()
    await using cgroup = new MemoryCgroup(1024 * MIB)
    using cli = new Tenantry()
    const [kubeconfig, file] = [host.path('kubeconfig'), host.path('backup')]
    writeFileSync(kubeconfig, host.kubeconfig)
    await cgroup.startTenantry(['manager', '--kubeconfig', kubeconfig, '--data-dir', host.path('data')])
    // The second backup is empty, so its restore deletes the objects of the first.
    for (const objects of [count, 0]) {
      const usage = new UsageCounter()
      await pipeline(compressBackup(generateLines(objects, build, usage)), createWriteStream(file))
      cgroup.peakBytes = 0
      while (cgroup.peakBytes === 0) await sleep(50)
      const before = cgroup.peakBytes
      const { code, stderr } = await cli.run(`restore ${file} --timeout 300 --kubeconfig ${kubeconfig}`)
      assert.equal(code, 0, stderr)
      const excess = Math.round((cgroup.peakBytes - before - usage.memoryBytes) / MIB)
      t.diagnostic(`${objects} objects: ${excess} MiB`)
      assert.ok(excess <= 128, `${objects} objects take ${excess} MiB beyond their data`)
    }
  })
