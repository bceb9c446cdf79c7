import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod, tenantView, type ViewOptions } from '../../fixture.ts'
import { translateToHost } from '../translation.ts'
import { setVariables } from './variables.ts'

const cache = {
  name: 'my-cache',
  spec: {
    clusterIP: '10.96.0.7',
    ports: [
      { name: 'client-port', port: 6379 },
      { port: 53, protocol: 'UDP' as const },
    ],
  },
}

function variablesOf(options: ViewOptions, container: object = {}, more: object = {}) {
  const spec = { containers: [{ name: 'c', ...container }], ...more } as Parameters<typeof setVariables>[0]
  const warnings = setVariables(spec, 'shop', tenantView(options))
  const env = Object.fromEntries(spec.containers[0]!.env!.map((e) => [e.name, e.value]))
  return {
    env,
    warnings,
    links: spec.enableServiceLinks,
    names: spec.containers[0]!.env!.map((e) => e.name),
  }
}

test('setVariables adds the Service variables that a kubelet would', () => {
  const { env, links } = variablesOf({ mode: 'single', linked: [cache] })
  const mine = Object.fromEntries(Object.entries(env).filter(([name]) => name.startsWith('MY_')))
  assert.deepEqual(mine, {
    MY_CACHE_SERVICE_HOST: '10.96.0.7',
    MY_CACHE_SERVICE_PORT: '6379',
    MY_CACHE_SERVICE_PORT_CLIENT_PORT: '6379',
    MY_CACHE_PORT: 'tcp://10.96.0.7:6379',
    MY_CACHE_PORT_6379_TCP: 'tcp://10.96.0.7:6379',
    MY_CACHE_PORT_6379_TCP_PROTO: 'tcp',
    MY_CACHE_PORT_6379_TCP_PORT: '6379',
    MY_CACHE_PORT_6379_TCP_ADDR: '10.96.0.7',
    MY_CACHE_PORT_53_UDP: 'udp://10.96.0.7:53',
    MY_CACHE_PORT_53_UDP_PROTO: 'udp',
    MY_CACHE_PORT_53_UDP_PORT: '53',
    MY_CACHE_PORT_53_UDP_ADDR: '10.96.0.7',
  })
  assert.equal(links, false, 'the kubelet would list other tenants’ Services')
  assert.equal(variablesOf({}).links, true, 'the kubelet knows those of the namespace')
})

test('setVariables adds only API server variables without enableServiceLinks', () => {
  const { names, links } = variablesOf({ mode: 'single', linked: [cache] }, {}, { enableServiceLinks: false })
  assert.equal(links, false)
  assert.ok(names.every((name: string) => name.startsWith('KUBERNETES_')))
})

test('setVariables lets tenant variables override and reference injected ones', () => {
  const container = {
    env: [
      { name: 'MY_CACHE_PORT', value: '1' },
      { name: 'URL', value: '$(MY_CACHE_SERVICE_HOST)' },
    ],
    envFrom: [{ prefix: 'MY_CACHE_', configMapRef: { name: 'c' } }, { secretRef: { name: 's' } }],
  }
  const keys = { 'ConfigMap/c': ['SERVICE_PORT'], 'Secret/s': ['KUBERNETES_PORT'] }
  const { env, names } = variablesOf({ mode: 'single', linked: [cache], keys }, container)
  assert.equal(env['MY_CACHE_PORT'], '1')
  for (const name of ['MY_CACHE_SERVICE_PORT', 'KUBERNETES_PORT']) assert.ok(!names.includes(name), name)
  assert.deepEqual(names.slice(-2), ['MY_CACHE_PORT', 'URL'])
})

test('setVariables limits the size of Service variables', () => {
  const linked = Array.from({ length: 1000 }, (_, i) => ({ ...cache, name: `s${i}` }))
  const { names, warnings } = variablesOf({ mode: 'single', linked })
  assert.ok(names.length > 500 && names.length < 5000)
  assert.match(
    warnings.join(),
    /^the namespace has too many Services for environment variables; \d+ are omitted, such as s\d+/,
  )
})

test('setVariables skips Services without a cluster IP or a valid variable name', () => {
  const linked = [
    { name: 'headless', spec: { clusterIP: 'None', ports: [{ port: 1 }] } },
    { name: 'away', spec: { externalName: 'x.example' } },
    { ...cache, name: '1st' },
  ]
  assert.deepEqual(variablesOf({ mode: 'single', linked }).names, variablesOf({ mode: 'single' }).names)
})

test('setVariables omits API server variables that the kubelet sets correctly', () => {
  const names = (port: number) => variablesOf({ api: { host: '10.0.0.9', port } }).names
  const always = ['SERVICE_HOST', 'SERVICE_PORT', 'PORT', 'PORT_443_TCP', 'PORT_443_TCP_ADDR'].map(
    (name) => `KUBERNETES_${name}`,
  )
  const ports = ['SERVICE_PORT_HTTPS', 'PORT_443_TCP_PORT'].map((name) => `KUBERNETES_${name}`)
  assert.deepEqual(names(443), always)
  assert.deepEqual(new Set(names(6443)), new Set([...always, ...ports]))
})

test('the translation of a pod lets envFrom override a Service variable', () => {
  const view = tenantView({ mode: 'single', linked: [cache], keys: { 'ConfigMap/settings': ['MY_CACHE_PORT'] } })
  const pod = tenantPod({ containers: [{ name: 'c', envFrom: [{ configMapRef: { name: 'settings' } }] }] })
  const [{ env, envFrom }] = translateToHost(view, 'Pod', pod).object!['spec'].containers
  const names = env.map(({ name }) => name)
  assert.deepEqual([names.includes('MY_CACHE_PORT'), names.includes('MY_CACHE_SERVICE_HOST')], [false, true])
  assert.notEqual(envFrom[0].configMapRef.name, 'settings')
})
