import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { readBackup } from './file.ts'
import { BackupError, formatTrailer, formatHeader, formatItem, type BackupHeader } from './format.ts'

const head: BackupHeader = {
  taken: '2026-01-01T00:00:00Z',
  virtualCluster: { namespace: 'tenantry', name: 'a', spec: {} },
  state: { id: '1', seed: '0123456789abcdef0123456789abcdef', createdAt: 0, revision: 7 },
}

function line(key: string, object: object | null = {}): string {
  const [, , namespace, name] = key.split('/')
  const metadata = { name, ...(namespace !== '' && { namespace }) }
  const whole = object && { kind: 'ConfigMap', apiVersion: 'v1', metadata, ...object }
  return formatItem(key, whole === null ? undefined : Buffer.from(JSON.stringify(whole))).toString()
}

async function read(...files: Buffer[]): Promise<string[]> {
  const found: string[] = []
  // Chunk boundaries may fall anywhere.
  const bytes = Buffer.concat(files)
  const pieces = Array.from({ length: Math.ceil(bytes.length / 7) }, (_, i) => bytes.subarray(i * 7, i * 7 + 7))
  for await (const part of readBackup(pieces as unknown as AsyncIterable<Buffer>))
    found.push('head' in part ? part.head.virtualCluster.name : 'item' in part ? part.item.key : String(part.end))
  return found
}

test('the backup format round-trips, including concatenated files', async () => {
  const one = gzipSync(
    formatHeader(head) + line('core/configmaps/d/a') + line('core/configmaps/d/ü', null) + formatTrailer(2),
  )
  const whole = ['a', 'core/configmaps/d/a', 'core/configmaps/d/ü', '2']
  assert.deepEqual(await read(one), whole)
  assert.deepEqual(await read(one, one), [...whole, ...whole])
})

test('the backup reader returns the class, the namespace labels and the settings of a stored backup', async () => {
  const [{ head: stored }] = await Array.fromAsync(
    readBackup([readFileSync(join(import.meta.dirname, 'testdata/with-settings.backup'))]),
  )
  assert.deepEqual(
    [stored.class.name, stored.class.spec.namespaceSelector],
    ['gold', { matchLabels: { tier: 'gold' } }],
  )
  assert.deepEqual(stored.namespaceLabels, { tier: 'gold' })
  const isolation = { podSecurity: 'restricted', networkPolicy: { enabled: true }, quota: { pods: '5' } }
  assert.deepEqual(stored.settings, { isolation, rules: {} })
})

test('the backup reader returns the worker of a stored backup', async () => {
  const [{ head: stored }] = await Array.fromAsync(
    readBackup([readFileSync(join(import.meta.dirname, 'testdata/with-worker.backup'))]),
  )
  assert.equal(stored.settings.worker, 'dedicated')
})

test('the backup reader rejects an invalid file and names the cause', async () => {
  const a = line('core/configmaps/d/a')
  const whole = formatHeader(head) + a + formatTrailer(1)
  const stored = gunzipSync(readFileSync(join(import.meta.dirname, 'testdata/version-1.backup'))).toString()
  for (const [text, expected] of [
    [a + formatTrailer(1), /not a Tenantry backup/],
    ['', /not a Tenantry backup|truncated/],
    ['{"format":"other"}\n', /not a Tenantry backup/],
    [formatHeader(head) + a, /truncated/],
    [whole.slice(0, -1), /truncated/],
    [whole.replace('"version":1', '"version":2'), /has format version 2, but this release reads only up to version 1/],
    [whole.replace('"state"', '"class":{"name":"gold"},"state"'), /header is missing or invalid/],
    [whole.replace('"state"', '"namespaceLabels":{"a":"b; id"},"state"'), /header is missing or invalid/],
    [whole.replace('"state"', '"settings":{"isolation":[]},"state"'), /header is missing or invalid/],
    [formatHeader(head) + a + formatTrailer(2), /counts 2 objects, but the file has 1/],
    [formatHeader(head) + a + a + formatTrailer(2), /out of order/],
    [formatHeader(head) + line('core/configmaps/d/b') + a + formatTrailer(2), /out of order/],
    [
      formatHeader(head) + line('core/configmaps/d/a', { metadata: { name: 'b' } }) + formatTrailer(1),
      /does not match the kind, name or namespace/,
    ],
    [formatHeader(head) + line('core/configmaps/d/a', { data: 1 }) + formatTrailer(1), /cannot unmarshal number/],
    [formatHeader(head) + line('core/configmaps') + formatTrailer(1), /not a \[key, object\] pair/],
    [formatHeader(head) + '["core/configmaps/d/a",{]\n' + formatTrailer(1), /not valid JSON/],
    [formatHeader(head) + line('tenantry.internal/states//x') + formatTrailer(1), /is unknown/],
    [stored.replace(/"serviceAccountKey":"[^"]+"/, '"serviceAccountKey":"x"'), /certificates or keys are invalid/],
  ] as const) {
    await assert.rejects(read(gzipSync(text)), (error: unknown) => {
      assert.ok(error instanceof BackupError, String(error))
      assert.match(error.message, expected)
      return error.hint !== ''
    })
  }
  const bytes = gzipSync(whole)
  await assert.rejects(read(bytes.subarray(0, -20)), /truncated|corrupt/)
  bytes[bytes.length - 6]! ^= 1
  await assert.rejects(read(bytes), /corrupt/)
  await assert.rejects(read(Buffer.from('kind: ConfigMap')), /not a Tenantry backup/)
})
