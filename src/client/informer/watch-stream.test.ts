import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { FrameSplitter, LineSplitter } from './watch-stream.ts'

test('LineSplitter returns whole lines for any chunk boundaries', () => {
  const line = fc.string({ unit: 'grapheme', minLength: 1 }).map((text) => text.replaceAll('\n', '_'))
  fc.assert(
    fc.property(fc.array(line), fc.array(fc.nat(40)), (lines, cuts) => {
      const bytes = Buffer.from(lines.map((one) => `${one}\n`).join(''))
      const splitter = new LineSplitter()
      const out: string[] = []
      let at = 0
      for (const cut of [...cuts, bytes.length]) {
        out.push(...splitter.push(bytes.subarray(at, at + cut)))
        at += cut
        if (at >= bytes.length) break
      }
      if (at < bytes.length) out.push(...splitter.push(bytes.subarray(at)))
      assert.deepEqual(out, lines)
      assert.equal(splitter.end(), '')
    }),
  )
})

test('LineSplitter skips empty lines and buffers an incomplete one', () => {
  const splitter = new LineSplitter()
  assert.deepEqual(splitter.push(Buffer.from('\n{"a":1}\n\n{"b"')), ['{"a":1}'])
  assert.equal(splitter.end(), '{"b"')
})

test('LineSplitter rejects a line that is too long', () => {
  const splitter = new LineSplitter()
  const chunk = Buffer.alloc(8 * 1024 * 1024, 'x')
  for (let i = 0; i < 8; i++) splitter.push(chunk)
  assert.throws(() => splitter.push(chunk), RangeError)
})

function splitFrames(frames: readonly Buffer[], chunkBytes: number): Buffer[] {
  const bytes = Buffer.alloc(frames.reduce((sum, { length }) => sum + 4 + length, 0))
  let end = 0
  for (const frame of frames) end += 4 + frame.copy(bytes, bytes.writeUInt32BE(frame.length, end))
  const splitter = new FrameSplitter()
  const out: Buffer[] = []
  for (let at = 0; at < end; at += chunkBytes) out.push(...splitter.push(bytes.subarray(at, at + chunkBytes)))
  return out
}

test('FrameSplitter returns whole frames for any chunk size', () => {
  const frame = fc.uint8Array().map((bytes) => Buffer.from(bytes))
  fc.assert(
    fc.property(fc.array(frame), fc.integer({ min: 1, max: 40 }), (frames, chunkBytes) =>
      assert.deepEqual(splitFrames(frames, chunkBytes), frames),
    ),
    { seed: 1 },
  )
})

test('FrameSplitter copies a frame of many chunks once', (t) => {
  const concat = t.mock.method(Buffer, 'concat')
  assert.equal(splitFrames([Buffer.alloc(1 << 20)], 16 << 10)[0].length, 1 << 20)
  assert.equal(concat.mock.callCount(), 1)
})

test('FrameSplitter rejects a frame that is too long as soon as it has the prefix', () => {
  const splitter = new FrameSplitter()
  assert.deepEqual(splitter.push(Buffer.from([0x05, 0])), [])
  assert.throws(() => splitter.push(Buffer.from([0, 0])), RangeError)
})
