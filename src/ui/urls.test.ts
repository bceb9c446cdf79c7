import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listUrls } from './urls.ts'

const toObjects = (specs) => specs.map((spec) => ({ metadata: { namespace: 'own' }, spec }))
const listeners = [
  { name: 'plain', protocol: 'HTTP', port: 8080 },
  { name: 'secure', protocol: 'HTTPS', port: 443, hostname: '*.apps.example' },
  { name: 'fixed', protocol: 'HTTP', port: 80, hostname: 'fixed.example' },
  { name: 'raw', protocol: 'TCP', port: 5432 },
]
const getGateway = (namespace, name) => (`${namespace}/${name}` === 'edge/public' ? { spec: { listeners } } : undefined)
const ofIngresses = (...specs) => listUrls({ ingresses: toObjects(specs), routes: [], getGateway })
const ofRoutes = (...specs) => listUrls({ ingresses: [], routes: toObjects(specs), getGateway })
const rule = (host, ...paths) => ({ host, http: { paths: paths.map((path) => ({ path })) } })

test('listUrls gives each host name of an Ingress one URL, with https if TLS covers it', () => {
  assert.deepEqual(
    ofIngresses(
      { rules: [rule('b.example', '/shop/cart', '/shop'), rule('a.apps.example', '/')] },
      { rules: [rule('a.apps.example'), rule('c.example', '/(x|y)')], tls: [{ hosts: ['*.apps.example'] }] },
    ),
    ['https://a.apps.example/', 'http://b.example/shop', 'http://c.example/'],
  )
})

test('listUrls leaves out what is not a plain host name or path', () => {
  const hosts = [undefined, '*.example', 'javascript:alert(1)', 'a@b.example', 'a.example/x', '0x7f.1', '2130706433']
  assert.deepEqual(ofIngresses({ rules: hosts.map((host) => rule(host)) }), [])
  assert.deepEqual(ofIngresses({ rules: [rule('a.example', '@b.example', '/"><img>')] }), ['http://a.example/'])
})

test("listUrls takes a route's scheme and port from the listener that serves its host name", () => {
  const parent = { namespace: 'edge', name: 'public' }
  const hostnames = ['a.apps.example', 'b.example']
  assert.deepEqual(ofRoutes({ hostnames, parentRefs: [parent] }), ['https://a.apps.example/', 'http://b.example:8080/'])
  assert.deepEqual(ofRoutes({ hostnames, parentRefs: [{ ...parent, port: 443 }] }), ['https://a.apps.example/'])
  assert.deepEqual(ofRoutes({ parentRefs: [{ ...parent, sectionName: 'fixed' }] }), ['http://fixed.example/'])
  assert.deepEqual(
    ofRoutes({
      hostnames,
      parentRefs: [
        { ...parent, sectionName: 'raw' },
        { kind: 'Service', name: 'mesh' },
      ],
    }),
    [],
  )
  const rules = [{ matches: [{ path: { value: '/shop' } }] }]
  assert.deepEqual(ofRoutes({ hostnames: ['b.example'], parentRefs: [{ name: 'unread' }], rules }), [
    'https://b.example/shop',
  ])
})
