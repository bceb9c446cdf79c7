/** The TenantryControlPlane reconciler. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import { isReason } from '../../machinery/status.ts'
import { MINIMUM_VERSION_ANNOTATION, normalizeVersion } from '../api/kubernetes.ts'
import {
  CLUSTER_NAME_LABEL,
  KUBECONFIG_KEY,
  kubeconfigSecretName,
  MAX_NAME_LENGTH,
  type VirtualCluster,
} from '../api/virtual-cluster.ts'
import { excludeDefaultClass, listClassBoundDifferences } from './checked-spec.ts'
import { updateConditions, type ConditionUpdate } from './conditions.ts'
import {
  getOwnerClusterName,
  CONTROL_PLANE_ANNOTATION,
  FINALIZER,
  isPaused,
  kinds,
  MOVED_ANNOTATION,
  SECRET_KEY,
  SECRET_TYPE,
  type Cluster,
  type ControlPlane,
  type ControlPlaneStatus,
} from './contract.ts'
import type { RemoteHosts } from './hosts.ts'
import { writeKubeconfig } from './secret.ts'
import { describeAvailability, getEndpoint, describeRollout, buildStatus, isOlder } from './status.ts'

const FIELD_MANAGER = 'tenantry-cluster-api'

export interface ControlPlaneOptions {
  /** The management cluster. */
  readonly client: Client
  readonly hosts: RemoteHosts
  now(): number
}

/** An error that a retry cannot fix. It becomes the reason and the message of the condition Available. */
class ControlPlaneError extends Error {
  readonly reason: string

  constructor(reason: string, message: string) {
    super(message)
    this.reason = reason
  }
}

export class ControlPlaneReconciler {
  readonly #options: ControlPlaneOptions

  constructor(options: ControlPlaneOptions) {
    this.#options = options
  }

  /** Rejects if the reconciliation should be retried. */
  async reconcile(object: ControlPlane): Promise<void> {
    const { deletionTimestamp, finalizers, annotations, namespace } = object.metadata
    const name = getOwnerClusterName(object)
    if (deletionTimestamp !== undefined && !finalizers?.includes(FINALIZER)) return
    if (name === undefined || Object.hasOwn(annotations ?? {}, MOVED_ANNOTATION)) return
    // The Cluster is read from the API server, because a cache may not show a pause yet.
    const cluster = await found(this.#options.client.get<Cluster>(kinds.clusters, name, { namespace: namespace! }))
    if (isPaused(cluster, object)) return this.#updateStatus(object, {}, [['Paused', true, 'Paused']])
    try {
      if (deletionTimestamp !== undefined) await this.#delete(object, name)
      else if (cluster !== undefined) await this.#reconcileLive(object, name)
    } catch (error) {
      // Another writer has changed an object, and the retry reads the new version.
      if (isReason(error, 'Conflict')) throw error
      const message = error instanceof Error ? error.message : String(error)
      const reason = error instanceof ControlPlaneError ? error.reason : 'Failed'
      await this.#updateStatus(object, {}, [
        ['Available', false, reason, message],
        ['Paused', false, 'NotPaused'],
      ])
      if (!(error instanceof ControlPlaneError)) throw error
    }
  }

  async #reconcileLive(object: ControlPlane, cluster: string): Promise<void> {
    const { client } = this.#options
    const current = await this.#ensureMetadata(object)
    const host = await this.#getHost(current)
    const virtualCluster = await this.#applyVirtualCluster(current, cluster, host)
    const [available, endpoint] = [describeAvailability(virtualCluster), getEndpoint(virtualCluster)]
    // An adopted VirtualCluster still has its Secret under the old name at first.
    const known = virtualCluster.status?.kubeconfigSecret === kubeconfigSecretName(virtualCluster.metadata)
    if (known && endpoint !== undefined) {
      const secret = await host.get(resources.secrets, kubeconfigSecretName(virtualCluster.metadata), {
        namespace: virtualCluster.metadata.namespace!,
      })
      const text = Buffer.from((secret['data']?.[KUBECONFIG_KEY] as string | undefined) ?? '', 'base64').toString()
      await writeKubeconfig(client, current, cluster, text)
      if (!equalJson(current.spec.controlPlaneEndpoint, endpoint))
        await this.#patch(current, { spec: { controlPlaneEndpoint: endpoint } })
    }
    await this.#updateStatus(current, known ? buildStatus(current.status, virtualCluster) : {}, [
      known || !available[1] ? available : ['Available', false, 'Pending', 'the kubeconfig Secret is being created'],
      describeRollout(current.spec.version, virtualCluster),
      ['Deleting', false, 'NotDeleting'],
      ['Paused', false, 'NotPaused'],
    ])
  }

  /** Adds the finalizer and the id that survives a move. */
  async #ensureMetadata(object: ControlPlane): Promise<ControlPlane> {
    const { finalizers = [], annotations, uid } = object.metadata
    const id = annotations?.[CONTROL_PLANE_ANNOTATION]
    if (finalizers.includes(FINALIZER) && id !== undefined) return object
    const metadata = {
      // The precondition protects concurrent changes to the finalizers.
      resourceVersion: object.metadata.resourceVersion,
      finalizers: [...new Set([...finalizers, FINALIZER])],
      annotations: { [CONTROL_PLANE_ANNOTATION]: id ?? uid! },
    }
    return this.#patch(object, { metadata })
  }

  /** Returns a client for `spec.host`. @throws ControlPlaneError */
  async #getHost({ metadata, spec }: ControlPlane): Promise<Client> {
    const { client, hosts } = this.#options
    const name = spec.host?.kubeconfigSecret
    if (name === undefined) {
      await hosts.release(metadata.uid!)
      return client
    }
    const secret = await found(client.get(resources.secrets, name, { namespace: metadata.namespace! }))
    const data = secret?.['data']?.[SECRET_KEY] as string | undefined
    if (data === undefined || secret!['type'] !== SECRET_TYPE)
      throw new ControlPlaneError(
        'NoHost',
        `spec.host: there is no Secret ${metadata.namespace!}/${name} of type ${SECRET_TYPE} with the key ${SECRET_KEY}`,
      )
    try {
      return hosts.use(metadata.uid!, metadata.namespace!, Buffer.from(data, 'base64').toString())
    } catch (error) {
      throw new ControlPlaneError('NoHost', `spec.host: ${(error as Error).message}`)
    }
  }

  /** Creates or updates the VirtualCluster. @throws ControlPlaneError */
  async #applyVirtualCluster(object: ControlPlane, cluster: string, host: Client): Promise<VirtualCluster> {
    const { metadata, spec } = object
    const where = { namespace: metadata.namespace! }
    const id = metadata.annotations![CONTROL_PLANE_ANNOTATION]!
    if (cluster.length > MAX_NAME_LENGTH)
      throw new ControlPlaneError(
        'Invalid',
        `the Cluster name ${cluster} is too long; use a name of at most ${MAX_NAME_LENGTH} characters`,
      )
    const existing = await found(host.get<VirtualCluster>(resources.virtualclusters, cluster, where))
    if (existing === undefined && id !== metadata.uid)
      throw new ControlPlaneError(
        'NotHere',
        `the control plane was moved here without its virtual cluster ${where.namespace}/${cluster}: set spec.host to the host cluster that runs it`,
      )
    if (existing !== undefined && existing.metadata.annotations?.[CONTROL_PLANE_ANNOTATION] !== id)
      throw new ControlPlaneError(
        'NameTaken',
        `the VirtualCluster ${where.namespace}/${cluster} exists and is not this control plane's; to adopt it, give it the annotation ${CONTROL_PLANE_ANNOTATION}=${id}`,
      )
    if (existing?.metadata.deletionTimestamp !== undefined) return existing
    const checked = excludeDefaultClass(spec.virtualCluster ?? {}, existing)
    const minimum = chooseMinimumVersion(object, existing)
    const apply = (dryRun: boolean, resourceVersion?: string): Promise<VirtualCluster> => {
      const body = {
        apiVersion: 'tenantry.dev/v1alpha1',
        kind: 'VirtualCluster',
        metadata: {
          name: cluster,
          ...where,
          ...(resourceVersion !== undefined && { resourceVersion }),
          labels: { [CLUSTER_NAME_LABEL]: cluster },
          annotations: { [CONTROL_PLANE_ANNOTATION]: id, ...(minimum && { [MINIMUM_VERSION_ANNOTATION]: minimum }) },
        },
        spec: checked,
      }
      const options = { ...where, fieldManager: FIELD_MANAGER, ...(dryRun && { dryRun }) }
      return host.patch<VirtualCluster>(
        resources.virtualclusters,
        cluster,
        { type: 'apply', body, force: true },
        options,
      )
    }
    try {
      if (existing === undefined) return await apply(false)
      const merged = await apply(true)
      const unchecked = listClassBoundDifferences(merged.spec, checked)
      if (unchecked.length > 0 && listClassBoundDifferences(merged.spec, existing.spec).length > 0)
        throw new ControlPlaneError(
          'Invalid',
          `spec.virtualCluster was not applied, because it was not checked together with these fields of the VirtualCluster ${where.namespace}/${cluster}: ${unchecked.join(', ')}. Copy them into spec.virtualCluster, or remove them from the VirtualCluster`,
        )
      // The precondition keeps a concurrent edit of the VirtualCluster from bypassing the comparison.
      return await apply(false, existing.metadata.resourceVersion)
    } catch (error) {
      if (!isReason(error, 'Invalid')) throw error
      throw new ControlPlaneError('Invalid', `spec.virtualCluster: ${(error as Error).message}`)
    }
  }

  async #delete(object: ControlPlane, cluster: string): Promise<void> {
    const id = object.metadata.annotations?.[CONTROL_PLANE_ANNOTATION]
    const where = { namespace: object.metadata.namespace! }
    const host = await this.#getHost(object)
    const existing = await found(host.get<VirtualCluster>(resources.virtualclusters, cluster, where))
    if (
      existing !== undefined &&
      id !== undefined &&
      existing.metadata.annotations?.[CONTROL_PLANE_ANNOTATION] === id
    ) {
      if (existing.metadata.deletionTimestamp === undefined)
        await host.delete(resources.virtualclusters, cluster, {
          ...where,
          preconditions: { uid: existing.metadata.uid! },
        })
      const message = `the virtual cluster ${where.namespace}/${cluster} is being deleted`
      return this.#updateStatus(object, {}, [
        ['Available', false, 'Deleting', message],
        ['Deleting', true, 'Deleting', message],
        ['Paused', false, 'NotPaused'],
      ])
    }
    await this.#options.hosts.release(object.metadata.uid!)
    const finalizers = object.metadata.finalizers!.filter((one) => one !== FINALIZER)
    const { resourceVersion } = object.metadata
    await found(this.#patch(object, { metadata: { resourceVersion, finalizers } }))
  }

  #patch(
    { metadata }: ControlPlane,
    body: { readonly metadata?: object; readonly spec?: object },
  ): Promise<ControlPlane> {
    const whole = { ...body, metadata: { uid: metadata.uid, ...body.metadata } }
    return this.#options.client.patch<ControlPlane>(
      kinds.controlPlanes,
      metadata.name!,
      { type: 'merge', body: whole },
      { namespace: metadata.namespace! },
    )
  }

  async #updateStatus(
    object: ControlPlane,
    more: ControlPlaneStatus,
    updates: readonly ConditionUpdate[],
  ): Promise<void> {
    const { metadata, status: before } = object
    const generation = metadata.generation ?? 1
    const conditions = updateConditions(before?.conditions, updates, { now: this.#options.now(), generation })
    const status = { ...before, ...more, observedGeneration: generation, conditions }
    if (equalJson(status, before)) return
    const body = { metadata: { uid: metadata.uid }, status }
    await found(
      this.#options.client.patch(
        kinds.controlPlanes,
        metadata.name!,
        { type: 'merge', body },
        { namespace: metadata.namespace!, subresource: 'status' },
      ),
    )
  }
}

/** A virtual cluster that was adopted, or created by an earlier release, gets no version and so keeps its API server. */
function chooseMinimumVersion(
  { spec: { version }, status }: ControlPlane,
  existing: VirtualCluster | undefined,
): string | undefined {
  if (existing === undefined) {
    // A VirtualCluster that was lost continues with its data, which must not get an older server.
    const served = status?.versions?.[0]?.version
    return served !== undefined && isOlder(version, served) ? undefined : normalizeVersion(version)
  }
  const before = existing.metadata.annotations?.[MINIMUM_VERSION_ANNOTATION]
  return before && (normalizeVersion(version) ?? before)
}

async function found<T>(request: Promise<T>): Promise<T | undefined> {
  return ignoreNotFound(request)
}
