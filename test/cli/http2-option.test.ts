/** `--http2 node` replaces the built-in HTTP/2 parser in every API server of a process and of its children. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { end, Tenantry } from '../support/tenantry.ts'

const GOAWAY = 7
/** The preface, empty SETTINGS, and a DATA frame on stream 0, which is a protocol error. */
const INVALID_SESSION = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  Buffer.from('000000040000000000' + '00000100000000000078', 'hex'),
])

/** nghttp2 adds debug text to the GOAWAY for a protocol error, and the built-in server adds none. */
async function identifyServer(url: string): Promise<string> {
  const { hostname, port } = new URL(url)
  const socket = connect({ host: hostname, port: Number(port), ALPNProtocols: ['h2'], rejectUnauthorized: false })
  socket.write(INVALID_SESSION)
  let received = Buffer.alloc(0)
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk])
    for (let at = 0; at + 9 <= received.length; at += 9 + received.readUIntBE(at, 3))
      if (received[at + 3] === GOAWAY) return received.readUIntBE(at, 3) > 8 ? 'node' : 'builtin'
  }
  return 'no GOAWAY'
}

for (const [flag, expected] of [
  ['', 'builtin'],
  [' --http2 node', 'node'],
]) {
  test(`up${flag} serves packed and dedicated clusters with the ${expected} HTTP/2 server`, async () => {
    using cli = new Tenantry()
    const { child } = await cli.start(`up --nodes 1 --data-dir ${join(cli.home, 'data')}${flag}`)
    try {
      for (const engine of ['packed', 'dedicated']) {
        const { stdout, stderr, code } = await cli.run(`create ${engine} --engine ${engine} -o json`)
        assert.equal(code, 0, stderr)
        assert.equal(await identifyServer(JSON.parse(stdout).status.endpoint), expected)
      }
    } finally {
      await end(child, 'SIGTERM')
    }
  })
}
