/**
 * Issues the tenant's ServiceAccount tokens for host pods. The host's kubelet cannot call the tenant's API server, so
 * the syncer makes the TokenRequests, stores the tokens in host Secrets and renews them as a kubelet would.
 *
 * Each pod has one Secret with all its tokens, bound to the pod and its node. Pods of the `default` account instead
 * share one unbound token per audience, unless they request a lifetime: most never use it, and each additional Secret
 * costs the host two writes.
 */
import { exemptIf, toNodeActor } from '../../../client/actors.ts'
import type { Actor } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import { isTerminal } from '../../../controllers/pods.ts'
import { isRestored } from '../../../controllers/restored-pods.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { Host } from '../../host/host.ts'
import { annotations, labels, MANAGED_BY_VALUE } from '../../identity.ts'
import type { Session } from '../../tenant/session.ts'
import { BlockedError, delayed } from '../../work/blocker.ts'
import {
  parseTokenKey,
  tokenKey,
  tokenSecretName,
  listPodTokens,
  type PodToken,
  type TokenUse,
  usesToken,
} from '../../resources/projected/token-use.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { isReferredByLegacyPod } from '../../resources/pod/legacy.ts'
import type { NodeWriter } from '../node-writer.ts'
import { DEFAULT_TOKEN_SECONDS } from '../../../apiserver/cluster-quota/projected.ts'
import { createProjectedObject, type ProjectedContext } from './objects.ts'
import { WorkBudgetError, type Cost } from '../../../machinery/work-budget.ts'

const USE_ANNOTATION = 'tenantry.dev/token'
/** Expiry time of the token that expires first. */
const EXPIRES_ANNOTATION = 'tenantry.dev/token-expires'
const ISSUED_ANNOTATION = 'tenantry.dev/token-issued'
/** The node that the tokens name. */
const NODE_ANNOTATION = 'tenantry.dev/token-node'
/** A token is renewed after this time at the latest. */
const MAX_RENEWAL_INTERVAL_MS = 24 * 60 * 60_000
/** The clock of the replica that has issued a token may be this far ahead. */
const MAX_CLOCK_SKEW_MS = 5 * 60_000
/**
 * Tokens with at most this lifetime are renewed at half of it. A new token reaches the container up to 150 s after it is due
 * (60 s until the next scan, 90 s until the kubelet refreshes the volume), and a fifth of the shortest lifetime is only 120 s.
 */
const SHORT_LIFETIME_MS = 60 * 60_000

const MAX_SECRET_BYTES = 1 << 20
const TOKENS_COST: Cost = { cause: 'issuing the tokens of spec.volumes', fix: 'use fewer tokens or shorter audiences' }

/** Returns when a token is due for renewal. All times are milliseconds since the epoch. */
export function computeRenewalTime(issued: number, expires: number): number {
  const lifetime = expires - issued
  return issued + Math.min(lifetime * (lifetime <= SHORT_LIFETIME_MS ? 0.5 : 0.8), MAX_RENEWAL_INTERVAL_MS)
}

/** A token from a clock that was far ahead is not valid yet, so it is due too. So is one with an unreadable time. */
export const isTokenDue = (issued: number, expires: number, now: number): boolean =>
  !(now < computeRenewalTime(issued, expires)) || issued - now > MAX_CLOCK_SKEW_MS

/** A Secret's data, and its earliest expiry in milliseconds since the epoch. */
interface Issued {
  readonly data: Readonly<Record<string, string>>
  readonly expires: number
}

/** Whether a token Secret counts in the quota by itself: see apiserver/cluster-quota/projected.ts. */
export const isCountedToken = ({ audience }: TokenUse): boolean => audience !== undefined

export class Tokens {
  readonly #context: ProjectedContext
  readonly #host: Host
  readonly #nodes: NodeWriter
  readonly #now: () => number

  constructor(context: ProjectedContext, nodes: NodeWriter, now: () => number) {
    this.#context = context
    this.#nodes = nodes
    this.#host = context.host
    this.#now = now
  }

  /** The use that a host Secret serves, if it is a token Secret. */
  useOf({ metadata }: KubeObject): TokenUse | undefined {
    const text = metadata.annotations?.[USE_ANNOTATION]
    if (text === undefined) return undefined
    // The annotation may have been edited on the host.
    try {
      return parseTokenKey(metadata.annotations![annotations.namespace]!, text)
    } catch {
      return undefined
    }
  }

  /** Returns the uses whose token Secrets are due for renewal. */
  due(session: Session): TokenUse[] {
    const out: TokenUse[] = []
    for (const secret of this.#host.listByTenant('Secret', session.tenant.uid)) {
      const use = this.useOf(secret)
      if (use !== undefined && this.#isStale(secret)) out.push(use)
    }
    return out
  }

  #isStale({ metadata }: KubeObject): boolean {
    const issued = Number(metadata.annotations?.[ISSUED_ANNOTATION])
    const expires = Number(metadata.annotations?.[EXPIRES_ANNOTATION])
    return isTokenDue(issued, expires, this.#now())
  }

  async sync(session: Session, use: TokenUse, ensureNamespace: (namespace: string) => Promise<unknown>): Promise<void> {
    const { tenant } = session
    const namespace = tenant.placement.namespace(use.namespace)
    const name = tokenSecretName(tenant.uid, use)
    const existing = this.#host.informers.Secret.get(namespace, name)
    const pod = use.pod && session.get('Pod', use.namespace, use.pod.name)
    const node = pod?.spec.nodeName ?? ''
    // A pod without a node has no Secret, or its kubelet could mount a token that names no node, or the one before a pause.
    const isNeeded = session.isTokenUsed(use) && (pod === undefined || node !== '')
    if (!isNeeded && !isReferredByLegacyPod(this.#host.informers, 'Secret', namespace, name)) {
      if (existing !== undefined) await this.#host.delete(resources.secrets, existing)
      return
    }
    if (
      existing !== undefined &&
      !this.#isStale(existing) &&
      (existing.metadata.annotations?.[NODE_ANNOTATION] ?? '') === node
    )
      return
    // A token has the node's uid only if the Node exists, which it may not yet for a pod whose author named it.
    if (node !== '' && session.nodes.get(node) === undefined) await this.#nodes.sync(session, node, true)
    const issued = await this.#issue(session, use, pod)
    if (issued === undefined) {
      // The scan renews an existing Secret, but nothing else would create a missing one.
      if (existing !== undefined || !listUsers(session, use, pod).some(mayStart)) return
      const why = `the ServiceAccount ${use.account} does not exist: create it, or delete the pod`
      throw new BlockedError(delayed(why), undefined)
    }
    const marks = {
      [ISSUED_ANNOTATION]: String(this.#now()),
      [EXPIRES_ANNOTATION]: String(issued.expires),
      ...(use.pod !== undefined && { [NODE_ANNOTATION]: node }),
    }
    const { data } = issued
    if (existing !== undefined) {
      await this.#host.patch(resources.secrets, existing, 'merge', {
        metadata: { uid: existing.metadata.uid, annotations: marks },
        data,
      })
      return
    }
    await ensureNamespace(use.namespace)
    if (session.stopped) return
    const secret: KubeObject = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: {
        name,
        namespace,
        labels: {
          ...tenant.placement.labels(use.namespace),
          [labels.managedBy]: MANAGED_BY_VALUE,
          [labels.cluster]: tenant.uid,
        },
        annotations: {
          [annotations.cluster]: `${tenant.namespace}/${tenant.name}`,
          [annotations.namespace]: use.namespace,
          // Kubernetes names cannot contain a space, so this identity cannot collide with a tenant object's.
          [annotations.name]: `token ${name}`,
          [annotations.uid]: use.pod?.uid ?? name,
          [USE_ANNOTATION]: tokenKey(use),
          ...marks,
        },
      },
      type: 'Opaque',
      data,
    }
    await createProjectedObject(this.#context, session, secret, isCountedToken(use))
  }

  /** Returns undefined if the ServiceAccount or the pod no longer exists. */
  async #issue(session: Session, use: TokenUse, pod: Pod | undefined): Promise<Issued | undefined> {
    const shared = { key: 'token', audience: use.audience, seconds: DEFAULT_TOKEN_SECONDS }
    const data: Record<string, string> = {}
    let expires = Infinity
    let bytes = 0
    const node = pod?.spec.nodeName
    // A restored pod had this token before, and cannot start without it.
    const isExempt = listUsers(session, use, pod).some(isRestored)
    const actor = exemptIf(isExempt, node === undefined ? {} : toNodeActor(node))
    try {
      for (const token of use.pod === undefined ? [shared] : pod === undefined ? [] : listPodTokens(pod)) {
        const status = await this.#request(session, use, token, actor)
        data[token.key] = Buffer.from(status.token).toString('base64')
        expires = Math.min(expires, Date.parse(status.expirationTimestamp))
        if ((bytes += status.token.length) > MAX_SECRET_BYTES)
          throw new WorkBudgetError('the Secret', '1 MiB', TOKENS_COST)
      }
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined
      throw error
    }
    return expires === Infinity ? undefined : { data, expires }
  }

  async #request({ tenant }: Session, use: TokenUse, { audience, seconds }: PodToken, actor: Actor): Promise<Status> {
    const request: KubeObject = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      metadata: {},
      spec: {
        expirationSeconds: seconds,
        ...(audience !== undefined && { audiences: [audience] }),
        ...(use.pod !== undefined && { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', ...use.pod } }),
      },
    }
    const where = { namespace: use.namespace, name: use.account, subresource: 'token', actor }
    return (await tenant.client.create(resources.serviceaccounts, request, where))['status'] as Status
  }
}

function listUsers(session: Session, use: TokenUse, owner: Pod | undefined): Pod[] {
  const pods = owner === undefined ? session.informers.Pod.list(use.namespace) : [owner]
  return pods.filter((pod) => usesToken(pod, use))
}

const mayStart = (pod: Pod): boolean => !isTerminal(pod) && pod.metadata.deletionTimestamp === undefined

interface Status {
  readonly token: string
  readonly expirationTimestamp: string
}
