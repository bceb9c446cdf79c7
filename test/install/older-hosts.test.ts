/**
 * Policies without `spec.variables`: they decide as those with variables do, and an upgrade replaces those. The embedded host
 * reports an older version here. TENANTRY_CONTROLS=all adds each older kube-apiserver, with 100 classes.
 */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { createCluster } from '../../src/index.ts'
import { applyAll, findExisting } from '../../src/install/apply.ts'
import { isEscalationPolicy } from '../../src/install/kinds.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { resolveOptions } from '../../src/install/values.ts'
import { parseLabelSelector } from '../../src/machinery/selector/labels.ts'
import { virtualClusterCrd } from '../../src/manager/api/crd.ts'
import { ClassPolicy } from '../../src/manager/escalation/class-policy.ts'
import { VALIDATIONS } from '../../src/manager/escalation/expressions.ts'
import { inspectPolicy, reconcilePolicy } from '../../src/manager/escalation/host.ts'
import {
  buildPolicySpec,
  CLASS_POLICY_NAME,
  findDefaults,
  POLICIES,
  POLICY_NAME,
} from '../../src/manager/escalation/policy.ts'
import { asAccount } from '../support/account.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { otherControlPlanes } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const dry = { ...at, dryRun: true }
const DEFAULTS = { isolation: {}, sandboxClass: '', storeLimit: '256Mi' }
const QUOTA = { pods: 20, 'requests.cpu': '10', 'limits.memory': '16Gi' }
const REFERENCE = { secretKeyRef: { name: 'shared', key: 'a' } }
/** The inline manifests of all classes together, which do not fit into the longest expression. */
const MANIFEST_CHARACTERS = 86_000

function buildClasses(count) {
  return Array.from({ length: count }, (_, i) => ({
    name: `team-${i}`,
    selector: parseLabelSelector(`kubernetes.io/metadata.name in (${i % 5 === 4 ? 'other' : 'default'},team-${i})`),
    defaults: {
      isolation: {
        podSecurity: i % 2 === 0 ? 'restricted' : 'privileged',
        quota: { ...QUOTA, pods: QUOTA.pods + i },
        limits: [{ type: 'Container', max: { memory: '2Gi' } }],
      },
      storeLimit: '1Gi',
      sleep: { afterIdle: '1h' },
      rules: { storageClasses: ['standard', `team-${i}`], kubeconfigNamespaces: ['argocd'] },
      init: {
        manifests: [
          { inline: `# ${i} ') " \\ dyn(variables).defaults\n`.padEnd(MANIFEST_CHARACTERS / count) },
          REFERENCE,
        ],
      },
      ...(i % 2 === 0 && { backup: { storage: { type: 'volume' } }, authenticationFrom: REFERENCE }),
      ...(i % 3 === 0 && {
        expose: { ingress: { host: `{name}.team-${i}.example` } },
        kubeconfigSecrets: [{ name: '{name}.{namespace}', namespace: 'argocd', labels: { team: `${i}` } }],
      }),
    },
  }))
}

const OVERRIDES = [
  {},
  { paused: true },
  { storeLimit: '512Mi' },
  { weight: 2, sleep: { afterIdle: '2h' } },
  { isolation: { podSecurity: 'baseline' } },
  { isolation: { limits: [] } },
  { rules: { storageClasses: ['*'] } },
  { authenticationFrom: REFERENCE },
  { init: { charts: [{ name: 'a', valuesFrom: { configMapKeyRef: { name: 'a', key: 'a' } } }] } },
  { init: { charts: [{ name: 'a', credentialsSecret: 'a' }] } },
  { kubeconfigSecrets: [{ name: 'a.other', namespace: 'argocd' }] },
  { backup: { storage: { type: 'volume' } } },
  { backup: { storage: { type: 's3', bucket: 'own', credentialsSecret: { name: 'a' } } } },
  { expose: { nodePort: {} } },
]

const HOSTS = [
  { name: 'embedded', start: () => createCluster({ nodes: 0 }), version: 'v1.33.4-eks-1', count: 5 },
  ...(process.env['TENANTRY_CONTROLS'] === 'all' ? otherControlPlanes() : []).map(([name, programs]) => ({
    name: `kube-apiserver ${name}`,
    start: () => startControlPlane({ programs, controllers: false }),
    version: undefined,
    count: 100,
  })),
]

for (const { name, start, version, count } of HOSTS)
  suite(`policies without variables on ${name}`, () => {
    const parts = new AsyncDisposableStack()
    const classes = buildClasses(count)
    const table = { valid: classes, defaultClasses: classes.slice(2, 5).toReversed() }
    // Clients of one server. Through `newer`, Tenantry writes variables, as earlier releases did on every host.
    let older, newer, user
    let markers = 0

    function connect(kubeconfig, gitVersion?) {
      const client = parts.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
      const raw = client.raw.bind(client)
      if (gitVersion !== undefined)
        client.raw = async (...args) => (args[1] === '/version' ? JSON.stringify({ gitVersion }) : raw(...args))
      return client
    }

    const decide = (request) =>
      request.then(
        () => 'allowed',
        (error) => `${error.reason}: ${error.message}`,
      )
    const create = (spec) => decide(user.create(resources.virtualclusters, { metadata: { name: 'a' }, spec }, dry))
    const edit = (spec) =>
      decide(user.patch(resources.virtualclusters, 'stored', { type: 'merge', body: { spec } }, dry))
    const listWithVariables = async () =>
      (await older.list(POLICIES)).items
        .filter(({ spec }) => spec.variables !== undefined)
        .map(({ metadata }) => metadata.name)

    /** A busy kube-apiserver can exceed its own deadline while it compiles 100 classes. The class controller retries too. */
    async function updateClasses(client, wanted, retries = 5) {
      const policy = new ClassPolicy(client, () => {})
      try {
        return await policy.update(wanted).finally(() => policy.close())
      } catch (error) {
        if (error.reason !== 'Timeout' || retries === 0) throw error
        return updateClasses(client, wanted, retries - 1)
      }
    }

    /** A further class shows when the server has compiled this version. */
    async function enforceClasses(client, wanted) {
      const marker = { name: `marker-${markers++}`, selector: parseLabelSelector(''), defaults: { weight: 2 } }
      const omitted = await updateClasses(client, { ...wanted, valid: [...wanted.valid, marker] })
      await eventually(
        'the classes are in force',
        async () => (await create({ className: marker.name, weight: 2 })) === 'allowed',
      )
      return omitted
    }

    async function listDecisions() {
      const decisions = []
      for (const className of [undefined, '', 'absent', 'team-0', 'team-1', 'team-2a', 'team-3', 'team-4', 'zone'])
        for (const override of OVERRIDES) decisions.push(await create({ className, ...override }))
      for (const className of [undefined, null, 'team-3'])
        for (const override of OVERRIDES) decisions.push(await edit({ className, ...override }))
      return decisions
    }

    before(async () => {
      const { kubeconfig } = parts.use(await start())
      older = connect(kubeconfig, version)
      newer = connect(kubeconfig, 'v1.37.1')
      await older.create(resources.customresourcedefinitions, virtualClusterCrd)
      const metadata = { name: 'user' }
      const rules = [{ apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['create', 'patch'] }]
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', ...metadata }
      const subjects = [{ kind: 'ServiceAccount', ...metadata, ...at }]
      await older.create(resources.serviceaccounts, { metadata }, at)
      await older.create(resources.roles, { metadata, rules }, at)
      await older.create(resources.rolebindings, { metadata, roleRef, subjects }, at)
      user = connect(await asAccount(older, kubeconfig, at.namespace, metadata.name))
      const stored = {
        metadata: { name: 'stored' },
        spec: { className: 'team-1', weight: 5, authenticationFrom: REFERENCE },
      }
      await eventually('the CRD is served', () => older.create(resources.virtualclusters, stored, at))
      await reconcilePolicy({ host: newer, log: silentLog })
    })
    after(() => parts.disposeAsync())

    test('ClassPolicy neither suspends nor resumes a policy with variables, and keeps its copy in force', async () => {
      const readGeneration = async () => (await older.get(POLICIES, POLICY_NAME)).metadata.generation
      const none = { valid: [], defaultClasses: [] }
      await assert.rejects(updateClasses(older, none), /has spec\.variables.*tenantry install/)
      assert.equal(await readGeneration(), 1)
      await enforceClasses(newer, none)
      await updateClasses(older, undefined)
      assert.equal(await readGeneration(), 2)
      assert.deepEqual(await listWithVariables(), [POLICY_NAME])
      assert.match(await create({ weight: 2 }), /tenantry-escalation-classes.*weight: weaker/)
      assert.equal(await inspectPolicy(older, DEFAULTS), 'different')
    })

    test('a manager replaces the policies with variables, and each decision and message stays the same', async () => {
      await enforceClasses(newer, table)
      assert.deepEqual(await listWithVariables(), [POLICY_NAME, CLASS_POLICY_NAME])
      const expected = await listDecisions()
      for (const decision of expected) assert.match(decision, /^allowed$|^Forbidden: .*denied request/)

      await reconcilePolicy({ host: older, log: silentLog })
      assert.deepEqual(await enforceClasses(older, table), [])
      assert.deepEqual(await listWithVariables(), [])
      assert.ok((await older.get(POLICIES, CLASS_POLICY_NAME)).spec.validations.length > VALIDATIONS.length)
      assert.deepEqual(await listDecisions(), expected)
    })

    test(`each of ${count} classes grants its own values and no more`, async () => {
      for (const [i, { name: className, defaults }] of classes.entries()) {
        const exceeding = { className, isolation: { quota: { ...QUOTA, pods: QUOTA.pods + i + 1 } } }
        assert.match(await create({ className, ...defaults }), i % 5 === 4 ? /is not allowed in this/ : /^allowed$/)
        assert.match(await create(exceeding), i % 5 === 4 ? /is not allowed in this/ : /isolation\.quota: weaker/)
      }
    })

    test('the copy keeps a validation of an administrator, and admits no override of a class that does not fit', async () => {
      const value = { expression: "dyn(object).spec.?engine.orValue('') != 'dedicated'", message: 'packed only' }
      await older.patch(POLICIES, POLICY_NAME, {
        type: 'json',
        body: [{ op: 'add', path: '/spec/validations/-', value }],
      })
      const [huge] = buildClasses(1)
      assert.deepEqual(await enforceClasses(older, { valid: [huge], defaultClasses: [] }), [huge.name])
      assert.equal(await create({ className: huge.name }), 'allowed')
      assert.match(await create({ className: huge.name, isolation: { quota: {} } }), /cannot be compared/)
      assert.match(await create({ engine: 'dedicated' }), /packed only/)
    })

    test('an installation removes the variables that another field manager owns', async () => {
      const spec = buildPolicySpec(findDefaults(await older.get(POLICIES, POLICY_NAME)), 'variables')
      await older.patch(POLICIES, POLICY_NAME, { type: 'merge', body: { spec } }, { fieldManager: 'other' })
      const objects = renderObjects(resolveOptions({}), { ...at, version: '1.0.0', serves: () => false }).filter(
        isEscalationPolicy,
      )
      await applyAll(older, objects, await findExisting(older, objects, at.namespace), {})
      assert.deepEqual(await listWithVariables(), [])
      assert.equal(await inspectPolicy(older, DEFAULTS), 'current')
    })
  })
