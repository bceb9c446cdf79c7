import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import type { EndpointOptions } from '../../apiserver/dial/contract.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import { memoryStore } from '../../store/memory.ts'
import { openRange } from '../storage/keyspace.ts'
import { createServiceConnect, startEgressProxy } from './egress-proxy.ts'

const skip = process.platform === 'win32' && 'kube-apiserver does not run on Windows'

test('the egress proxy tunnels to its target, or gives the reason in one status line', { skip }, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-'))
  const path = join(folder.path, 'proxy.sock')
  await using _ = await startEgressProxy(path, async (host, port) => {
    if (host !== 'echo') throw new Error(`${host} ${port}\r\nis denied`)
    return new PassThrough()
  })
  const open = (target: string) => {
    const socket = connect(path)
    socket.write(`CONNECT ${target} HTTP/1.1\r\nhost: proxy\r\n\r\n`)
    return socket
  }
  assert.match(await text(open('[2001:db8::1]:443')), /^HTTP\/1.1 502 2001:db8::1 443 {2}is denied\r\n/)
  const socket = open('echo:80')
  assert.equal(String(await once(socket, 'data')), 'HTTP/1.1 200 OK\r\n\r\n')
  socket.write('ping')
  assert.equal(String(await once(socket, 'data')), 'ping')
  socket.destroy()
})

test('createServiceConnect dials the resolved address of a Service, and no other address', async (t) => {
  const store = memoryStore()
  t.after(() => store.close())
  const range = await openRange(store, 'test', undefined)
  const metadata = { name: 'hook', namespace: 'a', annotations: { node: '192.0.2.7' } }
  const encode = createEncoder({ metadata, spec: { clusterIP: '10.96.0.50' } })
  await range.write([{ type: 'put', key: 'core/services/a/hook', encode }])
  const dialed: string[] = []
  const dial = async ({ host, port }: EndpointOptions) => (dialed.push(`${host}:${port}`), new PassThrough())
  const resolve = (namespace: string, name: string, port: number) => ({ host: `${name}.${namespace}`, port: port + 1 })
  const toService = createServiceConnect(range, { resolve }, { dial })
  await toService('10.96.0.50', 443)
  for (const host of ['192.0.2.7', '10.96.0.5'])
    await assert.rejects(toService(host, 10_250), /is not the address of a Service/)
  assert.deepEqual(dialed, ['hook.a:444'])
})
