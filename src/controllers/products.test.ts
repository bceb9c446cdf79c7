/** Work that is the product of two inputs is either charged to the budget, or takes linear time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { podRequests } from '../machinery/pod-resources.ts'
import { podFits } from '../machinery/quota/scopes.ts'
import { parseSchedule } from '../machinery/schedule/schedule.ts'
import { labelSelectorOf, matchesLabels } from '../machinery/selector/labels.ts'
import { runWithBudget, WorkBudget } from '../machinery/work-budget.ts'
import { timingOf } from './cronjob/timing.ts'
import { placementOn } from './daemonset/pods.ts'
import { revisionAnnotations } from './deployment/annotations.ts'
import { REVISION, REVISION_HISTORY } from './deployment/replica-math.ts'
import { sliceChanges } from './endpoints/slices.ts'
import { subsetsOf } from './endpoints/subsets.ts'
import { noExecuteTaints, toleratedFor } from './eviction/toleration.ts'
import { matchFailurePolicy } from './job/failure-policy.ts'
import { sameValue } from './meta.ts'
import { mirrorChanges } from './mirroring/slices.ts'
import { findFreeCidr } from './nodes/pod-cidrs.ts'
import { requestsOf } from './scheduler/amounts.ts'
import { NodeState } from './scheduler/node-state.ts'
import { getPodInfo } from './scheduler/pod-info.ts'
import { topologyView } from './scheduler/topology.ts'
import { layoutOf } from './statefulset/pods.ts'
import { findVolume } from './volumes/matching.ts'

const times = (count, build) => Array.from({ length: count }, (_, i) => build(i))
const mapOf = (count, value = 'v') => Object.fromEntries(times(count, (i) => [`k${i}`, value]))
const named = (name, more = {}) => ({ metadata: { name, namespace: 'n', uid: name }, ...more })
const buildPod = (i, spec = {}) => named(`p${i}`, { spec: { containers: [], ...spec }, status: { podIP: '10.0.0.1' } })
const taints = (count) => times(count, (i) => ({ key: `t${i}`, effect: 'NoExecute' }))
const tolerations = (count) => taints(count).map(({ key }) => ({ key, operator: 'Exists' }))
const service = (count) => named('s', { spec: { ports: times(count, (port) => ({ port })) } })

/** Each takes a size, and does about its square in work. */
const CHARGED = {
  'selector terms and objects': (n) => {
    const selector = labelSelectorOf({
      matchExpressions: times(n, (i) => ({ key: `k${i}`, operator: 'DoesNotExist' })),
    })
    times(n, () => matchesLabels(selector, {}))
  },
  'a template and its revisions': (n) => {
    const template = mapOf(n)
    times(n, () => sameValue({}, template))
  },
  'the ports and pods of EndpointSlices': (n) => sliceChanges(service(n), times(n, buildPod), [], () => undefined),
  'the ports and pods of Endpoints': (n) => subsetsOf(service(n), times(n, buildPod)),
  'the tolerations and taints of an eviction': (n) => toleratedFor(tolerations(n), taints(n)),
  'the tolerations and taints of a DaemonSet': (n) =>
    placementOn(named('n', { spec: { taints: taints(n) } }), {
      spec: { template: { spec: { tolerations: tolerations(n) } } },
    }),
  'node affinity terms and nodes': (n) => {
    const nodeSelectorTerms = times(n, () => ({ matchExpressions: [{ key: 'k', operator: 'Exists' }] }))
    const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } }
    times(n, () => placementOn(named('n'), { spec: { template: { spec: { affinity } } } }))
  },
  'pod affinity terms and pods': (n) => {
    const state = new NodeState('n')
    state.setNode({ metadata: { name: 'n', labels: { zone: 'a' } } })
    for (const pod of times(n, buildPod)) state.add(getPodInfo(pod))
    const terms = times(n, () => ({ topologyKey: 'zone', namespaces: ['other'] }))
    const pod = buildPod(n, {
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
    })
    topologyView(getPodInfo(pod), [state], { antiAffinity: false, preferences: false }, () => undefined)
  },
  'quota scopes and containers': (n) => {
    const pod = buildPod(0, { containers: times(n, () => ({})) })
    times(n, () => podFits({ scopeName: 'BestEffort', operator: 'Exists' }, pod))
  },
  'failure rules and container statuses': (n) => {
    const rules = times(n, () => ({ onExitCodes: { operator: 'In', values: [1] } }))
    matchFailurePolicy(named('p', { status: { containerStatuses: times(n, () => ({})) } }), {
      spec: { podFailurePolicy: { rules } },
    })
  },
  'the access modes of a claim and a volume': (n) => {
    const volume = named('v', { spec: { accessModes: [...times(n, () => 'A'), 'B'] }, status: { phase: 'Available' } })
    findVolume(named('c', { spec: { accessModes: times(n, () => 'B') } }), [volume])
  },
}

for (const [name, work] of Object.entries(CHARGED))
  test(`the budget is charged for ${name}`, () => {
    const run = (size) => runWithBudget(new WorkBudget('the test', 100_000), () => work(size))
    run(10)
    assert.throws(() => run(1000), { code: 413 })
  })

const initContainers = [
  { restartPolicy: 'Always', resources: { requests: mapOf(5000, '1') } },
  ...times(5000, () => ({ resources: { requests: { k1: '2' } } })),
]

/** Each takes many seconds if its work is quadratic. */
const LINEAR = {
  'the layout of a StatefulSet': () => {
    const version = { name: 'v', template: { metadata: { labels: mapOf(20_000) }, spec: {} } }
    const { replicas } = layoutOf(named('s', { spec: { replicas: 2 ** 31 - 1 } }), [named('s-900')], version, version)
    assert.deepEqual(
      replicas.slice(-2).map(({ metadata }) => metadata.name),
      ['s-499', 's-900'],
    )
  },
  'the revision history of a ReplicaSet': () => {
    const annotations = { [REVISION]: '7', [REVISION_HISTORY]: Array(40_000).fill('1').join() }
    assert.equal(revisionAnnotations(named('d'), annotations, 8n)[REVISION_HISTORY], `${'1,'.repeat(999)}7`)
  },
  'the subsets and annotations of mirrored Endpoints': () => {
    const subsets = times(3000, (port) => ({ addresses: [{ ip: '10.0.0.1' }], ports: [{ port }] }))
    const { create } = mirrorChanges({ metadata: { name: 'e', annotations: mapOf(5000) }, subsets }, [])
    assert.equal(create.length, 3000)
  },
  'the taints that a node has from the host': () => {
    const annotations = { 'tenantry.dev/host-taints': times(15_000, (i) => `t${i}:NoExecute`).join() }
    assert.equal(noExecuteTaints({ metadata: { annotations }, spec: { taints: taints(15_001) } }).length, 1)
  },
  'the init containers and sidecars of a pod': () => {
    const pod = buildPod(0, { initContainers })
    assert.deepEqual([requestsOf(pod).get('k1'), podRequests(pod).get('k1').nanos], [3, 3_000_000_000n])
  },
  'the missed times of an irregular schedule': () => {
    const cron = named('c', {
      spec: { timeZone: 'Europe/Berlin' },
      status: { lastScheduleTime: '2026-06-30T21:58:00Z' },
    })
    const { time } = timingOf(cron, parseSchedule('* * * 1-6 *').schedule, Date.parse('2027-06-20T10:00:30Z'))
    assert.equal(time, Date.parse('2027-06-20T10:00:00Z'))
  },
  'the pod CIDRs of many nodes': () => {
    const taken = new Set([...times(2000, (i) => `10.${i >> 8}.${i & 255}.0/24`), '10.7.208.0/20'])
    assert.equal(findFreeCidr('10.0.0.0/8', taken), '10.7.224.0/24')
  },
}

for (const [name, work] of Object.entries(LINEAR))
  test(`linear time suffices for ${name}`, () => {
    const before = process.threadCpuUsage()
    runWithBudget(new WorkBudget('the test'), work)
    const { user } = process.threadCpuUsage(before)
    assert.ok(user < 1_000_000, `${user} microseconds`)
  })
