/**
 * Issues certificates for tenants' pods. The host's kubelet would ask the host's signers, which know neither the pod
 * nor its ServiceAccount. The syncer therefore acts as the kubelet in the virtual cluster: it generates a key, creates
 * a PodCertificateRequest, and stores the key and certificate in a host Secret. It repeats this at the refresh time
 * that the signer sets.
 */
import { toNodeActor } from '../../../client/actors.ts'
import { resources } from '../../../client/resources.ts'
import type { Clock } from '../../../client/clock.ts'
import type { Condition } from '../../../machinery/conditions.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { newKey, stubRequest } from '../../../machinery/pki/new-request.ts'
import type { RecordWarning } from '../../work/warning-events.ts'
import type { Host } from '../../host/host.ts'
import { matchesValue } from '../../resources/data-digest.ts'
import { annotations, DOMAIN, buildIdentityMetadata } from '../../identity.ts'
import type { Session } from '../../tenant/session.ts'
import {
  certificateKey,
  findCertificateSource,
  certificateSecretName,
  parseCertificateKey,
  type CertificateUse,
} from '../../resources/projected/certificate-use.ts'
import type { Pod, Secret } from '../../../machinery/types/generated/kinds.ts'
import { createProjectedObject, type ProjectedContext } from './objects.ts'

const USE_ANNOTATION = `${DOMAIN}/certificate`
/** The signer's refresh time, in milliseconds since the epoch. */
const RENEW_ANNOTATION = `${DOMAIN}/certificate-renew`
/** A day more than the longest lifetime. Only a clock that was far ahead can have set a later refresh time. */
const MAX_REMAINING_MS = 92 * 86_400_000
/** A request that is missing from the cache for this long is considered deleted rather than not yet observed. */
const LOST_REQUEST_MS = 600_000

/** The status of a PodCertificateRequest. */
interface RequestStatus {
  readonly conditions?: readonly Condition[]
  readonly certificateChain?: string
  readonly beginRefreshAt?: string
}

export class Certificates {
  readonly #context: ProjectedContext
  readonly #host: Host
  readonly #clock: Pick<Clock, 'now' | 'steady'>
  readonly #recordWarning: RecordWarning

  constructor(context: ProjectedContext, clock: Pick<Clock, 'now' | 'steady'>, recordWarning: RecordWarning) {
    this.#context = context
    this.#host = context.host
    this.#clock = clock
    this.#recordWarning = recordWarning
  }

  /** Returns the use that a host Secret serves, or undefined if it is not a certificate Secret. */
  useOf({ metadata }: KubeObject): CertificateUse | undefined {
    const text = metadata.annotations?.[USE_ANNOTATION]
    if (text === undefined) return undefined
    // The annotation may have been edited on the host.
    try {
      return parseCertificateKey(metadata.annotations![annotations.namespace]!, text)
    } catch {
      return undefined
    }
  }

  /** Returns the uses whose Secrets are due for renewal or no longer needed. */
  due(session: Session): CertificateUse[] {
    const out: CertificateUse[] = []
    for (const secret of this.#host.listByTenant('Secret', session.tenant.uid)) {
      const use = this.useOf(secret)
      if (use !== undefined && (this.#isStale(secret) || !session.certificates.wanted(use))) out.push(use)
    }
    return out
  }

  #isStale({ metadata }: KubeObject): boolean {
    const remainingMs = Number(metadata.annotations?.[RENEW_ANNOTATION]) - this.#clock.now()
    return !(remainingMs > 0 && remainingMs <= MAX_REMAINING_MS)
  }

  async sync(
    session: Session,
    use: CertificateUse,
    ensureNamespace: (namespace: string) => Promise<unknown>,
  ): Promise<void> {
    const { tenant, certificates } = session
    const namespace = tenant.placement.namespace(use.namespace)
    const name = certificateSecretName(tenant.uid, use)
    const existing = this.#host.informers.Secret.get(namespace, name)
    if (!certificates.wanted(use)) {
      if (existing !== undefined) await this.#host.delete(resources.secrets, existing)
      return
    }
    if (existing !== undefined && !this.#isStale(existing)) return
    const pod = session.get('Pod', use.namespace, use.pod.name)
    const pending = certificates.pending(use)
    if (pod === undefined || findCertificateSource(pod, use) === undefined) return
    if (pending === undefined) return this.#createRequest(session, use, pod)
    const request = await certificates.find(use.namespace, pending.name)
    if (request === undefined) {
      if (this.#clock.steady() - pending.since < LOST_REQUEST_MS) return
      certificates.setPending(use, undefined)
      return this.#createRequest(session, use, pod)
    }
    const status = (request['status'] ?? {}) as RequestStatus
    const outcome = status.conditions?.[0]
    if (outcome === undefined) return
    if (outcome.type !== 'Issued') {
      // A denied or failed request is final, as it is for a kubelet.
      const why = `${outcome.type.toLowerCase()}: ${outcome.reason ?? ''} ${outcome.message ?? ''}`.trimEnd()
      const what = `the certificate in volume ${use.volume} was not issued: PodCertificateRequest ${pending.name} is ${why}`
      this.#recordWarning(session, pod, 'NotSynced', what)
      return
    }
    const chain = status.certificateChain!
    const text = { key: pending.key, chain, bundle: pending.key + chain }
    const data = Object.fromEntries(
      Object.entries(text).map(([part, value]) => [part, Buffer.from(value).toString('base64')]),
    )
    const renew = { [RENEW_ANNOTATION]: String(Date.parse(status.beginRefreshAt!)) }
    if (existing !== undefined) {
      const metadata = { uid: existing.metadata.uid, annotations: renew }
      await this.#host.patch(resources.secrets, existing, 'merge', { metadata, data })
    } else {
      await ensureNamespace(use.namespace)
      if (session.stopped) return
      // Kubernetes names cannot contain a space, so this identity cannot collide with a tenant object's.
      const source = {
        metadata: { name: `certificate ${name}`, namespace: use.namespace, uid: use.pod.uid },
      } as KubeObject
      const own = buildIdentityMetadata(source, tenant)
      const metadata = {
        name,
        namespace,
        labels: { ...tenant.placement.labels(use.namespace), ...own.labels },
        annotations: { ...own.annotations, [USE_ANNOTATION]: certificateKey(use), ...renew },
      }
      await createProjectedObject(this.#context, session, {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata,
        type: 'Opaque',
        data,
      })
    }
  }

  /**
   * Clears the pending request once its Secret is in the host cache. Clearing it earlier would let a sync request a
   * second certificate.
   */
  onSecretObserved({ certificates }: Session, secret: Secret): void {
    const use = this.useOf(secret)
    const pending = use && certificates.pending(use)
    if (pending === undefined) return
    if (matchesValue(secret.data?.['key'], Buffer.from(pending.key).toString('base64')))
      certificates.setPending(use!, undefined)
  }

  /** Creates a PodCertificateRequest. It names the pod's node, so nothing happens until that node is mirrored. */
  async #createRequest(session: Session, use: CertificateUse, pod: Pod): Promise<void> {
    const { client } = session.tenant
    const { nodeName, serviceAccountName = 'default' } = pod.spec
    const node = nodeName === undefined ? undefined : session.nodes.get(nodeName)
    if (node === undefined) return
    const source = findCertificateSource(pod, use)!
    const account = await client.get(resources.serviceaccounts, serviceAccountName, { namespace: use.namespace })
    const key = await newKey(source.keyType)
    const created = await client.create(
      resources.podcertificaterequests,
      {
        apiVersion: 'certificates.k8s.io/v1',
        kind: 'PodCertificateRequest',
        metadata: {
          generateName: 'req-',
          ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: use.pod.name, uid: use.pod.uid }],
        },
        spec: {
          signerName: source.signerName,
          podName: use.pod.name,
          podUID: use.pod.uid,
          serviceAccountName,
          serviceAccountUID: account.metadata.uid,
          nodeName,
          nodeUID: node.metadata.uid,
          ...(source.maxExpirationSeconds !== undefined && { maxExpirationSeconds: source.maxExpirationSeconds }),
          ...(source.userAnnotations !== undefined && { unverifiedUserAnnotations: source.userAnnotations }),
          stubPKCS10Request: stubRequest(key).toString('base64'),
        },
      },
      { namespace: use.namespace, actor: toNodeActor(node.metadata.name!) },
    )
    const text = key.export({ type: 'pkcs8', format: 'pem' }) as string
    session.certificates.setPending(use, { name: created.metadata.name!, key: text, since: this.#clock.steady() })
    // Starts the watch, so that changes to the request are observed.
    await session.certificates.find(use.namespace, created.metadata.name!)
  }
}
