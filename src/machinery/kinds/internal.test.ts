import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toInternalValue, toInternalList } from './internal.ts'

const core = (type: string): string => `io.k8s.api.core.v1.${type}`

test('absent fields print as null, or as the zero value where upstream has no pointer', () => {
  assert.deepEqual(toInternalValue(core('SecurityContext'), { privileged: true, seLinuxOptions: { user: 'u' } }), {
    Capabilities: null,
    Privileged: true,
    SELinuxOptions: { User: 'u', Role: '', Type: '', Level: '' },
    WindowsOptions: null,
    RunAsUser: null,
    RunAsGroup: null,
    RunAsNonRoot: null,
    ReadOnlyRootFilesystem: null,
    AllowPrivilegeEscalation: null,
    ProcMount: null,
    SeccompProfile: null,
    AppArmorProfile: null,
  })
})

test('fields are in the order of the internal type', () => {
  const { Probe } = { Probe: toInternalValue(core('Probe'), { httpGet: { port: 80 } }) as object }
  assert.deepEqual(Object.keys(Probe).slice(0, 5), ['Exec', 'HTTPGet', 'TCPSocket', 'GRPC', 'InitialDelaySeconds'])
  assert.match(JSON.stringify(Probe), /"HTTPGet":{"Path":"","Port":80,"Host":"","Scheme":"","HTTPHeaders":null,/)
})

test('embedded metadata keeps its JSON names and is inlined with the other fields', () => {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'a', labels: { b: 'c' } },
    spec: {},
  }
  const text = JSON.stringify(toInternalList(core('PersistentVolumeClaim'), [claim]))
  assert.match(
    text,
    /^\[{"name":"a","labels":{"b":"c"},"Spec":{"AccessModes":null,"Selector":null,"Resources":{"Limits"/,
  )
})

test('maps are sorted, and a type without an internal version is printed unchanged', () => {
  const spec = { nodeSelector: { b: '2', a: '1' }, affinity: { podAffinity: {} } }
  const internal = toInternalValue(core('PodSpec'), spec) as Record<string, unknown>
  assert.equal(JSON.stringify(internal['NodeSelector']), '{"a":"1","b":"2"}')
  const selector = { matchLabels: { a: 'b' } }
  assert.equal(toInternalValue('io.k8s.apimachinery.pkg.apis.meta.v1.LabelSelector', selector), selector)
  assert.equal(toInternalList(core('PodSpec'), undefined), null)
})
