import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createCa, issueCertificate } from '../../machinery/pki/certificate.ts'
import { trustSystemCas } from './system-cas.ts'
import { HttpsClient } from '../https.ts'

test("a connection without a CA trusts the system's CAs in addition to Node's", async () => {
  const dir = mkdtempSync(join(tmpdir(), 'authorities-'))
  const now = Date.now()
  const ca = createCa({ commonName: 'a company', now })
  const own = issueCertificate(ca, { commonName: 'host', usage: 'server', ips: ['127.0.0.1'], now })
  const server = createServer({ cert: own.certificate, key: own.key }, (_, response) => response.end('{}'))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const connection = { server: `https://127.0.0.1:${(server.address() as AddressInfo).port}` }
  const send = async (): Promise<string> => {
    const client = new HttpsClient(connection)
    try {
      return await client.raw('GET', '/')
    } finally {
      await client.close()
    }
  }
  writeFileSync(join(dir, 'ca.pem'), ca.certificate)
  process.env['SSL_CERT_FILE'] = join(dir, 'ca.pem')
  await assert.rejects(send, /unable to verify|issuer certificate/)
  trustSystemCas()
  assert.equal(await send(), '{}')
  server.close()
  rmSync(dir, { recursive: true })
})
