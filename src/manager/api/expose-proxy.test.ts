import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCa } from '../../machinery/pki/certificate.ts'
import { validateProxy } from './expose-proxy.ts'

test('validateProxy names the field that cannot work', () => {
  const { certificate, key } = createCa({ commonName: 'proxy', now: Date.now() })
  const proxy = { host: 'a.example', caBundle: certificate }
  validateProxy({ expose: { proxy } })
  validateProxy({ expose: { proxy: {}, ingress: { tlsSecret: 'tls' } } })
  assert.throws(() => validateProxy({ nodes: 'own', expose: { proxy } }), /proxy: the kubelets/)
  for (const [expose, message] of [
    [{ ingress: { tlsSecret: 'tls' } }, /ingress.tlsSecret:/],
    [{ proxy, gateway: {} }, /proxy: spec.expose.gateway/],
    [{ proxy: {} }, /proxy.host: it is required/],
    [{ proxy: { host: 'a.example:443' } }, /proxy.host: write/],
    [{ proxy: { ...proxy, caBundle: certificate + key } }, /proxy.caBundle:/],
  ])
    assert.throws(() => validateProxy({ expose }), message)
})
