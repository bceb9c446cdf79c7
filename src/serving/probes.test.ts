import assert from 'node:assert/strict'
import { connect, type AddressInfo, type Socket } from 'node:net'
import { test } from 'node:test'
import { serveProbes } from './probes.ts'

test('serveProbes reports the checks of each path', async () => {
  let wrong: string | undefined = 'it is starting'
  const server = await serveProbes(
    0,
    '127.0.0.1',
    {
      '/startupz': [],
      '/livez': [{ name: 'one', problem: () => undefined }],
      '/readyz': [
        { name: 'two', problem: () => wrong },
        { name: 'three', problem: () => Promise.reject(new Error('broken')) },
      ],
    },
    () => (now += 2000),
  )
  let now = 0
  const { port } = server.address() as AddressInfo
  const request = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    return [response.status, await response.text()]
  }
  try {
    assert.deepEqual(await request('/livez?verbose'), [200, 'ok one\n'])
    assert.deepEqual(await request('/readyz'), [503, 'no two: it is starting\nno three: broken\n'])
    wrong = undefined
    assert.deepEqual(await request('/readyz'), [503, 'ok two\nno three: broken\n'])
    assert.equal((await request('/secrets'))[0], 404)
    // Idle connections must not block a probe.
    const held: Socket[] = []
    for (let i = 0; i < 200; i++) held.push(connect(port, '127.0.0.1').on('error', () => undefined))
    assert.deepEqual(await request('/livez'), [200, 'ok one\n'])
    for (const socket of held) socket.destroy()
  } finally {
    server.close()
  }
})
