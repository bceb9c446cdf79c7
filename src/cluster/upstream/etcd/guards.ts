/**
 * The host administrator's rules for a write of kube-apiserver. They run after all of its admission, so no webhook or
 * policy of a tenant can change an object that they have checked. etcd's protocol has no caller, so no write is
 * privileged, and no subresource, which is inferred from what has changed.
 */
import { createChain } from '../../../apiserver/admission/chain.ts'
import type { AdmissionChain, AdmissionRequest, ClusterState } from '../../../apiserver/admission/contract.ts'
import { admissionDenied } from '../../../apiserver/admission/errors.ts'
import { limitRanger } from '../../../apiserver/admission/limit-ranger.ts'
import { mirroredObjects } from '../../../apiserver/admission/mirrored/plugin.ts'
import { podGuard } from '../../../apiserver/admission/pod-guard.ts'
import { PROCESS_USER, SYNCER_USER } from '../../../apiserver/authn/engine.ts'
import { clusterQuotaPlugin } from '../../../apiserver/cluster-quota/plugin.ts'
import type { Call, ServedResource, UserInfo } from '../../../apiserver/contract.ts'
import type { Registry } from '../../../apiserver/registry/api.ts'
import { groupKind } from '../../../apiserver/registry/core.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { FieldError } from '../../../machinery/field.ts'
import { findExceededLimit } from '../../../machinery/kinds/admissionregistration/limits.ts'
import { findExceededLimits } from '../../../machinery/kinds/crd/limits.ts'
import { findReservedName } from '../../../machinery/kinds/crd/reserved.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import type { Encoded, Entry } from '../../../store/contract.ts'
import type { PodPolicy } from '../../apiserver/registry.ts'

export interface Change {
  readonly resource: ServedResource
  readonly key: string
  /** Undefined for a delete. The guards may change it. */
  readonly object: KubeObject | undefined
  readonly previous: Entry | undefined
  /** The object of `previous`. */
  readonly old: KubeObject | undefined
}

/** Who causes a write: kube-apiserver while it starts, kube-controller-manager, or anybody else. */
export type Writer = 'server' | 'controller' | 'client'
/** @param prefix the key prefix of the written resource */
export type IdentifyWriter = (prefix: string) => Writer

export type GuardedRegistry = Pick<Registry, 'state' | 'limiter'>
export type GuardedPolicy = Pick<PodPolicy, 'guard' | 'ledger'>

const TENANT: UserInfo = { name: 'system:apiserver', groups: [] }
const PODS = 'core/pods/'
const CRDS = 'apiextensions.k8s.io/customresourcedefinitions/'
/** On a full store, kube-apiserver does not start without its own objects, and Services need their endpoints. */
const HEADROOM_USERS: Readonly<Record<Writer, UserInfo>> = {
  server: SYNCER_USER,
  controller: PROCESS_USER,
  client: TENANT,
}

export class WriteGuards {
  readonly #registry: GuardedRegistry
  readonly #policy: GuardedPolicy
  readonly #identifyWriter: IdentifyWriter
  readonly #chain: AdmissionChain
  readonly #state: ClusterState

  constructor(registry: GuardedRegistry, policy: GuardedPolicy, identifyWriter: IdentifyWriter) {
    this.#identifyWriter = identifyWriter
    this.#registry = registry
    this.#policy = policy
    const { ledger } = policy
    this.#chain = createChain(
      ledger === undefined
        ? []
        : [limitRanger(() => ledger.limits), podGuard(() => policy.guard), mirroredObjects, clusterQuotaPlugin(ledger)],
    )
    // kube-apiserver has applied the tenant's own LimitRanges.
    const { state } = registry
    this.#state = { ...state, list: (...query) => (query[1] === 'limitranges' ? [] : state.list(...query)) }
  }

  /** Returns a promise while the quota usage of the resource is being counted. Call `check` only afterwards. */
  whenReady(resource: ServedResource): Promise<void> | undefined {
    return this.#policy.ledger?.counted({ resource })
  }

  /** Applies the guards' defaults, then validates. @throws StatusError */
  check(change: Change): void {
    const requests = this.#listRequests(change)
    const [request] = requests as [AdmissionRequest]
    const { resource, object, old } = request
    if (resource.prefix === 'core/services/')
      throw admissionDenied(request, "only Tenantry's API server writes Services; use the cluster's kubeconfig")
    const problems = request.operation === 'DELETE' ? [] : validateOwnLimits(request)
    if (problems.length > 0) throw errors.invalid(groupKind(resource), request.name, problems)
    if (request.subresource === '') runSynchronously(this.#chain.mutate(request))
    for (const one of requests) runSynchronously(this.#chain.validate(one))
    if (resource.prefix === PODS && old !== undefined && !equalJson(object['spec'], old['spec']))
      this.#checkPodUpdate(request, old)
  }

  /**
   * Charges the quota for a checked put, which must start in this tick. Returns its encoder, which enforces the store limit.
   * @throws StatusError
   */
  reserve(change: Change, encode: (revision: number) => Encoded): (revision: number) => Encoded {
    const [request] = this.#listRequests(change) as [AdmissionRequest]
    if (request.operation === 'DELETE') return encode
    this.#chain.reserve(request)
    const call: Call = { user: HEADROOM_USERS[this.#identifyWriter(change.resource.prefix)] }
    return this.#registry.limiter?.guard(call, request, change.key, change.previous, encode) ?? encode
  }

  /** Returns each request that the change may stem from, the one that the quota judges first. */
  #listRequests({ resource, object, old }: Change): AdmissionRequest[] {
    const subject = (object ?? old)!
    const { name = '', namespace = '' } = subject.metadata
    const base = { resource, requested: resource, name, namespace, old, call: { user: TENANT }, state: this.#state }
    if (old === undefined) return [{ ...base, operation: 'CREATE', subresource: '', object: subject }]
    const deletion: AdmissionRequest = { ...base, operation: 'DELETE', subresource: '', object: old }
    if (object === undefined || marksForDeletion(object, old)) return [deletion]
    // Only kube-apiserver's own controllers get here with the status of a CRD: see ../routes.ts.
    if (resource.prefix === CRDS) base.old = { ...old, status: object['status'] }
    return inferSubresources(resource, object, old).map((subresource) => ({
      ...base,
      operation: 'UPDATE',
      subresource,
      object,
    }))
  }

  /** A feature gate can make more of a pod mutable. A pod from before stricter rules can still be updated. */
  #checkPodUpdate(request: AdmissionRequest, old: KubeObject): void {
    const { guard } = this.#policy
    const why = guard?.findRejection(request.object)
    if (why !== undefined && guard?.findRejection(old) === undefined) throw admissionDenied(request, why)
  }
}

/** Only a delete request sets these fields, and admission cannot change the object of such a request. */
const marksForDeletion = ({ metadata }: KubeObject, old: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined &&
  (old.metadata.deletionTimestamp === undefined ||
    (metadata.deletionGracePeriodSeconds ?? 0) < (old.metadata.deletionGracePeriodSeconds ?? 0))

/** Only the quota can wait, and only before `whenReady` has resolved. */
function runSynchronously(result: void | Promise<void>): void {
  if (result === undefined) return
  result.catch(() => undefined)
  throw new Error('a guard did not finish in the tick of the write')
}

/** The validation that kube-apiserver lacks. A fork or a move can bring these objects into a shared process. */
function validateOwnLimits({ resource, object, old }: AdmissionRequest): FieldError[] {
  if (resource.info.group === 'admissionregistration.k8s.io') return findExceededLimit(object, old)
  if (resource.prefix !== CRDS) return []
  const reserved = old === undefined ? findReservedName(object['spec'].group, object['spec'].names.plural) : undefined
  return reserved === undefined ? findExceededLimits(object, old) : [reserved]
}

const listResources = ({ spec }: KubeObject): unknown[] =>
  [spec, ...(spec.containers ?? []), ...(spec.initContainers ?? [])].map((part) => part.resources ?? null)

function inferSubresources({ prefix }: ServedResource, object: KubeObject, old: KubeObject): string[] {
  const changed = Object.keys({ ...old, ...object }).filter(
    (field) => field !== 'metadata' && !equalJson(object[field], old[field]),
  )
  const found: string[] = []
  if (prefix === PODS && changed.includes('spec')) {
    if (!equalJson(listResources(object), listResources(old))) found.push('resize')
    if (!equalJson(object['spec'].ephemeralContainers, old['spec'].ephemeralContainers))
      found.push('ephemeralcontainers')
  }
  if (changed.length !== 1 || changed[0] !== 'status') found.push('')
  if (changed.includes('status')) found.push('status')
  return found
}
