import { serveJob } from '../serve.ts'

const kept: unknown[] = []

serveJob(async (task: string, emit) => {
  await emit(process.pid)
  if (task === 'throw') throw new RangeError('bad input')
  if (task === 'heap') kept.push(JSON.parse(`[${'{},'.repeat(5e6)}{}]`))
  if (task === 'buffers') while (kept.length < 200) kept.push(Buffer.alloc(1 << 20, 1))
  if (task !== 'return') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  return Buffer.from('done')
})
