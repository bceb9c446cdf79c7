import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { encode } from './encode.ts'
import { readQuery, type Query } from './query.ts'
import { readAnswers, encodeRejection, render, createReply, readSpans } from './reply.ts'
import { buildQuery, formatMessage, formatName } from './message-fixture.ts'
import { MalformedMessageError } from './wire.ts'
import { readSeed } from '../../test/support/seed.ts'

const seed = readSeed(20_260_101)
const a = buildQuery('Web.Default.svc.cluster.local', 'A')

test('readQuery lowercases the name', () => {
  const { name, ...query } = readQuery(buildQuery('Web.x', 'AAAA', { id: 7, size: 1400, dnssec: true })) as Query
  assert.equal(formatName(name), 'web.x.')
  assert.deepEqual(query, { id: 7, bits: 0x100, type: 28, end: 23, edns: { size: 1400, dnssec: true } })
})

/** Returns the outcome for a message, or undefined if the message is dropped. */
function describeQuery(message: Buffer): string | undefined {
  const query = readQuery(message)
  if (query === undefined) return undefined
  return 'code' in query ? formatMessage(encodeRejection(message, query)).join('\n') : 'answer'
}

const changed = (change: (message: Buffer) => void, from = a): Buffer => {
  const message = Buffer.from(from)
  change(message)
  return message
}

test('readQuery rejects invalid messages with the same codes as other DNS servers', () => {
  const edns = buildQuery('x', 'A', { size: 512 })
  assert.equal(describeQuery(a), 'answer')
  assert.equal(describeQuery(a.subarray(0, 11)), undefined)
  assert.equal(describeQuery(changed((m) => (m[2]! |= 0x80))), undefined, 'an answer')
  assert.equal(describeQuery(changed((m) => (m[2]! |= 0x28))), 'NOTIMP rd', 'an update')
  assert.equal(describeQuery(a.subarray(0, 20)), 'FORMERR rd')
  assert.equal(describeQuery(changed((m) => (m[5] = 0))), 'FORMERR rd', 'no question')
  assert.equal(describeQuery(changed((m) => (m[5] = 2))), 'FORMERR rd', 'two questions')
  assert.equal(describeQuery(changed((m) => (m[12] = 0xc0))), 'FORMERR rd', 'a pointer')
  assert.equal(describeQuery(Buffer.concat([a, Buffer.alloc(5000)])), 'FORMERR rd', 'too long')
  assert.equal(describeQuery(changed((m) => (m[m.length - 1] = 3))), 'REFUSED rd', 'another class')
  assert.equal(describeQuery(buildQuery('cluster.local', 'AXFR')), 'REFUSED rd')
  assert.equal(
    describeQuery(changed((m) => (m[m.length - 5] = 1), edns)),
    'NOERROR rd\nadditional . OPT 1232',
    'EDNS 1',
  )
  const badVersion = changed((m) => (m[m.length - 5] = 1), edns)
  assert.equal(
    encodeRejection(badVersion, { code: 16, end: 19, edns: true })[24],
    1,
    'BADVERS is 16: the upper bits are in EDNS',
  )
  const twice = Buffer.concat([edns, edns.subarray(-11)])
  twice[11] = 2
  assert.equal(describeQuery(twice), 'FORMERR rd', 'EDNS twice')
})

test('readQuery never throws, and every parsed query can be answered', () => {
  const bytes = fc.uint8Array({ maxLength: 80 }).map((array) => Buffer.from(array))
  const mutated = fc
    .tuple(
      fc.constantFrom(a, buildQuery('a.b', 'SRV', { size: 900 })),
      fc.array(fc.tuple(fc.nat(60), fc.nat(255))),
      fc.nat(60),
    )
    .map(([message, changes, end]) => {
      const copy = Buffer.from(message)
      for (const [at, value] of changes) copy[at % copy.length] = value
      return end > 50 ? copy : copy.subarray(0, Math.max(12, copy.length - end))
    })
  fc.assert(
    fc.property(fc.oneof(bytes, mutated), (packet) => {
      const query = readQuery(packet)
      if (query === undefined) return
      const out =
        'code' in query
          ? encodeRejection(packet, query)
          : render(encode(query, { code: 0, answers: [] }), query, {
              queryBytes: packet,
              tcp: false,
              age: 0,
              rotation: 0,
            })
      assert.ok(out.length <= packet.length + 11)
      assert.equal(out.readUInt16BE(0), packet.readUInt16BE(0))
      if (out[5] === 1) assert.equal([...readSpans(out)].length, out[11])
    }),
    { seed, numRuns: 20_000 },
  )
})

test('reading an arbitrary upstream response throws only MalformedMessageError', () => {
  const query = readQuery(a) as Query
  const target = query.name
  const whole = encode(query, {
    code: 0,
    answers: [
      { name: query.name, ttl: 5, type: 5, target },
      { name: target, ttl: 5, type: 33, weight: 1, port: 2, target },
      { name: target, ttl: 5, type: 6, server: target, mailbox: target, serial: 1, minimum: 2 },
      { name: target, ttl: 5, type: 16, text: 'a' },
    ],
  }).bytes
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(200), fc.nat(255)), { maxLength: 6 }), fc.nat(100), (changes, cut) => {
      const bytes = Buffer.from(whole.subarray(0, whole.length - (cut > 50 ? cut - 50 : 0)))
      for (const [at, value] of changes) if (at >= 4 && at < bytes.length) bytes[at] = value
      try {
        const reply = createReply(bytes)
        const copy = encode(query, { code: 0, answers: readAnswers(reply) })
        assert.ok(copy.bytes.length <= 65_535)
      } catch (error) {
        assert.ok(error instanceof MalformedMessageError, String(error))
      }
    }),
    { seed, numRuns: 20_000 },
  )
})
