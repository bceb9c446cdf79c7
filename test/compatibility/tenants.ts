/** The contents of the recorded data directories, and the properties that must survive reopening them. */
import type { Client, Resource } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import type { ExpiryStatus } from '../../src/manager/api/ttl.ts'

/** Virtual clusters in both engines and both placements, in the namespace `tenantry`. */
export const TENANTS = [
  { name: 'red', flags: '' },
  { name: 'blue', flags: '--placement single --node-view all --weight 5' },
  { name: 'green', flags: '--engine dedicated' },
  { name: 'grey', flags: '--engine dedicated --placement single' },
] as const

/** A fork of `red` that has never started, in versions that have classes. */
export const PAUSED_FORK = 'pink'

/** A fork of `red` that is asleep, in versions that have a time to live. */
export const SLEEPING_FORK = 'brown'

/** In versions that split initial content: a cluster whose content needs two Secrets, with an Ingress that is not synced. */
export const BUNDLED = 'white'

const LARGE_TEXT = 'é'.repeat(200_000)
export const BUNDLE = {
  apiVersion: 'v1',
  kind: 'List',
  items: ['a', 'b', 'c'].map((name) => object('v1', 'ConfigMap', name, { data: { text: LARGE_TEXT } })),
}

export const UNSYNCED_INGRESS = object('networking.k8s.io/v1', 'Ingress', 'shop', {
  spec: { ingressClassName: 'unknown', defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
})

/** The default class of all tenants, if the recorded version has classes. Its features keep state on the host. */
export const DEFAULT_CLASS: KubeObject = {
  metadata: { name: 'team', annotations: { 'tenantry.dev/is-default-class': 'true' } },
  spec: {
    defaults: {
      serviceAccountIssuer: 'https://oidc.example/{namespace}/{name}',
      dns: { clusterDomain: 'former.internal', hosts: [{ ip: '192.0.2.7', hostnames: ['registry.example'] }] },
    },
    rules: {
      deviceClasses: ['gpu'],
      namespaceLabels: { team: 'shop' },
      workloadIdentity: { annotations: {} },
      hostServices: [{ from: 'default/kubernetes', to: 'default/host' }],
      publishedServices: [{ from: 'shop/web', to: 'default/{name}-web' }],
    },
  },
}

/** A change of that class, after which the status remembers the former domain and the withdrawn rule. */
export const CLASS_CHANGE = {
  spec: { defaults: { dns: { clusterDomain: 'team.internal' } }, rules: { deviceClasses: null } },
}

export const widgets: Resource = {
  group: 'example.com',
  version: 'v1',
  resource: 'widgets',
  kind: 'Widget',
  namespaced: true,
}

const statefulsets: Resource = { ...resources.deployments, resource: 'statefulsets', kind: 'StatefulSet' }

/** Pods of the application. */
export const PODS = 4
/** The Secret with a token that never expires. */
export const TOKEN = 'robot-token'

const container = {
  name: 'main',
  image: 'nginx:1.27',
  envFrom: [{ configMapRef: { name: 'settings.of.the.shop' } }],
  env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'password', key: 'password' } } }],
  volumeMounts: [
    { name: 'password', mountPath: '/password' },
    { name: 'vault', mountPath: '/vault' },
  ],
}

const podSpec = {
  serviceAccountName: 'robot',
  terminationGracePeriodSeconds: 1,
  containers: [container],
  volumes: [
    { name: 'password', secret: { secretName: 'password' } },
    { name: 'vault', projected: { sources: [{ serviceAccountToken: { path: 'token', audience: 'vault' } }] } },
  ],
}

const workload = (name: string) => ({
  selector: { matchLabels: { app: name } },
  template: { metadata: { labels: { app: name } }, spec: podSpec },
})

/** In the order of their creation. */
export const application: readonly (readonly [Resource, KubeObject])[] = [
  [
    resources.customresourcedefinitions,
    {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { kind: 'Widget', plural: 'widgets', singular: 'widget', listKind: 'WidgetList' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: {
              openAPIV3Schema: {
                type: 'object',
                properties: { spec: { type: 'object', properties: { size: { type: 'integer' } } } },
              },
            },
          },
        ],
      },
    },
  ],
  [resources.namespaces, object('v1', 'Namespace', 'shop', { metadata: { labels: { team: 'shop' } } })],
  [resources.serviceaccounts, object('v1', 'ServiceAccount', 'robot')],
  [resources.configmaps, object('v1', 'ConfigMap', 'settings.of.the.shop', { data: { mode: 'fast' } })],
  [resources.secrets, object('v1', 'Secret', 'password', { data: { password: 'aHVudGVyMg==' } })],
  [
    resources.secrets,
    object('v1', 'Secret', TOKEN, {
      type: 'kubernetes.io/service-account-token',
      metadata: { annotations: { 'kubernetes.io/service-account.name': 'robot' } },
    }),
  ],
  [resources.services, object('v1', 'Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })],
  [resources.deployments, object('apps/v1', 'Deployment', 'web', { spec: { replicas: 2, ...workload('web') } })],
  [
    statefulsets,
    object('apps/v1', 'StatefulSet', 'a-database-with-a-name-too-long-for-the-host', {
      spec: { replicas: 1, serviceName: 'web', ...workload('database') },
    }),
  ],
  [resources.pods, object('v1', 'Pod', 'alone', { spec: podSpec })],
]

/** Created once its CRD is served. */
export const widget: KubeObject = object('example.com/v1', 'Widget', 'first', { spec: { size: 3 } })

function object(apiVersion: string, kind: string, name: string, more: Record<string, unknown> = {}): KubeObject {
  const { metadata, ...rest } = more as { metadata?: object }
  return { apiVersion, kind, metadata: { name, ...metadata }, ...rest }
}

/** The state whose change a user or a pod would notice, as strings. */
export interface Snapshot {
  /** The objects of each tenant: kind, namespace, name, uid. */
  readonly tenants: Readonly<Record<string, readonly string[]>>
  /** Host pods, with their node and the restart count of each container. */
  readonly pods: readonly string[]
  /** Services on the host, with address. */
  readonly services: readonly string[]
  /** What the manager remembers in the status of VirtualClusters, and the host namespaces and accounts. Absent in 2f898dd. */
  readonly records?: readonly string[]
}

const KEPT = ['namespaces', 'pods', 'services', 'configmaps', 'secrets', 'serviceaccounts', 'deployments'] as const

export async function takeSnapshot(host: Client, tenants: Readonly<Record<string, Client>>): Promise<Snapshot> {
  const managed = { labelSelector: 'tenantry.dev/managed-by=tenantry' }
  const [pods, services] = await Promise.all([
    host.list(resources.pods, managed),
    host.list(resources.services, managed),
  ])
  const seen: Record<string, readonly string[]> = {}
  for (const [name, client] of Object.entries(tenants)) {
    const kinds = [...KEPT.map((kind) => resources[kind]), resources.customresourcedefinitions, widgets]
    const lists = await Promise.all(kinds.map((kind) => client.list(kind)))
    seen[name] = lists.flatMap((list, i) => list.items.map((item) => `${kinds[i]!.kind} ${text(item)}`)).sort()
  }
  return {
    tenants: seen,
    pods: pods.items.map((pod) => `${text(pod)} ${pod['spec'].nodeName} ${restarts(pod)}`).sort(),
    services: services.items.map((service) => `${text(service)} ${service['spec'].clusterIP}`).sort(),
    records: await listRecords(host),
  }
}

async function listRecords(host: Client): Promise<string[]> {
  const managed = { labelSelector: 'tenantry.dev/managed-by=tenantry' }
  const [clusters, namespaces, accounts] = await Promise.all([
    host.list(resources.virtualclusters),
    host.list(resources.namespaces, managed),
    host.list(resources.serviceaccounts, managed),
  ])
  return [
    ...clusters.items.flatMap(({ metadata, status }) =>
      // One line for each key, so that later releases may add keys.
      ['class', 'dns', 'fork', 'init', 'withdrawnRules'].flatMap((field) =>
        Object.entries(status[field] ?? {}).map((entry) => `${metadata.name!} ${field} ${JSON.stringify(entry)}`),
      ),
    ),
    ...namespaces.items.map((namespace) => `${text(namespace)} team=${namespace.metadata.labels?.['team'] ?? ''}`),
    ...accounts.items.map(text),
  ].sort()
}

function text({ metadata: { namespace = '', name, uid } }: KubeObject): string {
  return `${namespace}/${name!} ${uid!}`
}

function restarts(pod: KubeObject): string {
  return (pod['status']?.containerStatuses ?? []).map((c: { restartCount: number }) => c.restartCount).join()
}

/** The content of a recorded directory's `then.json`. */
export interface Recording {
  readonly picture: Snapshot
  /** The admin kubeconfig of each tenant. */
  readonly kubeconfigs: Readonly<Record<string, string>>
  /** The token of each tenant's ServiceAccount `robot`. */
  readonly tokens: Readonly<Record<string, string>>
  /** Absent in versions without a time to live. */
  readonly lifecycle?: {
    /** `status.expiry` of `red`. */
    readonly expiry: ExpiryStatus
    /** The admin kubeconfig of `red` before its credentials were rotated. */
    readonly revokedKubeconfig: string
    readonly sleepingKubeconfig: string
  }
  /** Absent in versions that do not split initial content. */
  readonly bundle?: {
    /** The result of {@link listInitSecrets}. */
    readonly secrets: readonly string[]
    readonly kubeconfig: string
  }
}

export async function listInitSecrets(host: Client): Promise<string[]> {
  const { items } = await host.list(resources.secrets, { namespace: 'tenantry' })
  return items.filter(({ metadata }) => metadata.name!.startsWith(`${BUNDLED}-init-`)).map(text)
}

export async function closeAll(clients: Readonly<Record<string, Client>>): Promise<void> {
  for (const client of Object.values(clients)) await client.close()
}
