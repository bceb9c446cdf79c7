/** Requests and tables have no budget for built-in kinds, so their work on two lists must not be the product of both. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rulesFor } from '../machinery/kinds/index.ts'
import { finalizerWarnings, validateMetadataUpdate } from '../machinery/kinds/metadata.ts'
import { devices, mounts } from '../machinery/kinds/pod/mounts.ts'
import { affinity } from '../machinery/kinds/pod/placement.ts'
import { validateUpdate } from '../machinery/kinds/pod/update.ts'
import { tableFor } from '../machinery/table/index.ts'
import { memoryStore } from '../store/memory.ts'
import { runtimeClass } from './admission/runtime-class.ts'
import { rbacAuthorizer } from './authz/rbac.ts'
import { decideDeletion } from './registry/delete/deletion.ts'
import { stampConditions } from './subresources/conditions.ts'

const times = (count, build) => Array.from({ length: count }, (_, i) => build(i))
const names = (count, prefix = 'example.com/n') => times(count, (i) => `${prefix}${100_000 + i}`)
const named = (more) => ({ metadata: { name: 'a' }, ...more })
const tolerations = (count) => names(count).map((key) => ({ key, operator: 'Exists' }))
const conditions = (count) => names(count).map((type) => ({ type, status: 'True' }))
const deleting = () => ({ name: 'a', deletionTimestamp: '2027-01-01T00:00:00Z', finalizers: names(20_000) })

/** Each prepares its input, and returns the work to measure. */
const CASES = {
  'the addresses and ports in the table of Endpoints': () => {
    const addresses = times(3000, (i) => ({ ip: `10.0.${i >> 8}.${i & 255}` }))
    const subsets = [
      { addresses: [{ ip: '::2' }], ports: [{ port: 1 }, { port: 2 }] },
      { addresses, ports: times(3000, (i) => ({ port: i + 1 })) },
    ]
    return () =>
      assert.equal(
        tableFor('', 'Endpoints').cells(named({ subsets }), 0)[1],
        '[::2]:1,[::2]:2,10.0.0.0:1 + 8999999 more...',
      )
  },
  'the readiness gates and conditions in the table of a pod': () => {
    const readinessGates = names(15_001).map((conditionType) => ({ conditionType }))
    const pod = named({ spec: { containers: [], readinessGates }, status: { conditions: conditions(15_000) } })
    return () => assert.equal(tableFor('', 'Pod').cells(pod, 0).at(-1), '15000/15001')
  },
  'the groups and resources of a webhook rule': () => {
    const rule = {
      apiGroups: [...names(1500, 'g'), 'authentication.k8s.io', 'authentication.k8s.io'],
      resources: [...names(1500, 'r'), 'tokenreviews'],
    }
    const { warnings } = rulesFor('admissionregistration.k8s.io', 'ValidatingWebhookConfiguration')
    return () => assert.equal(warnings(named({ webhooks: [{ rules: [rule] }] })).length, 1)
  },
  'the finalizers of a repeated delete': () => {
    const served = { prefix: 'core/configmaps/', info: { group: '', version: 'v1', resource: 'configmaps' } }
    const object = { metadata: deleting() }
    return () => assert.equal(decideDeletion(served, object, {}, 0).type, 'keep')
  },
  'the old and new finalizers of an update': () => {
    const [now, old] = [deleting(), deleting()]
    return () => {
      assert.deepEqual(finalizerWarnings(now.finalizers, old.finalizers), [])
      assert.ok(validateMetadataUpdate(now, old).every(({ field }) => field !== 'metadata.finalizers'))
    }
  },
  'the tolerations of a RuntimeClass and a pod': () => {
    const found = { scheduling: { tolerations: tolerations(5000) } }
    const object = named({ spec: { runtimeClassName: 'r', tolerations: tolerations(2500) } })
    return () => {
      runtimeClass.mutate({ object, state: { find: () => found } })
      assert.equal(object.spec.tolerations.length, 5000)
    }
  },
  'the old and new tolerations of a pod': () => {
    const [now, old] = times(2, () => named({ spec: { tolerations: tolerations(4000) } }))
    return () => assert.deepEqual(validateUpdate(now, old), [])
  },
  'the mounts and devices of a container': () => {
    const container = {
      volumeMounts: names(4000, 'm').map((name) => ({ name, mountPath: `/${name}` })),
      volumeDevices: names(4000, 'd').map((name) => ({ name, devicePath: `/${name}` })),
    }
    const volumes = new Map([...names(4000, 'm'), ...names(4000, 'd')].map((name) => [name, { ephemeral: {} }]))
    return () => {
      const out = []
      for (const validate of [mounts, devices]) validate(container, volumes, 'c', out)
      assert.deepEqual(out, [])
    }
  },
  'the matchLabelKeys and mismatchLabelKeys of an affinity term': () => {
    const [matchLabelKeys, mismatchLabelKeys] = [names(15_000, 'a'), names(15_000, 'b')]
    const term = { topologyKey: 'zone', labelSelector: {}, matchLabelKeys, mismatchLabelKeys }
    return () => {
      const out = []
      affinity({ podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }, 'affinity', out)
      assert.deepEqual(out, [])
    }
  },
  'the old and new conditions of a status': () => {
    const [now, old] = times(2, () => named({ status: { conditions: conditions(15_000) } }))
    old.status.conditions.at(-1).lastTransitionTime = 'then'
    return () => {
      stampConditions(now, old, () => 'now')
      assert.equal(now.status.conditions.at(-1).lastTransitionTime, 'then')
    }
  },
  'the groups of a user, their bindings and the rules of a role': async (t) => {
    const range = await memoryStore().open('a')
    const put = (key, object) => ({
      type: 'put',
      key: `rbac.authorization.k8s.io/${key}`,
      encode: () => ({ bytes: Buffer.from(JSON.stringify(named(object))) }),
    })
    const rules = names(5000, 'r').map((name) => ({ verbs: ['get'], apiGroups: [''], resources: [name] }))
    const binding = { roleRef: { kind: 'ClusterRole', name: 'r' }, subjects: [{ kind: 'Group', name: 'dev' }] }
    await range.write([
      put('clusterroles//r', { rules }),
      ...times(300, (i) => put(`clusterrolebindings//${i}`, binding)),
    ])
    const authorizer = rbacAuthorizer(range, [])
    t.after(() => authorizer.close())
    const user = { name: 'u', groups: times(20, () => 'dev') }
    return () => {
      assert.equal(authorizer.authorize({ user, verb: 'get', group: '', resource: 'pods' }).allowed, false)
      assert.equal(authorizer.rulesFor(user, 'n').resourceRules.length, 5000)
    }
  },
}

for (const [name, prepare] of Object.entries(CASES))
  test(`linear time suffices for ${name}`, async (t) => {
    const work = await prepare(t)
    const before = process.threadCpuUsage()
    work()
    const { user } = process.threadCpuUsage(before)
    assert.ok(user < 400_000, `${user} microseconds`)
  })
