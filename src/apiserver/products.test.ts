/** Requests and tables have no budget for built-in kinds, so their work on two lists must not be the product of both. */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { statusAt } from '../controllers/simulation/status.ts'
import { validateApproval } from '../machinery/kinds/certificates/request.ts'
import { conversion } from '../machinery/kinds/crd/conversion.ts'
import { definitionWarnings } from '../machinery/kinds/crd/warnings.ts'
import { rulesFor } from '../machinery/kinds/index.ts'
import { finalizerWarnings, validateMetadataUpdate } from '../machinery/kinds/metadata.ts'
import { devices, mounts } from '../machinery/kinds/pod/mounts.ts'
import { affinity, topologySpread } from '../machinery/kinds/pod/placement.ts'
import { prepareStatus, validateStatus } from '../machinery/kinds/pod/status.ts'
import { validateUpdate } from '../machinery/kinds/pod/update.ts'
import { podWarnings } from '../machinery/kinds/pod/warnings.ts'
import { validateClaimStatus } from '../machinery/kinds/resource/status.ts'
import { bindingConditions } from '../machinery/kinds/resource/taints.ts'
import { tableFor } from '../machinery/table/index.ts'
import { memoryStore } from '../store/memory.ts'
import { checkToken } from './admission/node-restriction/token.ts'
import { podSecurity } from './admission/pod-security.ts'
import { AuditAnnotations } from './admission/policies/audit.ts'
import { runtimeClass } from './admission/runtime-class.ts'
import { tokenKey } from './authn/jwt.ts'
import { ServiceAccountTokens } from './authn/tokens.ts'
import { missingPermissions } from './authz/coverage.ts'
import { rbacAuthorizer } from './authz/rbac.ts'
import { FlowClassifier } from './flowcontrol/classifier.ts'
import { decideDeletion } from './registry/delete/deletion.ts'
import { stampConditions } from './subresources/conditions.ts'

const MAX_CPU_MICROSECONDS = 400_000

const times = (count, build) => Array.from({ length: count }, (_, i) => build(i))
const names = (count, prefix = 'example.com/n') => times(count, (i) => `${prefix}${100_000 + i}`)
const named = (more) => ({ metadata: { name: 'a' }, ...more })
const tolerations = (count) => names(count).map((key) => ({ key, operator: 'Exists' }))
const conditions = (count) => names(count).map((type) => ({ type, status: 'True' }))
const deleting = () => ({ name: 'a', deletionTimestamp: '2027-01-01T00:00:00Z', finalizers: names(20_000) })
const items = (count, more = {}) => names(count, 'n').map((name) => ({ name, ...more }))
const ips = (count) => times(count, (i) => `10.${100 + (i >> 14)}.${100 + ((i >> 7) & 127)}.${100 + (i & 127)}`)
const fieldsOf = (errors) => errors.map(({ field }) => field)
const collect = (validate) => {
  const out = []
  validate(out)
  return out
}
const balancer = (spec, status) =>
  named({
    spec: {
      type: 'LoadBalancer',
      ports: [{ port: 1, protocol: 'TCP', targetPort: 1 }],
      sessionAffinity: 'None',
      allocateLoadBalancerNodePorts: true,
      externalTrafficPolicy: 'Cluster',
      internalTrafficPolicy: 'Cluster',
      ...spec,
    },
    status,
  })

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
  'the old and new external IPs of a Service': () => {
    const [now, old] = [['x'], []].map((more) => balancer({ externalIPs: [...ips(20_000), ...more] }))
    return () => assert.deepEqual(fieldsOf(rulesFor('', 'Service').validate(now, old)), ['spec.externalIPs[20000]'])
  },
  'the old and new source ranges of a Service': () => {
    const [now, old] = times(2, () => balancer({ loadBalancerSourceRanges: names(20_000) }))
    return () => assert.deepEqual(rulesFor('', 'Service').validate(now, old), [])
  },
  'the old and new ingress IPs of a Service': () => {
    const ingress = () => names(20_000).map((ip) => ({ ip, ipMode: 'VIP' }))
    const [now, old] = times(2, () => balancer({}, { loadBalancer: { ingress: ingress() } }))
    return () => assert.deepEqual(rulesFor('', 'Service').validateStatus(now, old), [])
  },
  'the containers of a pod and their old and new statuses': () => {
    const spec = { restartPolicy: 'OnFailure', containers: items(15_000) }
    const containerStatuses = items(15_000, { state: { terminated: { exitCode: 1 } } })
    containerStatuses.at(-1).state = { terminated: { exitCode: 0 } }
    const [now, old] = [items(15_000), containerStatuses].map((list) =>
      named({ spec, status: { containerStatuses: list } }),
    )
    return () => assert.deepEqual(fieldsOf(validateStatus(now, old)), ['status.containerStatuses[14999].state'])
  },
  'the claims of a pod and their statuses': () => {
    const pod = named({ spec: { resourceClaims: items(20_000) }, status: { resourceClaimStatuses: items(20_001) } })
    return () => assert.deepEqual(fieldsOf(validateStatus(pod, pod)), ['status.resourceClaimStatuses[20000].name'])
  },
  'the allocated resources of a container, its claims and the request mappings': () => {
    const resourceName = 'example.com/gpu'
    const resources = { claims: items(4000), requests: { [resourceName]: '1' } }
    const requestMappings = names(4000, 'r').map((requestName) => ({ containerName: 'c', requestName, resourceName }))
    const containerStatuses = [...names(4000, 'claim:n'), ...names(4001, 'claim:e/r')].map((name) => ({
      name: 'c',
      allocatedResourcesStatus: [{ name }],
    }))
    const status = { containerStatuses, extendedResourceClaimStatus: { resourceClaimName: 'e', requestMappings } }
    const pod = named({ spec: { containers: [{ name: 'c', resources }] }, status })
    return () =>
      assert.deepEqual(fieldsOf(validateStatus(pod, pod)), [
        'status.containerStatuses[8000].allocatedResourcesStatus[0].name',
      ])
  },
  'the old and new pod conditions of one type': () => {
    const now = named({ status: { conditions: times(80_000, () => ({ type: 'a' })) } })
    const old = named({ status: { conditions: times(80_000, (i) => ({ type: 'a', observedGeneration: i + 1 })) } })
    return () => {
      prepareStatus(now, old)
      assert.ok(now.status.conditions.every(({ observedGeneration }, i) => observedGeneration === i + 1))
    }
  },
  'the topology spread constraints of a pod': () => {
    const list = names(12_000).map((topologyKey) => ({ topologyKey, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }))
    return () =>
      assert.deepEqual(fieldsOf(collect((out) => topologySpread([...list, list[7]], 's', out))), [
        's[7].{topologyKey, whenUnsatisfiable}',
      ])
  },
  'the ports of a pod with one number': () => {
    const port = (more) => ({ containerPort: 80, protocol: 'TCP', ...more })
    const bound = ips(15_000).map((hostIP) => port({ hostPort: 80, hostIP }))
    const ports = [port({ hostPort: 81 }), port({ hostPort: 81, hostIP: '::1' }), ...bound, bound[0], port(), port()]
    const at = (i) => `spec.containers[0].ports[${i}]`
    return () =>
      assert.deepEqual(podWarnings({ spec: { containers: [{ ports }] } }).slice(0, 4), [
        `${at(1)}: dangerously ambiguous port definition with ${at(0)}`,
        `${at(15_002)}: duplicate port definition with ${at(2)}`,
        `${at(15_003)}: overlapping port definition with ${at(0)}`,
        `${at(15_003)}: overlapping port definition with ${at(1)}`,
      ])
  },
  'the repeated paths of volumes': () => {
    const volumes = items(3, { downwardAPI: { items: times(1000, (i) => ({ path: i === 1 ? 'a/b' : 'a' })) } })
    const pairs = ['"a/b" with "a"', '"a" with "a"', '"a" with "a/b"']
    const wanted = volumes.flatMap(({ name }) =>
      pairs.map((pair) => `volume "${name}" (DownwardAPI): overlapping paths: ${pair}`),
    )
    return () => assert.ok(podWarnings({ spec: { volumes } }).join() === wanted.join())
  },
  'the old and new ephemeral containers in PodSecurity': () => {
    const [object, old] = times(2, () => named({ spec: { ephemeralContainers: items(20_000, { image: 'i' }) } }))
    const state = { find: () => ({ metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } }) }
    const resource = { info: { group: '', resource: 'pods' } }
    return () => assert.doesNotThrow(() => podSecurity.validate({ object, old, state, resource, call: {} }))
  },
  'the readiness gates and conditions of a simulated pod': () => {
    const readinessGates = names(15_000).map((conditionType) => ({ conditionType }))
    const pod = named({ spec: { containers: items(1), readinessGates }, status: { conditions: conditions(15_000) } })
    return () => {
      const { status } = statusAt(pod, { podIP: '10.0.0.1', hostIP: '10.0.0.2', started: 0 }, 1000)
      assert.equal(status.conditions.find(({ type }) => type === 'Ready').status, 'True')
    }
  },
  'the usages of a CertificateSigningRequest': () => {
    const csr = named({
      spec: { signerName: 'example.com/s', usages: [...times(30_000, () => 'any'), ...times(30_000, () => 'signing')] },
    })
    const { validate } = rulesFor('certificates.k8s.io', 'CertificateSigningRequest')
    return () => assert.equal(validate(csr, named()).length, 59_998)
  },
  'the old and untyped new conditions of a CertificateSigningRequest': () => {
    const now = named({ status: { conditions: times(15_000, () => ({ status: 'True' })) } })
    const old = named({ status: { conditions: conditions(15_000) } })
    return () => assert.equal(validateApproval(now, old).length, 29_999)
  },
  'the binding conditions of a device': () => {
    const device = { bindingConditions: names(15_000), bindingFailureConditions: [...names(15_000, 'f'), ...names(1)] }
    return () =>
      assert.deepEqual(fieldsOf(collect((out) => bindingConditions(device, '', out))), [
        'bindingConditions',
        'bindingFailureConditions',
        'bindingFailureConditions[15000]',
      ])
  },
  'the old and new consumers of a deleted ResourceClaim': () => {
    const users = () => names(256).map((uid) => ({ resource: 'pods', name: 'p', uid }))
    const claim = (reservedFor) => ({ metadata: deleting(), spec: {}, status: { allocation: {}, reservedFor } })
    const [last, old] = [users().at(-1), claim(users())]
    const now = claim([...times(40_000, () => last), { ...last, name: 'q' }])
    return () =>
      assert.deepEqual(
        validateClaimStatus(now, old).map(({ type }) => type),
        ['FieldValueTooMany', 'FieldValueForbidden'],
      )
  },
  'the review versions of a CRD': () => {
    const webhook = {
      clientConfig: { url: 'https://example.com' },
      conversionReviewVersions: ['v1', ...names(25_000, 'v'), 'v1'],
    }
    return () =>
      assert.deepEqual(fieldsOf(collect((out) => conversion({ strategy: 'Webhook', webhook }, undefined, true, out))), [
        'spec.conversion.conversionReviewVersions[25001]',
      ])
  },
  'the old and new formats of a CRD': () => {
    const [now, old] = [20_001, 20_000].map((count) => ({
      spec: { versions: [{ schema: { openAPIV3Schema: { allOf: names(count, 'f').map((format) => ({ format })) } } }] },
    }))
    return () => assert.deepEqual(definitionWarnings(now, old), ['unrecognized format "f120000"'])
  },
  'the versions of a CRD and their shared columns': () => {
    const columns = () => items(300, { type: 'string', jsonPath: '.a' })
    const versions = times(128, () => ({ name: 'v1', additionalPrinterColumns: columns() }))
    const { validateInSteps } = rulesFor('apiextensions.k8s.io', 'CustomResourceDefinition')
    return () => {
      const steps = validateInSteps(named({ spec: { versions } }))
      let step = steps.next()
      while (!step.done) step = steps.next()
      assert.ok(step.value.some(({ message }) => message.endsWith('must contain unique version names')))
    }
  },
  'the scopes and resources of a ResourceQuota': () => {
    const hard = Object.fromEntries(times(40, (i) => [`hugepages-${i + 1}Mi`, '1']))
    const scopes = times(1000, () => 'BestEffort')
    const matchExpressions = scopes.slice(500).map((scopeName) => ({ scopeName, operator: 'Exists' }))
    return () => {
      for (const spec of [
        { hard, scopes },
        { hard, scopeSelector: { matchExpressions } },
      ])
        assert.match(rulesFor('', 'ResourceQuota').validate({ spec })[999].message, /scope applied to resource$/)
    }
  },
  'the old and new scopes of a ResourceQuota': () => {
    const scopes = [...times(30_000, () => 'Terminating'), ...times(30_000, () => 'BestEffort')]
    return () =>
      assert.deepEqual(rulesFor('', 'ResourceQuota').validateUpdate({ spec: { scopes } }, { spec: { scopes } }), [])
  },
  'the subjects of a FlowSchema and the groups of a user': async (t) => {
    const range = await memoryStore().open('a')
    const put = (resource, object) => ({
      type: 'put',
      key: `flowcontrol.apiserver.k8s.io/${resource}//a`,
      encode: () => ({ bytes: Buffer.from(JSON.stringify(named(object))) }),
    })
    const subjects = names(15_000, 'g').map((name) => ({ kind: 'Group', group: { name } }))
    const rules = [{ subjects, nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }] }]
    await range.write([
      put('prioritylevelconfigurations'),
      put('flowschemas', { spec: { priorityLevelConfiguration: { name: 'a' }, rules } }),
    ])
    const classifier = new FlowClassifier(range)
    t.after(() => classifier.close())
    const user = { name: 'u', groups: [...names(15_000, 'h'), 'g114999'] }
    return () => assert.equal(classifier.classify({ user, verb: 'get', path: '/' }).schema, 'a')
  },
  'the audiences of a token and of a TokenReview': () => {
    const account = { namespace: 'n', name: 'a', uid: 'u' }
    const tokens = new ServiceAccountTokens({
      issuer: 'i',
      keys: [tokenKey(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)],
      objects: { serviceAccount: () => account },
      now: () => 0,
    })
    const token = tokens.issue({ audiences: names(1000, 'a'), account, lifetime: 600, id: 'j' })
    const wanted = [...names(200_000, 'b'), 'a100007']
    return () => assert.deepEqual(tokens.check(token, wanted).audiences, ['a100007'])
  },
  'the volumes of a pod and the token requests of their driver': () => {
    const projected = { sources: [{ serviceAccountToken: { audience: 'a' } }] }
    const volumes = [...items(15_000, { csi: { driver: 'd' } }), { projected }]
    const stored = {
      pods: { metadata: { uid: 'u' }, spec: { nodeName: 'n', volumes } },
      csidrivers: { spec: { tokenRequests: names(15_000).map((audience) => ({ audience })) } },
    }
    const spec = { audiences: ['a'], boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: 'u' } }
    const state = { find: (_, resource) => stored[resource] }
    return () =>
      assert.doesNotThrow(() => checkToken({ operation: 'CREATE', subresource: 'token', object: { spec }, state }, 'n'))
  },
  'the values of an audit annotation': () => {
    const values = names(20_000)
    const published = []
    const annotations = new AuditAnnotations({ annotate: (_, text) => published.push(text) })
    return () => {
      for (const value of [...values, values[0]]) annotations.add('k', value)
      annotations.publish()
      assert.deepEqual(published, [values.join(', ')])
    }
  },
  'the wildcard rules of a user and the rules of a role': () => {
    const rules = (verb) => names(10_000).map((name) => ({ verbs: [verb], apiGroups: [''], resources: [name] }))
    const held = [...rules('*'), { verbs: ['*'], apiGroups: ['*'], resources: ['*'] }]
    const wanted = rules('get')
    return () => assert.deepEqual(missingPermissions(held, wanted).next(), { done: true, value: [] })
  },
}

for (const [name, prepare] of Object.entries(CASES))
  test(`linear time suffices for ${name}`, async (t) => {
    const attempts = []
    // A collection of the heap that all tests of the folder share can fall into one attempt. A product slows all of them.
    do {
      const work = await prepare(t)
      const before = process.threadCpuUsage()
      work()
      attempts.push(process.threadCpuUsage(before).user)
    } while (attempts.at(-1) >= MAX_CPU_MICROSECONDS && attempts.length < 3)
    assert.ok(attempts.at(-1) < MAX_CPU_MICROSECONDS, `${attempts.join(', ')} microseconds`)
  })
