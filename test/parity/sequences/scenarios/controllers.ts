/** The identities with which controllers write, as a webhook and the audit log see them. */
import { startWebhooks } from '../../../server/webhooks/server.ts'
import { eventually } from '../../../support/eventually.ts'
import type { Json, JsonObject } from '../../case.ts'
import type { Scenario, Session } from '../session.ts'
import { configureWebhook, removeWebhook } from './webhooks.ts'

interface Workload {
  readonly kind: string
  readonly apiVersion: string
  readonly buildSpec: (labels: JsonObject, replicas: number) => JsonObject
  /** The writes of controllers that follow its creation, as `OPERATION resource`. */
  readonly writes: readonly string[]
  /** The dependents that the garbage collector deletes after it. */
  readonly dependents: readonly string[]
}

const buildTemplate = (labels: JsonObject, spec: JsonObject = {}): JsonObject => ({
  metadata: { labels },
  spec: { containers: [{ name: 'main', image: 'app' }], ...spec },
})
const buildReplicated = (labels: JsonObject, replicas: number): JsonObject => ({
  replicas,
  selector: { matchLabels: labels },
  template: buildTemplate(labels),
})
const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }

const WORKLOADS: readonly Workload[] = [
  {
    kind: 'Deployment',
    apiVersion: 'apps/v1',
    buildSpec: buildReplicated,
    writes: ['CREATE replicasets', 'CREATE pods', 'UPDATE replicasets/status', 'UPDATE deployments/status'],
    dependents: ['replicasets', 'pods'],
  },
  {
    kind: 'StatefulSet',
    apiVersion: 'apps/v1',
    buildSpec: (labels, replicas) => ({
      ...buildReplicated(labels, replicas),
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }],
    }),
    writes: [
      'CREATE controllerrevisions',
      'CREATE persistentvolumeclaims',
      'CREATE pods',
      'UPDATE statefulsets/status',
    ],
    dependents: ['controllerrevisions', 'pods'],
  },
  {
    kind: 'DaemonSet',
    apiVersion: 'apps/v1',
    buildSpec: (labels) => ({ selector: { matchLabels: labels }, template: buildTemplate(labels) }),
    writes: ['CREATE controllerrevisions', 'UPDATE daemonsets/status'],
    dependents: ['controllerrevisions'],
  },
  {
    kind: 'ReplicationController',
    apiVersion: 'v1',
    buildSpec: (labels, replicas) => ({ replicas, template: buildTemplate(labels) }),
    writes: ['CREATE pods', 'UPDATE replicationcontrollers/status'],
    dependents: ['pods'],
  },
  {
    kind: 'Job',
    apiVersion: 'batch/v1',
    buildSpec: (labels, parallelism) => ({ parallelism, template: buildTemplate(labels, { restartPolicy: 'Never' }) }),
    writes: ['CREATE pods', 'UPDATE jobs/status'],
    dependents: ['pods'],
  },
  {
    kind: 'Service',
    apiVersion: 'v1',
    buildSpec: (selector) => ({ selector, clusterIP: 'None', ports: [{ port: 80 }] }),
    writes: ['CREATE endpoints', 'CREATE endpointslices'],
    dependents: [],
  },
  {
    kind: 'PodDisruptionBudget',
    apiVersion: 'policy/v1',
    buildSpec: (matchLabels, minAvailable) => ({ minAvailable, selector: { matchLabels } }),
    writes: ['UPDATE poddisruptionbudgets/status'],
    dependents: [],
  },
  {
    kind: 'ResourceQuota',
    apiVersion: 'v1',
    buildSpec: (_labels, count) => ({ hard: { secrets: String(count) } }),
    writes: ['UPDATE resourcequotas/status'],
    dependents: [],
  },
]

const OPERATIONS: Readonly<Record<string, string>> = {
  create: 'CREATE',
  update: 'UPDATE',
  patch: 'UPDATE',
  delete: 'DELETE',
  deletecollection: 'DELETE',
}

export const controllers: Scenario = async (session, random) => {
  await using server = await startWebhooks()
  const namespace = `/api/v1/namespaces/${session.name}`
  const account = `${namespace}/serviceaccounts/default`
  const rootCa = `${namespace}/configmaps/kube-root-ca.crt`
  for (const path of [account, rootCa]) await session.waitFor(path, path)
  const rules = [{ apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'], operations: ['*'], scope: 'Namespaced' }]
  await configureWebhook(session, server, 'validating', 'allow', { rules })

  /** Records the author of the first write of each kind after `act`. The number of writes depends on timing. */
  const observe = async (label: string, writes: readonly string[], act: () => Promise<unknown>): Promise<void> => {
    const start = session.server.readAudit().length
    server.taken()
    await act()
    const reviews: JsonObject[] = []
    for (const write of writes) {
      const review = await eventually(`a review of ${write}`, () => {
        reviews.push(...server.taken().map(({ review: { request } }) => request as JsonObject))
        return reviews.find((request) => describeReview(request) === write)
      })
      session.record('reviews', `${write} after ${label}`, { userInfo: review['userInfo'] })
      session.record('audit', `${write} after ${label}`, await findAuditedUser(session, start, write))
    }
  }
  const remove = (path: string, body: Json = {}) => session.prepare({ method: 'DELETE', path, body })

  await observe('deleting the ServiceAccount', ['CREATE serviceaccounts'], () => remove(account))
  await observe('deleting the root CA', ['CREATE configmaps'], () => remove(rootCa))
  for (const { kind, apiVersion, buildSpec, writes, dependents } of random.shuffle(WORKLOADS)) {
    const name = kind.toLowerCase()
    const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${session.name}/${name}s`
    const body = { metadata: { name }, spec: buildSpec({ app: name }, 1 + random.below(3)) }
    await observe(`creating a ${kind}`, writes, () => session.send(`create a ${kind}`, { method: 'POST', path, body }))
    const propagationPolicy = random.pick(['Background', 'Foreground'])
    const deletions = dependents.map((resource) => `DELETE ${resource}`)
    await observe(`deleting a ${kind} (${propagationPolicy})`, deletions, async () => {
      await remove(`${path}/${name}`, { propagationPolicy })
      await session.waitFor(`the deletion of the ${kind}`, `${path}/${name}`, ({ code }) => code === 404)
    })
    const pods = `${namespace}/pods`
    await session.waitFor('the deletion of the pods', pods, ({ text }) => text.includes('"items":[]'))
  }
  await observe('deleting the namespace', ['DELETE configmaps'], () => remove(namespace))
  await removeWebhook(session, 'validating')
}

function describeReview({ operation, resource, subResource }: JsonObject): string {
  return describeWrite(operation as string, (resource as { resource: string }).resource, subResource as string)
}

function describeWrite(operation: string | undefined, resource: string, subresource: string | undefined): string {
  return `${operation} ${resource}${subresource === undefined ? '' : `/${subresource}`}`
}

async function findAuditedUser(session: Session, start: number, write: string): Promise<Json> {
  const { user, annotations } = await eventually(`an audit event of ${write}`, () =>
    session.server
      .readAudit()
      .slice(start)
      .find(
        ({ verb, objectRef: target }) =>
          target?.namespace === session.name &&
          describeWrite(OPERATIONS[verb], target.resource, target.subresource) === write,
      ),
  )
  return { user, decision: (annotations as JsonObject | undefined)?.['authorization.k8s.io/decision'] ?? null }
}
