/** The escalation policy admits and denies the same specs on the embedded host and on every real kube-apiserver. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster, type StatusError } from '../../src/index.ts'
import { applyAll } from '../../src/install/apply.ts'
import { isEscalationPolicy } from '../../src/install/kinds.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { resolveOptions } from '../../src/install/values.ts'
import { SPEC_FIELDS } from '../../src/manager/api/effective-spec.ts'
import { kinds } from '../../src/manager/cluster-api/contract.ts'
import { inspectPolicy } from '../../src/manager/escalation/host.ts'
import { asAccount } from '../support/account.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, otherControlPlanes, skipControl, SKIP_VARIANT } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const dry = { ...at, dryRun: true }
const RBAC = 'rbac.authorization.k8s.io'
const CLASSES = { ...kinds.clusters, resource: 'clusterclasses', kind: 'ClusterClass' }
const TRUSTED = { isolation: { profile: 'trusted' } }
const TOLERATION = { key: 'gpu', operator: 'Exists' }
const HTTPS = { ports: [{ port: 443 }] }

/** A spec, and the field that a denial names. Without a field, the spec is admitted. */
type Case = readonly [spec: object, denied?: string]
const isolation = (value: object, denied?: string): Case =>
  denied === undefined ? [{ isolation: value }] : [{ isolation: value }, `isolation.${denied}`]

const STRICT = {
  profile: 'sandboxed',
  podSecurity: 'restricted',
  quota: { pods: 50, 'requests.cpu': 2.5, 'limits.memory': '1Gi' },
  limits: [{ type: 'Container', max: { memory: '1Gi' }, min: { cpu: '10m' }, maxLimitRequestRatio: { cpu: 4 } }],
  networkPolicy: { egress: [HTTPS], publicEgress: { cidr: '198.51.100.0/24', except: ['198.51.100.0/28'] } },
}
const quota = (change: object) => ({ quota: { ...STRICT.quota, ...change } })
const limits = (change: object) => ({ limits: [{ ...STRICT.limits[0], ...change }] })
const network = (change: object) => ({ networkPolicy: { ...STRICT.networkPolicy, ...change } })
const egress = (change: object) => network({ publicEgress: { ...STRICT.networkPolicy.publicEgress, ...change } })

/** By the manager's flags. */
const CREATIONS: readonly (readonly [args: readonly string[], cases: readonly Case[]])[] = [
  [
    [],
    [
      [{}],
      [{ engine: 'dedicated', placement: 'single', nodes: 'mixed', paused: true, weight: 1, storeLimit: '256Mi' }],
      [{ expose: { names: ['a.example'] } }],
      isolation({ profile: 'shared', podSecurity: 'baseline', runtimeClasses: [], tolerations: [] }),
      isolation({ podSecurity: 'restricted', quota: { pods: 5 }, nodeSelector: { disk: 'ssd' }, networkPolicy: {} }),
      isolation({ profile: 'dedicated' }),
      isolation({ profile: 'trusted', podSecurity: 'baseline' }),
      isolation({ profile: 'trusted' }, 'profile'),
      isolation({ profile: 'dedicated', podSecurity: 'privileged' }, 'podSecurity'),
      isolation({ tolerations: [TOLERATION] }, 'tolerations'),
      isolation({ profile: 'sandboxed', runtimeClass: 'nvidia' }, 'runtimeClass'),
      isolation({ runtimeClasses: ['*'] }, 'runtimeClasses'),
      [{ serviceAccountIssuer: 'https://oidc.example/other-team' }, 'serviceAccountIssuer'],
      [{ controlPlaneResources: {} }],
      [{ controlPlaneResources: { limits: { memory: '8Gi' } } }, 'controlPlaneResources'],
      [{ rules: {} }],
      [{ rules: { volumes: ['nfs'] } }, 'rules'],
      [{ worker: 'shared' }],
      [{ worker: 'dedicated' }, 'worker'],
      [{ weight: 2 }, 'weight'],
      [{ storeLimit: '1Ti' }, 'storeLimit'],
      [{ nodeView: 'all' }, 'nodeView'],
      [{ expose: { loadBalancer: {} } }, 'expose.loadBalancer'],
      [{ expose: { nodePort: {} } }, 'expose.nodePort'],
      [{ expose: { proxy: { host: 'a.example' } } }, 'expose.proxy'],
      [{ expose: { ingress: { host: 'a.example' } } }, 'expose.ingress'],
      [{ expose: { gateway: { host: 'a.example', name: 'edge' } } }, 'expose.gateway'],
    ],
  ],
  [
    ['--isolation', JSON.stringify(STRICT), '--sandbox-class=gvisor'],
    [
      [{}],
      isolation({ ...STRICT, ...quota({ 'requests.cpu': '2500m' }), runtimeClass: 'gvisor' }),
      isolation({ profile: 'dedicated', runtimeClass: 'gvisor', runtimeClasses: ['gvisor'] }),
      isolation({ podSecurity: 'baseline' }, 'podSecurity'),
      isolation({ profile: 'shared' }, 'runtimeClass'),
      isolation({ runtimeClass: '' }, 'runtimeClass'),
      isolation({ runtimeClass: 'runc' }, 'runtimeClass'),
      isolation({ runtimeClasses: ['gvisor', 'runc'] }, 'runtimeClasses'),
      isolation({ profile: 'shared', runtimeClass: 'gvisor' }, 'runtimeClasses'),
      isolation(quota({ pods: 10, 'requests.cpu': '1', 'limits.memory': '1G', services: 3 })),
      isolation({ quota: {} }, 'quota'),
      isolation({ quota: { pods: 10 } }, 'quota'),
      isolation(quota({ 'requests.cpu': '2501m' }), 'quota'),
      isolation(quota({ 'requests.cpu': 1, pods: '1k' }), 'quota'),
      isolation(quota({ 'requests.cpu': 1, pods: 'many' }), 'quota'),
      isolation(limits({ max: { memory: '512Mi' }, min: { cpu: '20m' }, default: { memory: '1Mi' } })),
      isolation({ limits: [] }, 'limits'),
      isolation(limits({ type: 'Pod' }), 'limits'),
      isolation(limits({ max: { memory: '2Gi' } }), 'limits'),
      isolation(limits({ min: { cpu: '1m' } }), 'limits'),
      isolation(limits({ maxLimitRequestRatio: {} }), 'limits'),
      isolation({ networkPolicy: { publicEgress: { enabled: false } } }),
      isolation(egress({ except: ['198.51.100.0/28', '198.51.100.64/28'] })),
      isolation(network({ enabled: false }), 'networkPolicy'),
      isolation({ networkPolicy: {} }, 'networkPolicy'),
      isolation(network({ ingress: [{}] }), 'networkPolicy'),
      isolation(network({ egress: [HTTPS, {}] }), 'networkPolicy'),
      isolation(egress({ cidr: '198.51.0.0/16' }), 'networkPolicy'),
      isolation(egress({ except: [] }), 'networkPolicy'),
    ],
  ],
  [
    ['--isolation=dedicated', '--sandbox-class=gvisor'],
    [
      isolation({ runtimeClass: 'gvisor' }),
      isolation({ profile: 'sandboxed' }, 'nodeSelector'),
      isolation({ nodeSelector: { 'tenantry.dev/virtual-cluster': 'other.team' } }, 'nodeSelector'),
      isolation({ networkPolicy: { enabled: false } }, 'networkPolicy'),
      isolation({ networkPolicy: { publicEgress: { except: [] } } }, 'networkPolicy'),
    ],
  ],
  [['--sandbox-class=gvisor'], [isolation({ profile: 'sandboxed' })]],
  [['--isolation=trusted'], [[TRUSTED], isolation({ podSecurity: 'privileged' })]],
  [['--isolation=/data/defaults.yaml'], [[{}], [{ isolation: { profile: 'shared' } }, 'isolation']]],
]

/** Returns the smallest value of a schema for each of its references to a key of a Secret or ConfigMap. */
function listKeyReferences(schema, name: string): object[] {
  if (schema.items !== undefined) return listKeyReferences(schema.items, name).map((item) => [item])
  const required = Object.fromEntries((schema.required ?? []).map((field) => [field, 'a']))
  return Object.entries(schema.properties ?? {}).flatMap(([field, inner]) =>
    (field.endsWith('KeyRef') ? [{ name, key: 'a' }] : listKeyReferences(inner, name)).map((value) => ({
      ...required,
      [field]: value,
    })),
  )
}

const programs = findControlPlane()
const real = (dir: string) => () => startControlPlane({ programs: dir, controllers: false })
const HOSTS = [
  ['embedded', () => createCluster({ nodes: 0 }), false],
  ['kube-apiserver', real(programs!), skipControl(programs, 'Kubernetes')],
  // The gate keeps the oldest version, which has the fewest CEL features.
  ...otherControlPlanes().map(
    ([version, dir], i) => [`kube-apiserver ${version}`, real(dir), i > 0 && skipControl(dir, version)] as const,
  ),
] as const

for (const [server, start, skip] of HOSTS)
  suite(`the escalation policy on ${server}`, { skip }, () => {
    const parts = new AsyncDisposableStack()
    let admin: HttpsClient
    let user: HttpsClient
    let kubeconfig: string
    let generation = 0
    let installed: string | undefined

    const connect = (text: string) => parts.adopt(new HttpsClient(parseKubeconfig(text)), (client) => client.close())
    const create = (client: HttpsClient, spec: object, name = 'a', where = dry) =>
      client.create(resources.virtualclusters, { metadata: { name }, spec }, where)
    const edit = (name: string, body: object) =>
      user.patch(resources.virtualclusters, name, { type: 'merge', body }, dry)
    const denied = (request: Promise<unknown>, field: string) =>
      assert.rejects(
        request,
        (error: StatusError) => {
          assert.equal(error.reason, 'Forbidden', error.message)
          assert.match(error.message, new RegExp(`denied request: (.*, )?${field}[,: ].*the verb "escalate"`))
          return true
        },
        `${field} is denied`,
      )

    async function addUser(name: string, more: readonly object[] = []): Promise<HttpsClient> {
      const metadata = { name }
      const verbs = ['get', 'create', 'patch', 'delete']
      const rules = [{ apiGroups: ['tenantry.dev', CLASSES.group], resources: ['*'], verbs }, ...more]
      await admin.create(resources.serviceaccounts, { metadata }, at)
      await admin.create(resources.roles, { metadata, rules }, at)
      const subjects = [{ kind: 'ServiceAccount', name, ...at }]
      await admin.create(
        resources.rolebindings,
        { metadata, roleRef: { apiGroup: RBAC, kind: 'Role', name }, subjects },
        at,
      )
      const client = connect(await asAccount(admin, kubeconfig, at.namespace, name))
      await eventually('the role is in force', () => create(client, {}))
      return client
    }

    /** Each installation has a larger store limit, by which the test sees that the server has loaded its policy. */
    async function install(extraArgs: readonly string[]): Promise<void> {
      if (installed === extraArgs.join()) return
      installed = extraArgs.join()
      const storeLimit = `${256 + generation++}Mi`
      const objects = renderObjects(resolveOptions({ extraArgs, storeLimit }), {
        ...at,
        version: '1.0.0',
        serves: () => true,
      })
      const wanted = objects.filter((one) => isEscalationPolicy(one) || one.kind === 'CustomResourceDefinition')
      await applyAll(admin, wanted, [], {})
      user ??= await addUser('user')
      await eventually('the policy is in force', async () => {
        await create(user, { storeLimit })
        await denied(create(user, { storeLimit: '1Ti' }), 'storeLimit')
        return true
      })
    }

    before(async () => {
      kubeconfig = parts.use(await start()).kubeconfig
      admin = connect(kubeconfig)
      const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
      await admin.create(resources.customresourcedefinitions, {
        metadata: { name: `${CLASSES.resource}.${CLASSES.group}` },
        spec: {
          group: CLASSES.group,
          scope: 'Namespaced',
          names: { kind: CLASSES.kind, plural: CLASSES.resource },
          versions: [{ name: CLASSES.version, served: true, storage: true, schema }],
        },
      })
      await install([])
    })
    after(() => parts.disposeAsync())

    test('inspectPolicy recognizes the policy as the server stores it', async () => {
      const defaults = { isolation: {}, sandboxClass: '', storeLimit: '256Mi' }
      assert.equal(await inspectPolicy(admin, defaults), 'current')
      assert.equal(await inspectPolicy(admin, { ...defaults, isolation: { profile: 'sandboxed' } }), 'different')
      assert.equal(await inspectPolicy(user, defaults), 'unreadable')
    })

    for (const [i, [args, cases]] of CREATIONS.entries())
      test(
        `a user creates only what is within the defaults of "${args.join(' ').slice(0, 50)}"`,
        { skip: i > 1 && SKIP_VARIANT },
        async () => {
          await install(args)
          for (const [spec, field] of cases) {
            // The CRD takes decimals as strings only.
            const body = JSON.parse(JSON.stringify(spec).replace(':2.5', ':"2.5"'))
            await create(admin, body)
            if (field === undefined) await create(user, body)
            else await denied(create(user, body), field)
          }
        },
      )

    test('the verb escalate allows any spec, also when it is granted for one name', async () => {
      await install([])
      const rule = { apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['escalate'] }
      await create(await addUser('trusted', [rule]), { ...TRUSTED, weight: 100 })
      const named = await addUser('named', [{ ...rule, resourceNames: ['a'] }])
      await create(named, TRUSTED, 'a')
      await denied(create(named, TRUSTED, 'b'), 'isolation.profile')
    })

    test('a user who may create Services may expose a virtual cluster by one', async () => {
      const client = await addUser('services', [{ apiGroups: [''], resources: ['services'], verbs: ['create'] }])
      await create(client, { expose: { loadBalancer: {} } })
      await denied(create(client, { expose: { ingress: { host: 'a.example' } } }), 'expose.ingress')
    })

    test('init refers only to Secrets and ConfigMaps that the user may get', async () => {
      const rule = { apiGroups: [''], resources: ['secrets', 'configmaps'], resourceNames: ['own'], verbs: ['get'] }
      const client = await addUser('content-reader', [rule])
      const listUses = (name: string) => [
        {
          manifests: [
            { inline: '' },
            { secretKeyRef: { name: 'own', key: 'a' } },
            { secretKeyRef: { name, key: 'b' } },
          ],
        },
        { manifests: [{ configMapKeyRef: { name, key: 'a' } }] },
        { charts: [{ name: 'a', valuesFrom: { secretKeyRef: { name, key: 'a' } } }] },
        { charts: [{ name: 'a' }, { name: 'b', credentialsSecret: name }] },
      ]
      for (const init of listUses('own')) await create(client, { init })
      for (const init of listUses('other')) await denied(create(client, { init }), 'init')
      const chart = { name: 'a', repo: 'https://a.example', credentialsSecret: 'other' }
      await create(admin, { init: { charts: [chart] } }, 'charts', { ...at, dryRun: false })
      await edit('charts', { spec: { init: { charts: [chart, { name: 'b' }] } } })
      await denied(edit('charts', { spec: { init: { charts: [{ ...chart, repo: 'https://b.example' }] } } }), 'init')
    })

    test('every key reference in the schema needs permission to get its object, unless it is unchanged', async () => {
      const rule = { apiGroups: [''], resources: ['secrets', 'configmaps'], resourceNames: ['own'], verbs: ['get'] }
      const client = await addUser('key-reader', [rule])
      const [own, other] = ['own', 'other'].map((name) => listKeyReferences({ properties: SPEC_FIELDS }, name))
      assert.ok(other.some((spec) => 'authenticationFrom' in spec))
      for (const spec of own) await create(client, spec)
      for (const spec of other) await denied(create(client, spec), Object.keys(spec)[0])
      const from = (key: string) => ({ authenticationFrom: { secretKeyRef: { name: 'other', key } } })
      await create(admin, from('a'), 'oidc', { ...at, dryRun: false })
      await edit('oidc', { spec: { paused: true } })
      await denied(edit('oidc', { spec: from('b') }), 'authenticationFrom')
    })

    test('kubeconfigSecrets has labels or a server only where the user may create Secrets', async () => {
      const client = await addUser('writer', [{ apiGroups: [''], resources: ['secrets'], verbs: ['create'] }])
      const entry = { name: 'a', namespace: 'argocd', format: 'argocd' }
      await create(user, { kubeconfigSecrets: [entry] })
      await denied(create(user, { rules: { kubeconfigNamespaces: ['argocd'] } }), 'rules')
      for (const more of [
        { labels: { a: 'b' } },
        { annotations: { a: 'b' } },
        { server: 'https://a' },
        { context: 'b' },
      ]) {
        const [own, other] = [
          { name: 'b', ...more },
          { ...entry, ...more },
        ]
        await create(client, { kubeconfigSecrets: [entry, own] })
        await denied(create(user, { kubeconfigSecrets: [own] }), 'kubeconfigSecrets')
        await denied(create(client, { kubeconfigSecrets: [other] }), 'kubeconfigSecrets')
        await denied(create(client, { kubeconfigSecrets: [own, other] }), 'kubeconfigSecrets')
      }
    })

    test("kubeconfigSecrets cannot take the name of another cluster's Secret in a shared namespace", async () => {
      const to = (name: string, namespace: string) => ({ kubeconfigSecrets: [{ name, namespace, format: 'flux' }] })
      await denied(create(user, to('victim.other', 'flux-system')), 'kubeconfigSecrets')
      await denied(
        create(user, { kubeconfigSecrets: [{ name: '{name}.other', namespace: 'flux-system' }] }),
        'kubeconfigSecrets',
      )
      await create(user, to('{name}.{namespace}', 'flux-system'))
      await create(user, to('any', '{namespace}'))

      const argo = (name: string) => ({ kubeconfigSecrets: [{ name, namespace: 'flux-system', format: 'argocd' }] })
      for (const name of ['{name}', '{name}.{namespace}', 'cluster-{name}.{namespace}']) await create(user, argo(name))
      for (const name of ['victim.other', '{name}.{namespace}.other', 'victim-kubeconfig'])
        await denied(create(user, argo(name)), 'kubeconfigSecrets')
      await denied(create(user, argo('{name}'), 'victim.other'), 'kubeconfigSecrets')

      // The clusters of this template can have any name.
      const template = (virtualCluster: object) =>
        user.create(
          kinds.controlPlaneTemplates,
          { metadata: { name: at.namespace }, spec: { template: { spec: { virtualCluster } } } },
          dry,
        )
      for (const spec of [to('{name}.{namespace}', 'flux-system'), argo('{name}.{namespace}')]) await template(spec)
      for (const spec of [to('victim.other', '{name}'), to('{name}.{name}', 'flux-system'), argo('{name}')])
        await denied(template(spec), 'kubeconfigSecrets')
    })

    test('a user may send backups only to an https bucket, with Secrets that the user may get', async () => {
      const bucket = { type: 's3', bucket: 'bucket', endpoint: 'https://s3.example', credentialsSecret: { name: 's3' } }
      const to = (storage: object) => ({ backup: { schedule: '@daily', storage } })
      const mayGet = (name: string, ...resourceNames: string[]) =>
        addUser(name, [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'], resourceNames }])
      const owner = await mayGet('owner', 's3', 'a-kubeconfig')
      await create(owner, to(bucket))
      await denied(create(owner, to(bucket), 'b'), 'backup')
      await denied(create(owner, to({ type: 'volume' })), 'backup')
      await denied(create(owner, to({ ...bucket, endpoint: 'http://s3.example' })), 'backup.storage.endpoint')
      await denied(create(await mayGet('no-keys', 'a-kubeconfig'), to(bucket)), 'backup.storage.credentialsSecret')

      const encryption = { recipients: ['age1a'] }
      await create(admin, { backup: { ...to(bucket).backup, encryption } }, 'saved', { ...at, dryRun: false })
      await edit('saved', { spec: { backup: { schedule: '@hourly', retention: { count: 30 } } } })
      await denied(edit('saved', { spec: { backup: { encryption: null } } }), 'backup')
      await denied(
        edit('saved', { spec: to({ endpoint: 'https://other.example' }) }),
        'backup.storage.credentialsSecret',
      )
      await create(admin, to({ type: 'volume' }), 'on-volume', { ...at, dryRun: false })
      await edit('on-volume', { spec: { weight: 1, backup: { schedule: '@weekly' } } })
      await denied(edit('on-volume', { spec: { backup: { retention: { count: 1000 } } } }), 'backup')
    })

    test('an object beyond the defaults can be edited, tightened and deleted, but not weakened', async () => {
      await install(['--isolation={quota: {pods: 50, services: 10}}'])
      const spec = {
        weight: 5,
        storeLimit: '1Gi',
        nodeView: 'all',
        expose: { ingress: { host: 'a.example' } },
        isolation: {
          profile: 'trusted',
          nodeSelector: { pool: 'a' },
          tolerations: [TOLERATION],
          quota: { pods: 100, services: 5 },
        },
      }
      await create(admin, spec, 'old', { ...at, dryRun: false })
      await edit('old', { metadata: { labels: { team: 'a' } } })
      await edit('old', { spec: { paused: true } })
      await edit('old', { spec: { weight: 4, storeLimit: '512Mi', isolation: { quota: { pods: 80, services: 10 } } } })
      await edit('old', { spec: { isolation: { podSecurity: 'baseline' } } })
      await edit('old', { spec: { isolation: null, expose: null } })
      await denied(edit('old', { spec: { weight: 6 } }), 'weight')
      await denied(edit('old', { spec: { storeLimit: '2Gi' } }), 'storeLimit')
      await denied(edit('old', { spec: { isolation: { quota: { pods: 101 } } } }), 'isolation.quota')
      await denied(
        edit('old', { spec: { isolation: { tolerations: [{ operator: 'Exists' }] } } }),
        'isolation.tolerations',
      )
      await denied(edit('old', { spec: { expose: { ingress: { host: 'b.example' } } } }), 'expose.ingress')
      // The defaults have no node selector, but they have no privileged pods either.
      await denied(edit('old', { spec: { isolation: { nodeSelector: null } } }), 'isolation.nodeSelector')
      await user.delete(resources.virtualclusters, 'old', at)

      await create(user, {}, 'plain', { ...at, dryRun: false })
      await denied(edit('plain', { spec: TRUSTED }), 'isolation.profile')
    })

    test('control planes and their templates are checked as VirtualClusters are', async () => {
      const metadata = { name: 'a' }
      const controlPlane = (client: HttpsClient, spec: object) =>
        client.create(kinds.controlPlanes, { metadata, spec: { version: 'v1.37.1', ...spec } }, dry)
      const template = (client: HttpsClient, spec: object) =>
        client.create(kinds.controlPlaneTemplates, { metadata, spec: { template: { spec } } }, dry)
      const reader = await addUser('reader', [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }])
      for (const write of [controlPlane, template]) {
        await write(user, {})
        await write(user, { virtualCluster: { isolation: { podSecurity: 'restricted' } } })
        await write(admin, { virtualCluster: TRUSTED })
        await denied(write(user, { virtualCluster: TRUSTED }), 'isolation.profile')
        await denied(write(user, { virtualCluster: { weight: 2 } }), 'weight')
        await denied(write(user, { host: { kubeconfigSecret: 'other' } }), 'host.kubeconfigSecret')
        await write(reader, { host: { kubeconfigSecret: 'other' } })
      }
    })

    test('a ClusterClass may not patch the template of a control plane', async () => {
      const { kind } = kinds.controlPlaneTemplates
      const write = (spec: object) => user.create(CLASSES, { metadata: { name: 'a' }, spec }, dry)
      const controlPlane = { templateRef: { kind } }
      const external = [{ name: 'a', external: { generatePatchesExtension: 'a' } }]
      await write({ controlPlane })
      await write({ controlPlane: { templateRef: { kind: 'OtherTemplate' } }, patches: external })
      await write({ controlPlane, patches: [{ name: 'a', definitions: [{ selector: { kind: 'OtherTemplate' } }] }] })
      await denied(
        write({ controlPlane, patches: [{ name: 'a', definitions: [{ selector: { kind } }] }] }),
        'spec.patches',
      )
      await denied(write({ controlPlane, patches: external }), 'spec.patches')
    })
  })
