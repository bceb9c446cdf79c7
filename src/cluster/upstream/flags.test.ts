import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildApiServerFlags, buildControllerManagerFlags, SHARED_PORTS } from './flags.ts'
import { findUnsupportedOption } from './supported.ts'

const OPTIONS = { version: 'v1.37.1', folder: '/run/k', serviceCidr: '10.96.0.0/16', ports: SHARED_PORTS }

test('both programs get the feature gates in one order, so that equal specs give equal pods', () => {
  const options = { ...OPTIONS, featureGates: { ImageVolume: true, EnvFiles: false } }
  for (const flags of [buildApiServerFlags(options), buildControllerManagerFlags(options)])
    assert.equal(flags.at(-1), '--feature-gates=EnvFiles=false,ImageVolume=true')
})

test('kube-apiserver gets a compaction interval that is not 0 and never ends', () => {
  const hours = /--etcd-compaction-interval=(\d+)h/.exec(buildApiServerFlags(OPTIONS).join(' '))?.[1]
  assert.ok(Number(hours) > 10 * 365 * 24)
})

test('kube-controller-manager runs no controller that decides about nodes, or holds a private key', () => {
  const controllers = buildControllerManagerFlags(OPTIONS)
    .find((flag) => flag.startsWith('--controllers='))
    .split(/[=,]/)
  for (const name of [
    'node-ipam',
    'node-lifecycle',
    'pod-garbage-collector',
    'ttl',
    'persistentvolume-attach-detach',
    'persistentvolume-binder',
    'persistentvolume-expander',
    'certificatesigningrequest-signing',
    'serviceaccount-token',
  ])
    assert.ok(controllers.includes(`-${name}-controller`), name)
})

test('the name of a feature gate cannot set other gates', () => {
  for (const name of ['A=true,CBORServingAndStorage', 'kube:AllAlpha', '$(HOME)', ''])
    assert.throws(
      () => buildApiServerFlags({ ...OPTIONS, featureGates: { [name]: true } }),
      /not the name of a feature/,
    )
})

test('findUnsupportedOption names the version, option or gate', () => {
  const kubernetes = { version: 'v1.34.3', programs: { shared: '/run/k' } }
  assert.equal(findUnsupportedOption({}, kubernetes), undefined)
  for (const version of ['v1.30.9', 'v1.99.0', 'v1.34', 'latest'])
    assert.match(findUnsupportedOption({}, { ...kubernetes, version })!, new RegExp(`^Kubernetes ${version} is not`))
  assert.match(findUnsupportedOption({ mixed: true }, kubernetes)!, /^nodes: mixed is not supported/)
  assert.match(findUnsupportedOption({ controllers: () => [] }, kubernetes)!, /^nodes: own is not supported/)
  assert.match(findUnsupportedOption({}, { ...kubernetes, featureGates: { AllAlpha: true } })!, /gate AllAlpha is not/)
})
