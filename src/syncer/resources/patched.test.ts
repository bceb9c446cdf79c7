import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { tenantPod, tenantView, type ViewOptions } from '../fixture.ts'
import { PATCHABLE_KINDS, type PatchRule } from '../policy/patches/rule.ts'
import { touchedSince } from '../translate/last-applied.ts'
import { ISOLATION_POLICIES } from './network-policy.ts'
import { descriptors, kindsOf, type SyncedKind } from './registry.ts'
import { applyPatches, listAddresses, translateToHost } from './translation.ts'

const patch = (kind: string, path: string, expression: string): PatchRule => ({ kind, path, expression })
const viewWith = (patches: PatchRule[], options: ViewOptions = {}) =>
  tenantView({ classes: { public: 'host' }, ...options, rules: { ...options.rules, patches } })
const translatePod = (patches: PatchRule[], pod = tenantPod(), options: ViewOptions = {}, host?: KubeObject) =>
  translateToHost(viewWith(patches, options), 'Pod', pod, host)
const metadata = { name: 'web', namespace: 'shop', uid: 'u-web' }
const ingress = (annotations = {}): KubeObject => ({
  kind: 'Ingress',
  metadata: { ...metadata, annotations },
  spec: { ingressClassName: 'public', rules: [{ host: 'shop' }] },
})
const WIDGET = 'widgets.example.com' as SyncedKind
const customResources = { [WIDGET]: { kind: 'Widget', version: 'v1', reads: { 'spec.issuer.name': WIDGET } } }

test('PATCHABLE_KINDS describes every built-in synced kind', () => {
  assert.deepEqual(
    Object.entries(descriptors).map(([kind, { resource, toTenant }]) => [kind, resource.group, toTenant !== undefined]),
    Object.keys(descriptors).map((kind) => [
      kind,
      PATCHABLE_KINDS[kind]?.group,
      PATCHABLE_KINDS[kind]?.hasStatus === true,
    ]),
  )
})

test("patches set, change and remove fields in order, and leave the tenant's object unchanged", () => {
  const pod = tenantPod({
    containers: [
      { name: 'a', image: 'one', workingDir: '/a' },
      { name: 'b', image: 'two' },
    ],
    hostname: 'h',
  })
  const before = structuredClone(pod)
  const { object } = translatePod(
    [
      patch('Pod', 'spec.containers[*].image', "cluster.name + '/' + value"),
      patch('Pod', 'spec.containers[1].image', "value + ':' + object.namespace"),
      patch('Pod', 'spec.containers[*].workingDir', "value + '/x'"),
      patch('Pod', 'spec.nodeSelector["example.com/pool"]', "valueExists ? value : 'blue'"),
      patch('Pod', 'spec.hostname', 'null'),
      patch('Service', 'spec.type', "'ClusterIP'"),
    ],
    pod,
  )
  const { containers, nodeSelector, hostname } = object!['spec']
  assert.deepEqual(
    containers.map(({ image, workingDir }) => [image, workingDir]),
    [
      ['acme/one', '/a/x'],
      ['acme/two:shop', undefined],
    ],
  )
  assert.deepEqual(nodeSelector, { 'example.com/pool': 'blue' })
  assert.notEqual(hostname, 'h')
  assert.deepEqual(pod, before)
})

test('a label or annotation that a patch names reaches the host, and a wildcard allows no further key', () => {
  const pod = tenantPod({}, { metadata: { ...metadata, annotations: { 'k8s.v1.cni.cncf.io/networks': 'x' } } })
  const patches = [
    patch('Pod', 'metadata.annotations[*]', "value + '!'"),
    patch('Pod', 'metadata.annotations["example.com/team"]', 'cluster.name'),
    patch('Pod', 'metadata.labels["istio.io/rev"]', "'stable'"),
  ]
  const { labels, annotations } = translatePod(patches, pod, { mode: 'single' }).object!.metadata
  assert.equal(labels!['istio.io/rev'], 'stable')
  assert.equal(annotations!['example.com/team'], 'acme')
  assert.equal(annotations!['k8s.v1.cni.cncf.io/networks'], undefined)
})

test('isolation is checked on the patched pod', () => {
  const limits = [{ type: 'Container', max: { cpu: '1' } }]
  for (const [one, message] of [
    [patch('Pod', 'spec.hostNetwork', 'true'), /spec\.hostNetwork would .*rule patches/],
    [patch('Pod', 'spec.containers[*].securityContext.privileged', 'true'), /privileged would/],
    [patch('Pod', 'spec.volumes', "[{'name': dyn('v'), 'hostPath': dyn({'path': '/'})}]"), /hostPath would/],
    [patch('Pod', 'spec.nodeSelector.pool', "'red'"), /confined to nodes with pool=blue/],
    [patch('Pod', 'spec.containers[*].resources.limits.cpu', "'8'"), /spec\.isolation\.limits/],
  ] as const) {
    const { object, warnings } = translatePod([one], tenantPod(), {
      isolation: { nodeSelector: { pool: 'blue' }, limits },
    })
    assert.equal(object, undefined)
    assert.match(warnings[0]!, message)
  }
})

test("a patch cannot name a Secret of the host or another tenant's host name", () => {
  const view = viewWith([patch('Pod', 'spec.imagePullSecrets', "[{'name': 'registry'}]")])
  assert.deepEqual(translateToHost(view, 'Pod', tenantPod()).object!['spec'].imagePullSecrets, [
    { name: view.tenant.placement.sealedName('shop', 'registry') },
  ])
  const taken = viewWith([patch('Ingress', 'spec.rules[*].host', "value + '.example'")], { taken: ['shop.example'] })
  assert.match(translateToHost(taken, 'Ingress', ingress()).warnings[0]!, /shop\.example is taken/)
})

test('the addresses and Secrets of an object are those after patching', () => {
  const view = viewWith([
    patch('EndpointSlice', 'endpoints[*].addresses[*]', "'192.0.2.9'"),
    patch('Ingress', 'spec.tls', "[{'secretName': 'cert'}]"),
  ])
  const labels = { 'kubernetes.io/service-name': 'web' }
  const slice = { metadata: { ...metadata, labels }, endpoints: [{ addresses: ['192.0.2.1'] }] }
  assert.deepEqual(listAddresses(view, 'EndpointSlice', slice), ['192.0.2.9'])
  assert.deepEqual(kindsOf(view.rules).of('Ingress').uses!(ingress(), view), ['Secret/shop/cert'])
})

test('the NetworkPolicies that isolate a tenant are not patched', () => {
  const view = viewWith([patch('NetworkPolicy', 'spec.egress', '[{}]')])
  const policy = (name: string) => ({ metadata: { ...metadata, name }, spec: { podSelector: {} } })
  assert.deepEqual(applyPatches(view, 'NetworkPolicy', policy('own')).object['spec'].egress, [{}])
  for (const name of Object.keys(ISOLATION_POLICIES))
    assert.equal(applyPatches(view, 'NetworkPolicy', policy(name)).object['spec'].egress, undefined)
})

for (const [what, one, message] of [
  [
    'an evaluation error',
    patch('Pod', 'spec.containers[*].image', "value.split(':')[1]"),
    /patches\[0\]\) failed: spec\.containers\[0\]\.image: index out of/,
  ],
  [
    'a result of the wrong type',
    patch('Pod', 'spec.tolerations', "[{'key': 7}]"),
    /tolerations\[0\]\.key must be a string/,
  ],
  ['an unknown field in the result', patch('Pod', 'spec.tolerations', "[{'kee': 'a'}]"), /kee is not a known field/],
  [
    'a renamed container',
    patch('Pod', 'spec.containers', "[{'name': 'other'}]"),
    /removes spec\.containers\[\*\]\.name/,
  ],
  [
    'a fixed field in a larger value',
    patch('Pod', 'spec', "{'containers': value.containers, 'nodeName': dyn('node-1')}"),
    /changes spec\.nodeName/,
  ],
  [
    'a key of the syncer in a map',
    patch('Pod', 'metadata.labels', "{'tenantry.dev/cluster-uid': 'other'}"),
    /reserved for the syncer/,
  ],
  ['a rule that was never checked', patch('Pod', 'metadata.name', "'other'"), /identity of the object/],
] as const)
  test(`${what} keeps a new pod off the host, and an existing one on it`, () => {
    for (const host of [undefined, translatePod([]).object]) {
      const { object, absent, warnings } = translatePod([one], tenantPod(), {}, host)
      assert.deepEqual([object, absent], [undefined, undefined])
      assert.match(warnings[0]!, message)
    }
  })

test('the cost of all evaluations for one object is bounded', () => {
  const args = Array.from({ length: 3000 }, (_, i) => String(i))
  const pod = tenantPod({ containers: [{ name: 'c', image: 'busybox', args }] })
  const quadratic = patch('Pod', 'spec.containers[*].args', 'value.filter(a, value.exists_one(b, a == b))')
  assert.match(translatePod([quadratic], pod).warnings[0]!, /cost limit exceeded/)
})

test('a failing patch withdraws an Ingress that the tenant has since restricted', () => {
  const key = 'nginx.ingress.kubernetes.io/whitelist-source-range'
  const host = translateToHost(viewWith([]), 'Ingress', ingress()).object
  const view = viewWith([patch('Ingress', 'spec.rules[*].host', "value.split('.')[1]")], {
    rules: { annotations: [key] },
  })
  assert.equal(translateToHost(view, 'Ingress', ingress(), host).absent, undefined)
  assert.equal(translateToHost(view, 'Ingress', ingress({ [key]: '192.0.2.0/24' }), host).absent, true)
})

test('a patch that makes a custom resource unacceptable does not delete its host object', () => {
  const widget = { kind: 'Widget', metadata, spec: { issuer: { name: 'a' } } }
  const host = translateToHost(viewWith([], { rules: { customResources } }), WIDGET, widget).object
  const view = viewWith([patch('Widget', 'spec.issuer.kind', "'Other'")], { rules: { customResources } })
  const { object, absent, warnings } = translateToHost(view, WIDGET, widget, host)
  assert.deepEqual([object, absent], [undefined, undefined])
  assert.match(warnings[0]!, /is not a Other/)
})

test("new patches and mirrors leave the containers of a running pod alone, and apply to the tenant's next image", () => {
  const running = translatePod([], tenantPod({ containers: [{ name: 'c', image: 'busybox', resources: {} }] })).object!
  running['spec'].nodeName = 'node-1'
  const patches = [
    patch('Pod', 'spec.containers[*].image', "value + ':stable'"),
    patch('Pod', 'spec.containers[*].resources.limits.cpu', "'1'"),
    patch('Pod', 'spec.activeDeadlineSeconds', '1'),
    patch('Pod', 'spec.nodeSelector.pool', "'blue'"),
  ]
  const { Pod: pods } = descriptors
  const changesFor = (image: string) => {
    const pod = tenantPod({ containers: [{ name: 'c', image, resources: {} }] })
    const desired = translatePod(
      patches,
      pod,
      { rules: { imageMirrors: { 'docker.io': 'm.example' } } },
      running,
    ).object!
    const args = [desired, running, touchedSince(desired, running)] as const
    return [pods.needsRecreate!(...args), pods.subresources!(...args), pods.buildPatch(...args)?.body]
  }
  assert.deepEqual(changesFor('busybox'), [false, [], undefined])
  assert.deepEqual(changesFor('nginx')[2], {
    spec: { containers: [{ name: 'c', image: 'm.example/library/nginx:stable' }] },
  })
})

test('reverse expressions change the status, the values that it repeats, and a named annotation', () => {
  const patches = [
    { kind: 'Widget', path: 'status.address', reverseExpression: "'hidden'" },
    { kind: 'Widget', path: 'spec.host', expression: "'x-' + value", reverseExpression: 'value.substring(2)' },
    { kind: 'Widget', path: 'metadata.annotations.id', reverseExpression: "value + '!'" },
  ]
  const view = viewWith(patches, { rules: { customResources } })
  const widget = { kind: 'Widget', metadata, spec: { host: 'a' } }
  const host = {
    ...translateToHost(view, WIDGET, widget).object!,
    status: { address: '10.0.0.1', hosts: ['x-a', 'x-b'] },
  }
  host.metadata.annotations!['id'] = '7'
  const { toTenant } = kindsOf(view.rules).of(WIDGET)
  const { status, annotations } = toTenant!(widget, host, view)
  assert.deepEqual([status, annotations], [{ address: 'hidden', hosts: ['a', 'x-b'] }, { id: '7!' }])

  const updated = { ...widget, metadata: { ...metadata, annotations }, status }
  assert.deepEqual(toTenant!(updated, host, view), {})
  assert.equal(translateToHost(view, WIDGET, updated).object!.metadata.annotations!['id'], undefined)
})

test('a failing reverse expression withholds the status', () => {
  const view = viewWith([
    { kind: 'Ingress', path: 'status.loadBalancer.ingress[*].ip', reverseExpression: "value.split('/')[1]" },
  ])
  const host = { ...ingress(), status: { loadBalancer: { ingress: [{ ip: '10.0.0.1' }] } } }
  const { warning, ...rest } = kindsOf(view.rules).of('Ingress').toTenant!(ingress(), host, view)
  assert.deepEqual(rest, {})
  assert.match(warning!, /^the status is not copied from the host: .*patches\[0\]/)
})

test("imageMirrors rewrites every image of a pod, and the status has the tenant's names", () => {
  const view = tenantView({ rules: { imageMirrors: { 'docker.io': 'm.example/hub' } } })
  const pod = tenantPod({
    containers: [{ name: 'c', image: 'nginx' }],
    initContainers: [{ name: 'i', image: 'acme/init:1' }],
    ephemeralContainers: [{ name: 'e', image: 'busybox:1' }],
    volumes: [{ name: 'v', image: { reference: 'acme/data' } }],
  })
  const host = translateToHost(view, 'Pod', pod, translateToHost(view, 'Pod', pod).object).object!
  const { containers, initContainers, ephemeralContainers, volumes } = host['spec']
  assert.deepEqual(
    [containers[0].image, initContainers[0].image, ephemeralContainers[0].image, volumes[0].image.reference],
    ['library/nginx', 'acme/init:1', 'library/busybox:1', 'acme/data'].map((name) => `m.example/hub/${name}`),
  )
  host['status'] = {
    containerStatuses: [
      { name: 'c', image: 'm.example/hub/library/nginx:latest', imageID: 'm.example/hub/library/nginx@sha256:1' },
    ],
    initContainerStatuses: [{ name: 'i', image: 'm.example/hub/acme/init:0' }],
  }
  const { status } = kindsOf(view.rules).of('Pod').toTenant!(pod, host, view)
  assert.deepEqual(status, {
    containerStatuses: [{ name: 'c', image: 'nginx', imageID: 'docker.io/library/nginx@sha256:1' }],
    initContainerStatuses: [{ name: 'i', image: 'docker.io/acme/init:0' }],
  })
})

test("the message of a failing patch quotes neither a Secret's data nor a value of the host", () => {
  const view = viewWith([
    patch('Secret', 'data[*]', "{'a': 'b'}[value]"),
    { kind: 'Ingress', path: 'status.loadBalancer.ingress[*].ip', reverseExpression: "{'a': 'b'}[value]" },
  ])
  const [secret] = translateToHost(view, 'Secret', { metadata, data: { key: 'hidden' } }).warnings
  const host = { ...ingress(), status: { loadBalancer: { ingress: [{ ip: 'hidden' }] } } }
  for (const message of [secret, kindsOf(view.rules).of('Ingress').toTenant!(ingress(), host, view).warning]) {
    assert.match(message!, /failed/)
    assert.doesNotMatch(message!, /hidden/)
  }
})

test('the rule hostNames applies to the names and annotations that patches write', () => {
  const key = 'external-dns.alpha.kubernetes.io/hostname'
  const translate = (suffix: string) => {
    const patches = [
      patch('Ingress', 'spec.rules[*].host', `value + ${suffix}`),
      patch('Ingress', `metadata.annotations["${key}"]`, "'bank.example'"),
    ]
    return translateToHost(viewWith(patches, { rules: { hostNames: ['*.{name}.apps.example'] } }), 'Ingress', ingress())
  }
  const { object } = translate("'.' + cluster.name + '.apps.example'")
  assert.deepEqual(
    [object!['spec'].rules, object!.metadata.annotations![key]],
    [[{ host: 'shop.acme.apps.example' }], undefined],
  )
  assert.equal(translate("'.other.apps.example'").object, undefined)
})

test("the status has the tenant's image after the mirror has changed, and not before a new image is on the host", () => {
  const viewOf = (mirror: string) => tenantView({ rules: { imageMirrors: { 'docker.io': mirror } } })
  const host = translateToHost(viewOf('old.example'), 'Pod', tenantPod()).object!
  host['status'] = { containerStatuses: [{ name: 'c', image: 'old.example/library/busybox:latest' }] }
  const reported = (mirror: string, image: string) =>
    descriptors.Pod.toTenant!(tenantPod({ containers: [{ name: 'c', image }] }), host, viewOf(mirror)).status
      .containerStatuses[0].image
  assert.equal(reported('new.example', 'busybox'), 'busybox')
  assert.equal(reported('old.example', 'nginx'), 'docker.io/library/busybox:latest')
})
