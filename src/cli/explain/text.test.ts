/** Tests the text of `tenantry explain`, given the tenant object and its host object. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { translateToHost } from '../../syncer/resources/translation.ts'
import { buildExplanation } from '../../syncer/explain/explanation.ts'
import { tenantPod, tenantView, type ViewOptions } from '../../syncer/fixture.ts'
import { descriptors, type SyncedKind } from '../../syncer/resources/registry.ts'
import { formatExplanation } from './text.ts'
import type { InspectedObject } from '../../syncer/explain/blockers.ts'

const NOW = Date.parse('2026-01-01T00:05:00Z')

interface Case extends ViewOptions {
  readonly kind: SyncedKind
  readonly object: KubeObject
  /** Derives the host's version from the synced object. Absent if the host has no object. */
  readonly host?: (got: KubeObject) => KubeObject
  readonly known?: Partial<InspectedObject>
}

function render({ kind, object, host, known = {}, ...options }: Case): string {
  const view = tenantView(options)
  const wanted = known.wanted ?? true
  const got = translateToHost(view, kind, object)
  const hostObject = got.object && host?.(structuredClone(got.object))
  const name = got.object?.metadata.name ?? view.tenant.placement.name('shop', object.metadata.name!)
  const all: InspectedObject = {
    kind,
    descriptor: descriptors[kind],
    view,
    object,
    wanted,
    translated: hostObject === undefined ? got : translateToHost(view, kind, object, hostObject),
    place: { namespace: view.tenant.placement.namespace('shop'), name },
    host: hostObject,
    missing: undefined,
    locate: () => 'host',
    events: { tenant: [], host: [] },
    ...known,
  }
  return formatExplanation(buildExplanation(all), NOW)
}

const event = (reason: string, message: string, more: object = {}): KubeObject => ({
  metadata: { name: `web.${reason}`, namespace: 'shop' },
  lastTimestamp: '2026-01-01T00:03:00Z',
  type: 'Warning',
  reason,
  message,
  ...more,
})

const labelled = (spec: Record<string, unknown>): KubeObject => {
  const pod = tenantPod(spec)
  return { ...pod, metadata: { ...pod.metadata, labels: { app: 'web' }, annotations: { 'cni.cncf.io/x': 'a' } } }
}

test('formatExplanation describes a running pod', () => {
  const text = render({
    kind: 'Pod',
    mode: 'single',
    object: {
      ...labelled({ nodeName: 'node-1', serviceAccountName: 'cart', imagePullSecrets: [{ name: 'pull' }] }),
      status: { phase: 'Running', startTime: '2026-01-01T00:00:00Z' },
    },
    host: (got) => ({
      ...got,
      spec: {
        ...got['spec'],
        nodeName: 'node-1',
        containers: [{ ...got['spec'].containers[0], image: 'mirror/busybox' }, { name: 'mesh' }],
      },
      status: { phase: 'Running', startTime: '2026-01-01T00:00:00Z' },
    }),
  })
  assert.equal(
    text,
    `Pod shop/web of the virtual cluster team/acme
on the host: team/web-x-shop-x-acme

Blocked by:
  nothing

Changed during sync to the host:
  environment variables point to the API server and the Services of the virtual cluster
    spec.containers[c].env: KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, KUBERNETES_SERVICE_PORT_HTTPS, KUBERNETES_PORT and 3 more are added
    spec.enableServiceLinks: false is added
  the pod runs as a host ServiceAccount without permissions; its tokens are for the virtual cluster
    spec.serviceAccountName: cart becomes tenantry-61dcf47c06
    spec.automountServiceAccountToken: false is added
  the referenced object has a different name on the host
    spec.imagePullSecrets[pull].name: pull becomes pull-x-shop-x-acme-57f593fbfd
  the pod keeps the hostname that it has in its virtual cluster
    spec.hostname: web is added
  labels are renamed in a shared host namespace, so that no foreign selector matches the object
    metadata.labels.app: web becomes label.tenantry.dev/app=web
  tools on the host group objects by this label
    metadata.labels['app.kubernetes.io/name']: web-x-shop-x-acme is added
    metadata.labels['app.kubernetes.io/instance']: web-x-shop-x-acme is added
  the host administrator does not allow this annotation (rule annotations)
    metadata.annotations['cni.cncf.io/x']: a is left out

Differs on the host:
  spec.containers[c].image: busybox becomes mirror/busybox
  spec.containers[mesh]: {"name":"mesh"} is added

Set by the host:
  spec.nodeName: node-1
`,
  )
})

test('formatExplanation describes an unschedulable pod with a missing Secret', () => {
  const message = '0/3 nodes are available: 3 Insufficient cpu.'
  const text = render({
    kind: 'Pod',
    object: tenantPod({
      containers: [
        {
          name: 'c',
          image: 'i',
          envFrom: [{ secretRef: { name: 'keys' } }, { secretRef: { name: 'more', optional: true } }],
        },
      ],
    }),
    host: (got) => ({
      ...got,
      status: {
        phase: 'Pending',
        conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
      },
    }),
    known: {
      locate: () => 'nowhere',
      events: { tenant: [event('FailedScheduling', message)], host: [event('FailedScheduling', message)] },
    },
  })
  assert.equal(
    text,
    `Pod shop/web of the virtual cluster team/acme
on the host: tc-acme-shop-c929fb5d38e5/web

Blocked by:
  the host's status is not synced to the virtual cluster yet
  the host cannot schedule the pod: 0/3 nodes are available: 3 Insufficient cpu.
  the pod waits for Secret shop/keys, which does not exist

Changed during sync to the host:
  the referenced object has a different name on the host
    spec.containers[c].envFrom[0].secretRef.name: keys becomes keys-af62236295
    spec.containers[c].envFrom[1].secretRef.name: more becomes more-4daafc710b
  environment variables point to the API server and the Services of the virtual cluster
    spec.containers[c].env: KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, KUBERNETES_SERVICE_PORT_HTTPS, KUBERNETES_PORT and 3 more are added
    spec.enableServiceLinks: true is added
  the pod runs as a host ServiceAccount without permissions; its tokens are for the virtual cluster
    spec.serviceAccountName: tenantry-61dcf47c06 is added
    spec.automountServiceAccountToken: false is added
  the pod keeps the hostname that it has in its virtual cluster
    spec.hostname: web is added

Events:
  LAST SEEN   SOURCE         TYPE      REASON             MESSAGE
  2m          host, tenant   Warning   FailedScheduling   0/3 nodes are available: 3 Insufficient cpu.
`,
  )
})

test('formatExplanation describes a pod that exceeds the host quota', () => {
  const message = 'pods "web" is forbidden: exceeded quota: team, requested: pods=1, used: pods=10, limited: pods=10'
  const text = render({
    kind: 'Pod',
    object: tenantPod(),
    known: { events: { tenant: [event('SyncError', message)], host: [] } },
  })
  assert.equal(
    text,
    `Pod shop/web of the virtual cluster team/acme
not on the host; it would be tc-acme-shop-c929fb5d38e5/web

Blocked by:
  the host rejects the object: pods "web" is forbidden: exceeded quota: team, requested: pods=1, used: pods=10, limited: pods=10

Changed during sync to the host:
  environment variables point to the API server and the Services of the virtual cluster
    spec.containers[c].env: KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, KUBERNETES_SERVICE_PORT_HTTPS, KUBERNETES_PORT and 3 more are added
    spec.enableServiceLinks: true is added
  the pod runs as a host ServiceAccount without permissions; its tokens are for the virtual cluster
    spec.serviceAccountName: tenantry-61dcf47c06 is added
    spec.automountServiceAccountToken: false is added
  the pod keeps the hostname that it has in its virtual cluster
    spec.hostname: web is added

Events:
  LAST SEEN   SOURCE   TYPE      REASON      MESSAGE
  2m          tenant   Warning   SyncError   pods "web" is forbidden: exceeded quota: team, requested: pods=1, used: pods=10, limited: pods=10
`,
  )
})

test('formatExplanation describes a pod that the sync policy denies', () => {
  assert.equal(
    render({ kind: 'Pod', object: tenantPod({ hostNetwork: true }) }),
    `Pod shop/web of the virtual cluster team/acme
not on the host; it would be tc-acme-shop-c929fb5d38e5/web

Blocked by:
  the pod breaks the host's isolation rules: spec.hostNetwork would give the pod the node's network: use a Service
`,
  )
  assert.equal(
    render({ kind: 'Pod', object: tenantPod({ schedulerName: 'volcano' }) }),
    `Pod shop/web of the virtual cluster team/acme
not on the host; it would be tc-acme-shop-c929fb5d38e5/web

Blocked by:
  the pod waits for the scheduler volcano, which has to run in the virtual cluster; start it, or remove spec.schedulerName
`,
  )
})

test('formatExplanation describes a Service that waits for its load balancer', () => {
  const text = render({
    kind: 'Service',
    object: {
      metadata: { name: 'web', namespace: 'shop', uid: 'u-web', resourceVersion: '7' },
      spec: { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 80 }], clusterIP: '10.0.0.7' },
      status: { loadBalancer: {} },
    },
    host: (got) => ({ ...got, status: { loadBalancer: {} } }),
    known: { events: { tenant: [], host: [event('SyncLoadBalancerFailed', 'no address is free', { count: 4 })] } },
  })
  assert.equal(
    text,
    `Service shop/web of the virtual cluster team/acme
on the host: tc-acme-shop-c929fb5d38e5/web

Blocked by:
  the host has not provisioned a load balancer yet: no address is free

Changed during sync to the host:
  selectors match only the virtual cluster's own pods, by their labels on the host
    spec.selector['tenantry.dev/cluster-uid']: 11111111-1111-4111-8111-111111111111 is added

Set by the host:
  spec.clusterIP: 10.0.0.7

Events:
  LAST SEEN   SOURCE   TYPE      REASON                   MESSAGE
  2m (x4)     host     Warning   SyncLoadBalancerFailed   no address is free
`,
  )
})

test('formatExplanation shows the keys of a Secret but not its values', () => {
  const object = {
    metadata: { name: 'keys', namespace: 'shop', uid: 'u', resourceVersion: '1' },
    type: 'Opaque',
    data: { key: 'c2VjcmV0', other: 'bW9yZQ==' },
  }
  const text = render({
    kind: 'Secret',
    object,
    host: (got) => ({ ...got, data: { key: 'b3RoZXI=', other: 'bW9yZQ==' } }),
  })
  assert.match(text, /data\.key: differs/)
  assert.doesNotMatch(text, /c2VjcmV0|b3RoZXI=|bW9yZQ/)
  assert.match(render({ kind: 'Secret', object, known: { wanted: false } }), /no synced object refers to it/)
})

test('formatExplanation gives the reason of the syncer’s latest event', () => {
  const at = (resourceVersion: string) => ({ metadata: { name: `web.${resourceVersion}`, resourceVersion } })
  const tenant = [event('SyncDelayed', 'the host hangs', at('12')), event('SyncError', 'denied', at('9'))]
  const text = render({ kind: 'Pod', object: tenantPod(), known: { events: { tenant, host: [] } } })
  assert.match(text, /Blocked by:\n {2}the host hangs\n\n/)
})

test('formatExplanation escapes control characters and line feeds in tenant text', () => {
  const tenant = [event('SyncError', 'a\u001b[2J\u202e\n\nEvents:')]
  const text = render({ kind: 'Pod', object: tenantPod(), known: { events: { tenant, host: [] } } })
  assert.ok(text.includes('  the host rejects the object: a\\u001b[2J\\u202e\\n\\nEvents:\n'))
  assert.equal(text.match(/^Events:/gm)!.length, 1)
})
