/** Classes at admission, with a manager process that has only the installed permissions. TENANTRY_CONTROLS=all adds kube-apiserver. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster, type StatusError } from '../../src/index.ts'
import { kinds } from '../../src/manager/cluster-api/contract.ts'
import { controlPlaneCrds } from '../../src/manager/cluster-api/crds.ts'
import { inspectPolicy } from '../../src/manager/escalation/host.ts'
import { asAccount } from '../support/account.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const { virtualclusters: clusters, virtualclusterclasses: classes, validatingadmissionpolicies: policies } = resources
const at = { namespace: 'teams' }
const dry = { ...at, dryRun: true }
const AUDIT = { policy: { rules: [{ level: 'Metadata' }] } }
const QUOTA = { pods: 50, 'requests.cpu': '10' }

const CLASSES = {
  team: {
    namespaceSelector: {
      matchLabels: { tier: 'teams' },
      matchExpressions: [{ key: 'frozen', operator: 'DoesNotExist' }],
    },
    defaults: {
      isolation: { podSecurity: 'restricted', quota: QUOTA },
      audit: AUDIT,
      authentication: { jwt: [] },
      dns: { clusterDomain: 'team.internal' },
      backup: { storage: { type: 'volume' } },
      kubernetes: { version: '' },
    },
    rules: { ingressClasses: ['public'], storageClasses: ['standard'] },
  },
  big: {
    defaults: {
      isolation: { profile: 'trusted' },
      weight: 5,
      storeLimit: '1Gi',
      nodeView: 'all',
      placement: 'single',
      expose: { ingress: { host: '{name}.example' } },
    },
  },
  seeded: {
    defaults: {
      init: { manifests: [{ inline: 'a: "b\\n"\n' }, { secretKeyRef: { name: 'a', key: 'a' } }] },
      kubeconfigSecrets: [{ name: '{name}', namespace: 'argocd', labels: { a: 'b' } }],
    },
  },
  apart: { defaults: { worker: 'dedicated' } },
  offline: { defaults: { isolation: { networkPolicy: { publicEgress: { enabled: false } } } } },
  gated: { defaults: { kubernetes: { version: 'v1.36', featureGates: { SomeGate: false } } } },
  pinned: { defaults: { kubernetes: { version: 'v1.36', featureGates: {} } } },
  admins: {
    namespaceSelector: { matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['teams'] }] },
    defaults: { isolation: { profile: 'trusted' } },
  },
}

/** A spec, and the field that a denial names. Without a field, the spec is admitted. */
const CREATIONS: readonly (readonly [spec: object, denied?: string])[] = [
  [{ className: 'team' }],
  [{ className: 'team', isolation: { quota: { ...QUOTA, pods: 10 } }, audit: AUDIT, engine: 'dedicated' }],
  [{ className: 'team', isolation: { networkPolicy: {} }, rules: { ingressClasses: ['public'] } }],
  [{ className: 'team', isolation: { quota: { ...QUOTA, pods: 51 } } }, 'isolation.quota'],
  [{ className: 'team', isolation: { quota: { pods: 10 } } }, 'isolation.quota'],
  [{ className: 'team', isolation: { quota: {} } }, 'isolation.quota'],
  [{ className: 'team', isolation: { podSecurity: 'baseline' } }, 'isolation.podSecurity'],
  [{ className: 'team', rules: { storageClasses: ['*'] } }, 'rules'],
  [{ className: 'team', rules: { volumes: ['nfs'] } }, 'rules'],
  [{ className: 'team', audit: { policy: { rules: [{ level: 'None' }] } } }, 'audit'],
  [{ className: 'team', authentication: { anonymous: { enabled: true } } }, 'authentication'],
  [{ className: 'team', authenticationFrom: { secretKeyRef: { name: 'a', key: 'a' } } }, 'authenticationFrom'],
  [{ className: 'team', dns: { hosts: [] } }],
  [{ className: 'team', dns: { clusterDomain: 'other.internal' } }, 'dns'],
  [{ className: 'team', backup: { schedule: '@daily' } }],
  [{ className: 'team', backup: { retention: { count: 100 } } }, 'backup'],
  [{ className: 'team', weight: 2 }, 'weight'],
  [{ className: 'big' }],
  [{ className: 'big', ...CLASSES.big.defaults }],
  [{ className: 'big', weight: 3, storeLimit: '512Mi', isolation: { podSecurity: 'privileged' } }],
  [{ className: 'big', weight: 6 }, 'weight'],
  [{ className: 'big', storeLimit: '2Gi' }, 'storeLimit'],
  [{ className: 'big', isolation: { tolerations: [{ operator: 'Exists' }] } }, 'isolation.tolerations'],
  [{ className: 'big', expose: { ingress: { host: 'other.example' } } }, 'expose.ingress'],
  [{ className: 'apart', worker: 'dedicated' }],
  [{ className: 'apart', worker: 'shared' }, 'worker'],
  [{ className: 'team', worker: 'dedicated' }, 'worker'],
  [{ className: 'offline', isolation: { quota: QUOTA } }],
  [{ className: 'offline', isolation: { networkPolicy: { ingress: [], publicEgress: { enabled: false } } } }],
  [{ className: 'offline', isolation: { networkPolicy: { ingress: [] } } }, 'isolation.networkPolicy'],
  [{ className: 'seeded' }],
  [{ className: 'seeded', init: { charts: [{ name: 'a' }] } }],
  [{ className: 'seeded', init: { charts: [{ name: 'a', credentialsSecret: 'a' }] } }, 'init'],
  [{ className: 'seeded', init: { manifests: [] } }, 'init'],
  [{ className: 'team', kubernetes: { version: 'v1.36' } }, 'kubernetes'],
  [{ className: 'pinned', kubernetes: { version: 'v1.36' } }],
  [{ className: 'pinned', kubernetes: { version: 'v1.35' } }, 'kubernetes'],
  [{ className: 'pinned', kubernetes: { version: '' } }, 'kubernetes'],
  [{ className: 'pinned', kubernetes: { featureGates: { ImageVolume: true } } }, 'kubernetes'],
  [{ kubernetes: { version: 'v1.35', featureGates: { ImageVolume: true } } }],
  [{ className: 'admins' }, 'className'],
  [{ className: 'later' }],
  [{ className: 'later', isolation: { profile: 'trusted' } }, 'className'],
  [{ className: 'later', isolation: { quota: { pods: 1000 } } }, 'className'],
  [{ isolation: { quota: { pods: 1000 } } }],
  [{ isolation: { profile: 'trusted' } }, 'isolation.profile'],
]

const INVALID: readonly (readonly [spec: object, message: RegExp])[] = [
  [{ defaults: { engine: 'fast' } }, /spec\.defaults\.engine/],
  [{ defaults: { isolation: { quota: { pods: 'many' } } } }, /spec\.defaults\.isolation\.quota\.pods/],
  [{ defaults: { nodes: 'own', isolation: {} } }, /spec\.defaults\.isolation/],
  [{ defaults: { expose: { nodePort: {}, loadBalancer: {} } } }, /spec\.defaults\.expose/],
  [{ rules: { ingressClasses: 'public' } }, /spec\.rules\.ingressClasses/],
  [{ rules: { endpoints: ['10.0.0.0'] } }, /spec\.rules\.endpoints\[0\]/],
  [{ rules: { ingressClass: ['public'] } }, /spec\.rules\.ingressClass: unknown rule/],
  [{ namespaceSelector: { matchExpressions: [{ key: 'a', operator: 'In' }] } }, /matchExpressions\[0\]\.values/],
]

const programs = findControlPlane()
const isFull = process.env['TENANTRY_CONTROLS'] === 'all'
const HOSTS = [
  ['embedded', () => createCluster({ nodes: 0 }), false],
  [
    'kube-apiserver',
    () => startControlPlane({ programs: programs!, controllers: false }),
    skipWithout(programs, 'Kubernetes'),
  ],
] as const

for (const [server, start, skip] of isFull ? HOSTS : HOSTS.slice(0, 1))
  suite(`classes on ${server}`, { skip }, () => {
    const parts = new AsyncDisposableStack()
    const cli = parts.use(new Tenantry())
    const file = (name: string) => join(cli.home, name)
    let admin: HttpsClient
    let user: HttpsClient
    let manager

    const connect = (text: string) => parts.adopt(new HttpsClient(parseKubeconfig(text)), (client) => client.close())
    const create = (spec: object, client = user) => client.create(clusters, { metadata: { name: 'a' }, spec }, dry)
    const edit = (name: string, spec: object) => user.patch(clusters, name, { type: 'merge', body: { spec } }, dry)
    const editClass = (name: string, body: object) => admin.patch(classes, name, { type: 'merge', body })
    const denied = (request: Promise<unknown>, field: string) =>
      assert.rejects(
        request,
        (error: StatusError) => {
          assert.equal(error.reason, 'Forbidden', error.message)
          assert.match(error.message, new RegExp(`denied request: (.*, )?${field}[,: ].*ask a cluster administrator`))
          return true
        },
        `${field} is denied`,
      )
    const soonDenied = (request: () => Promise<unknown>, field: string) =>
      eventually(`${field} is denied`, () => denied(request(), field).then(() => true))

    async function run(words: string, kubeconfig = 'admin'): Promise<string> {
      const { code, stdout, stderr } = await cli.run(`${words} --kubeconfig ${file(kubeconfig)}`)
      assert.equal(code, 0, stderr)
      return stdout
    }

    before(async () => {
      const { kubeconfig } = parts.use(await start())
      admin = connect(kubeconfig)
      writeFileSync(file('admin'), kubeconfig)
      await run('install --no-wait')
      writeFileSync(file('manager'), await asAccount(admin, kubeconfig, 'tenantry', 'tenantry'))
      const { child } = await cli.start(`manager --kubeconfig ${file('manager')} --store memory`)
      manager = child
      parts.defer(async () => void (await end(child, 'SIGTERM')))

      await admin.create(resources.namespaces, { metadata: { name: at.namespace, labels: { tier: 'teams' } } })
      const metadata = { name: 'user' }
      const verbs = ['get', 'list', 'watch', 'create', 'patch', 'delete']
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'user' }
      const subjects = [{ kind: 'ServiceAccount', name: 'user', ...at }]
      await admin.create(resources.serviceaccounts, { metadata }, at)
      await admin.create(
        resources.roles,
        { metadata, rules: [{ apiGroups: ['tenantry.dev'], resources: ['*'], verbs }] },
        at,
      )
      await admin.create(resources.rolebindings, { metadata, roleRef, subjects }, at)
      const own = await asAccount(admin, kubeconfig, at.namespace, 'user')
      writeFileSync(file('user'), own)
      user = connect(own)
      await soonDenied(() => create({ weight: 2 }), 'weight')
      for (const [name, spec] of Object.entries(CLASSES)) await admin.create(classes, { metadata: { name }, spec })
      await soonDenied(() => create({ className: 'admins' }), 'className')
      await eventually('the classes are in force', () => create({ className: 'big', weight: 2 }))
    })
    after(() => parts.disposeAsync())

    test('a user creates what the class grants, and nothing beyond it', async () => {
      for (const [spec, field] of CREATIONS) {
        await create(spec, admin)
        if (field === undefined) await create(spec)
        else await denied(create(spec), field)
      }
    })

    test('the denial of another API server names the values of the class', async () => {
      await assert.rejects(
        create({ className: 'gated', kubernetes: { featureGates: {} } }),
        /kubernetes: different from what the class "gated" allows; it fixes kubernetes\.version "v1\.36" and kubernetes\.featureGates \{SomeGate: false\}\./,
      )
    })

    test('a class that is too large for the policy grants nothing, and the other classes stay up to date', async () => {
      const readReady = async (name: string) => (await admin.get(classes, name)).status.conditions[0]
      const isolation = { tolerations: Array.from({ length: 5000 }, (_, i) => ({ key: `k${i}`, operator: 'Exists' })) }
      await admin.create(classes, { metadata: { name: 'huge' }, spec: { defaults: { weight: 5, isolation } } })
      const { reason, message } = await eventually('the class is reported', () => readReady('huge'))
      assert.match(`${reason}: ${message}`, /^PolicyOutdated: .*the class is too large.*ConfigMaps/)
      await admin.create(classes, { metadata: { name: 'tiny' }, spec: { defaults: { weight: 5 } } })
      await eventually('the new class is in force', () => create({ className: 'tiny', weight: 5 }))
      await editClass('tiny', { spec: { defaults: { weight: 2 } } })
      await soonDenied(() => create({ className: 'tiny', weight: 5 }), 'weight')
      await eventually('the new class is valid', async () => (await readReady('tiny')).reason === 'Valid')
      await denied(create({ className: 'huge', weight: 5 }), 'weight')
      for (const name of ['huge', 'tiny']) await admin.delete(classes, name)
    })

    test('an invalid class is rejected with the field named', async () => {
      for (const [spec, message] of INVALID)
        await assert.rejects(admin.create(classes, { metadata: { name: 'invalid' }, spec }, { dryRun: true }), message)
    })

    test('create --class gives a user the immutable fields of the class, and list and status show it', async () => {
      await run('create large --class big --set isolation.podSecurity=privileged -n teams', 'user')
      const { spec, status } = await user.get(clusters, 'large', at)
      assert.deepEqual([spec.placement, spec.nodeView, spec.engine], ['single', 'all', 'packed'])
      assert.deepEqual([status.endpoint, status.store.limit], ['https://large.example:443', '1Gi'])
      assert.match(await run('list -n teams', 'user'), /CLASS\nlarge .* big\n/)
      assert.match(
        await run('status large -n teams', 'user'),
        /^Class: +big$[^]*^Weight: +5\nIsolation: +podSecurity: privileged$/m,
      )
      await assert.rejects(edit('large', { placement: 'namespaces' }), /cannot be changed/)
    })

    test('a user takes no grant into another class, cannot leave the class and cannot write it into the status', async () => {
      await denied(edit('large', { className: 'team' }), 'isolation.podSecurity')
      await denied(edit('large', { className: 'admins' }), 'className')
      for (const className of [null, '']) await denied(edit('large', { className }), 'className')
      const body = { status: { class: { defaults: { weight: 100 } } } }
      await denied(
        user.patch(clusters, 'large', { type: 'merge', body }, { ...dry, subresource: 'status' }),
        'status.class',
      )

      await user.create(clusters, { metadata: { name: 'small' }, spec: { className: 'team' } }, at)
      await edit('small', { className: 'big' })
      await denied(edit('small', { isolation: { quota: { ...QUOTA, pods: 51 } } }), 'isolation.quota')
    })

    test('the default class binds a new virtual cluster that names none', async () => {
      await editClass('team', { metadata: { annotations: { 'tenantry.dev/is-default-class': 'true' } } })
      await soonDenied(() => create({ isolation: { quota: { pods: 1000 } } }), 'isolation.quota')
      await denied(create({ className: '' }), 'className')
      await create({})
    })

    test('a user cannot write the status of a virtual cluster that still waits for the default class', async (t) => {
      manager.kill('SIGSTOP')
      t.after(() => manager.kill('SIGCONT'))
      await admin.create(clusters, { metadata: { name: 'unseen' }, spec: {} }, at)
      for (const status of [{ phase: 'Pending', classPending: null }, { version: 'v1' }])
        await denied(
          user.patch(clusters, 'unseen', { type: 'merge', body: { status } }, { ...dry, subresource: 'status' }),
          'status.class',
        )
      await admin.delete(clusters, 'unseen', at)
    })

    test('a Cluster API control plane gets the grants of the default class only by naming it', async () => {
      const crd = controlPlaneCrds[0]!
      const build = (virtualCluster: object) => ({
        metadata: { name: 'red' },
        spec: { version: 'v1.37.1', virtualCluster },
      })
      const change = (virtualCluster: object) =>
        user.patch(kinds.controlPlanes, 'red', { type: 'merge', body: { spec: { virtualCluster } } }, dry)
      await admin.create(resources.customresourcedefinitions, crd)
      await eventually('the CRD is served', () => user.create(kinds.controlPlanes, build({}), dry))
      // This stands for an object that is older than the class.
      await admin.create(kinds.controlPlanes, build({ isolation: { podSecurity: 'baseline' } }), at)

      await change({ paused: true })
      await denied(change({ rules: CLASSES.team.rules }), 'className')
      await denied(change({ weight: 1 }), 'className')
      await denied(change({ className: 'team' }), 'isolation.podSecurity')
      await change({ className: 'team', isolation: null, rules: CLASSES.team.rules })
      await admin.delete(resources.customresourcedefinitions, crd.metadata.name!)
    })

    test('a class that no longer selects the namespace admits only edits that do not override it', async () => {
      const body = { metadata: { labels: { frozen: 'yes' } } }
      await admin.patch(resources.namespaces, at.namespace, { type: 'merge', body })
      await soonDenied(() => create({ className: 'team' }), 'className')
      await denied(edit('small', { isolation: { quota: { pods: 1000 } } }), 'className')
      await edit('small', { paused: true })
    })

    test('the policy with the classes survives an installation and its own deletion', async () => {
      await run('install --no-wait --set storeLimit=300Mi')
      await eventually('the new limit is in force', () => create({ storeLimit: '300Mi' }))
      assert.equal(await inspectPolicy(admin, { isolation: {}, sandboxClass: '', storeLimit: '300Mi' }), 'current')
      await create({ className: 'big', weight: 2 })
      await admin.delete(policies, 'tenantry-escalation-classes')
      await eventually('the policy is back', () => admin.get(policies, 'tenantry-escalation-classes'))
      await soonDenied(() => create({ className: 'big', weight: 6 }), 'weight')
    })

    test('the installed policy is in force again after the last class is deleted', async () => {
      for (const name of Object.keys(CLASSES)) await admin.delete(classes, name)
      for (const name of ['large', 'small']) await user.delete(clusters, name, at)
      await eventually('the copy is deleted', async () =>
        (await admin.list(policies)).items.every(({ metadata }) => metadata.name !== 'tenantry-escalation-classes'),
      )
      await denied(create({ weight: 2 }), 'weight')
    })

    test('uninstall removes a class that was in use', async () => {
      await admin.create(classes, { metadata: { name: 'last' } })
      await admin.create(clusters, { metadata: { name: 'last' }, spec: { className: 'last' } }, at)
      await eventually('the class is in use', async () => (await admin.get(classes, 'last')).metadata.finalizers)
      await run('uninstall --delete-virtual-clusters')
      await eventually(
        'the CRDs are gone',
        async () => (await admin.list(resources.customresourcedefinitions)).items.length === 0,
      )
      // This kube-apiserver runs without a garbage collector.
      if (server === 'embedded')
        await eventually('the policies are gone', async () => (await admin.list(policies)).items.length === 0)
    })
  })
