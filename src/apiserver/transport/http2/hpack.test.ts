import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { ConnectionError } from './error.ts'
import { HpackDecoder, headerBlockSize, writeFields, writeHeaderBlock } from './hpack.ts'
import { readSeed } from '../../../../test/support/seed.ts'

const limits = { headerBytes: 4096, headerCount: 8 }
const read = (reader: HpackDecoder, hex: string) => reader.read(Buffer.from(hex, 'hex'))

test('the requests of RFC 7541, appendix C.4', () => {
  const reader = new HpackDecoder(limits)
  const common = [':method', 'GET', ':scheme', 'http', ':path', '/', ':authority', 'www.example.com']
  assert.deepEqual(read(reader, '828684418cf1e3c2e5f23a6ba0ab90f4ff'), common)
  assert.deepEqual(read(reader, '828684be5886a8eb10649cbf'), [...common, 'cache-control', 'no-cache'])
  assert.deepEqual(read(reader, '828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf'), [
    ':method',
    'GET',
    ':scheme',
    'https',
    ':path',
    '/index.html',
    ':authority',
    'www.example.com',
    'custom-key',
    'custom-value',
  ])
})

test('the responses of appendix C.6, with table eviction', () => {
  const reader = new HpackDecoder(limits)
  // A table of 256 bytes.
  const first =
    '3fe101488264025885aec3771a4b6196d07abe941054d444a8200595040b8166e082a62d1bff6e919d29ad171863c78f0b97c8e9ae82ae43d3'
  const list = [':status', '302', 'cache-control', 'private', 'date', 'Mon, 21 Oct 2013 20:13:21 GMT']
  const location = ['location', 'https://www.example.com']
  assert.deepEqual(read(reader, first), [...list, ...location])
  assert.deepEqual(read(reader, '4883640effc1c0bf'), [':status', '307', ...list.slice(2), ...location])
  // A reference to an evicted entry.
  assert.throws(() => read(reader, 'c2'), ConnectionError)
})

test('invalid header blocks are rejected', () => {
  for (const [what, hex] of [
    ['an index of nothing', '80'],
    ['an index behind the table', 'be'],
    ['a text without its end', '0085aa'],
    ['a name with a capital', '0001410161'],
    ['a value with a line', '000161010a'],
    ['a number without an end', 'ffffffffffffffff'],
    ['a table that is too large', '3fe2ff03'],
    ['padding of a whole byte', '000161821fff'],
    ['padding of zeros', '0001618118'],
    ['the end of a text within it', '00016184ffffffff'],
  ] as const)
    assert.throws(() => read(new HpackDecoder(limits), hex), ConnectionError, what)
})

test('a block with too many headers is rejected, and the next block is still decoded', () => {
  const reader = new HpackDecoder(limits)
  const many = '4001610162' + 'be'.repeat(8)
  assert.equal(read(reader, many), undefined)
  assert.deepEqual(read(reader, 'be'), ['a', 'b'])
  const long = Buffer.alloc(4096, 'x')
  assert.equal(reader.read(Buffer.concat([Buffer.from('0001617f811f', 'hex'), long])), undefined)
})

test('encoded headers decode to the same fields', () => {
  const list = ['content-type', 'application/json', 'warning', 'é'.repeat(300), 'empty', '']
  for (const status of [200, 409]) {
    const bytes = Buffer.alloc(headerBlockSize(list))
    const end = writeHeaderBlock(bytes, 0, status, list)
    assert.deepEqual(new HpackDecoder(limits).read(bytes.subarray(0, end)), [':status', String(status), ...list])
  }
})

test('arbitrary bytes decode to headers or an error, and encoding round-trips', () => {
  const text = fc.string({
    maxLength: 300,
    unit: fc.integer({ min: 32, max: 255 }).map((code) => String.fromCodePoint(code)),
  })
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), fc.array(text, { maxLength: 8 }), (bytes, values) => {
      const reader = new HpackDecoder(limits)
      try {
        const list = reader.read(bytes)
        assert.ok(list === undefined || list.length <= 2 * limits.headerCount)
      } catch (error) {
        assert.ok(error instanceof ConnectionError)
      }
      const fields = values.flatMap((value, i) => [`x-${i}`, value])
      const written = Buffer.alloc(headerBlockSize(fields))
      const end = writeFields(written, 0, fields)
      assert.deepEqual(new HpackDecoder(limits).read(written.subarray(0, end)), fields)
    }),
    { seed: readSeed(20_260_101), numRuns: 2000 },
  )
})
