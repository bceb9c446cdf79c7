import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod, tenantView } from '../fixture.ts'
import { filterAnnotations, buildHostLabels } from '../translate/metadata.ts'
import { isAllowedAnnotation } from './host-keys.ts'
import { descriptors, type SyncedKind } from '../resources/registry.ts'

// prettier-ignore
const RUNTIME_KEYS = [
  'io.katacontainers.config.hypervisor.kernel_params', 'dev.gvisor.flag.network', 'io.kubernetes.cri-o.Devices',
  'cpu-quota.crio.io', 'run.oci.handler', 'org.systemd.property.KillMode', 'io.containerd.runc.v2.group', 'cdi.k8s.io/gpu',
]

test('default rules drop and report the annotations of container runtimes', () => {
  const pod = tenantPod()
  pod.metadata.annotations = Object.fromEntries([...RUNTIME_KEYS, 'note'].map((key) => [key, 'v']))
  const { annotations, missed } = filterAnnotations(tenantView(), pod)
  assert.deepEqual([Object.keys(annotations), missed], [['note'], RUNTIME_KEYS])
})

test('isAllowedAnnotation needs a pattern that names a runtime or ownership key', () => {
  const tracking = ['argocd.argoproj.io/tracking-id', 'meta.helm.sh/release-name', 'objectset.rio.cattle.io/id']
  for (const key of [...RUNTIME_KEYS, ...tracking]) {
    assert.equal(isAllowedAnnotation({ annotations: ['*', '*/*'] }, key), false, key)
    assert.equal(isAllowedAnnotation({ annotations: [`${key.slice(0, -1)}*`] }, key), true, key)
  }
})

test('no kind reaches the host with a label by which a GitOps tool prunes', () => {
  // prettier-ignore
  const keys = [
    'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by', 'argocd.argoproj.io/instance', 'kustomize.toolkit.fluxcd.io/name',
    'helm.toolkit.fluxcd.io/name', 'kapp.k14s.io/app', 'objectset.rio.cattle.io/hash', 'applyset.kubernetes.io/part-of',
  ]
  const object = tenantPod()
  object.metadata.labels = Object.fromEntries(keys.map((key) => [key, 'redis']))
  for (const mode of ['namespaces', 'single'] as const)
    for (const kind of ['Pod', 'Service', 'PersistentVolumeClaim', 'Secret', 'ConfigMap']) {
      // The operator's own list replaces the default one, and must not bring these labels back.
      const labels = buildHostLabels(
        tenantView({ mode, rules: { reservedLabels: [] } }),
        descriptors[kind as SyncedKind],
        object,
      )
      assert.deepEqual(
        keys.filter((key) => labels[key] === 'redis'),
        [],
        `${kind} in ${mode}`,
      )
    }
})
