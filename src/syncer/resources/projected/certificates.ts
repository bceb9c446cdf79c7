/**
 * Certificates of tenants' pods. A kubelet would ask the signers of the host, which know neither the pod nor its account; so
 * the syncer does a kubelet's part in the virtual cluster: makes the key, asks the tenant's signer by a
 * PodCertificateRequest, and puts both into a host Secret, anew when the signer says that it is time.
 */
import { resources } from '../../../client/resources.ts'
import type { Clock } from '../../../client/clock.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import { newKey, stubRequest } from '../../../machinery/pki/new-request.ts'
import type { Complain } from '../../engine/warning-events.ts'
import type { Host } from '../../host/host.ts'
import { annotations, DOMAIN, marks } from '../../identity.ts'
import type { Session } from '../../tenant/session.ts'
import {
  certificateKey,
  certificateOf,
  certificateSecretName,
  parseCertificateKey,
  type CertificateUse,
} from './certificate-use.ts'

const USE = `${DOMAIN}/certificate`
/** Milliseconds since the epoch when the signer wants to be asked again. */
const RENEW = `${DOMAIN}/certificate-renew`
/** Milliseconds after which a request that is not there was deleted, and is not only unseen yet. */
const LOST = 600_000

interface Condition {
  readonly type: string
  readonly reason?: string
  readonly message?: string
}

export class Certificates {
  readonly #host: Host
  readonly #clock: Pick<Clock, 'now' | 'steady'>
  readonly #complain: Complain

  constructor(host: Host, clock: Pick<Clock, 'now' | 'steady'>, complain: Complain) {
    this.#host = host
    this.#clock = clock
    this.#complain = complain
  }

  /** The use that a host Secret serves, if it is one of these. */
  useOf({ metadata }: KubeObject): CertificateUse | undefined {
    const text = metadata.annotations?.[USE]
    if (text === undefined) return undefined
    // Somebody on the host may have written into it.
    try {
      return parseCertificateKey(metadata.annotations![annotations.namespace]!, text)
    } catch {
      return undefined
    }
  }

  /** Secrets of a session that want another certificate, or that nobody wants. */
  due(session: Session): CertificateUse[] {
    const out: CertificateUse[] = []
    for (const secret of this.#host.ofTenant('Secret', session.tenant.uid)) {
      const use = this.useOf(secret)
      if (use !== undefined && (this.#isStale(secret) || !session.certificates.wanted(use))) out.push(use)
    }
    return out
  }

  #isStale({ metadata }: KubeObject): boolean {
    return !(this.#clock.now() < Number(metadata.annotations?.[RENEW]))
  }

  async sync(
    session: Session,
    use: CertificateUse,
    ensureNamespace: (namespace: string) => Promise<unknown>,
  ): Promise<void> {
    const { tenant, certificates } = session
    const namespace = tenant.placement.namespace(use.namespace)
    const name = certificateSecretName(tenant.uid, use)
    const there = this.#host.informers.Secret.get(namespace, name)
    if (!certificates.wanted(use)) {
      if (there !== undefined) await this.#host.delete(resources.secrets, there)
      return
    }
    if (there !== undefined && !this.#isStale(there)) return
    const pod = session.get('Pod', use.namespace, use.pod.name)
    const pending = certificates.pending(use)
    if (pod === undefined || certificateOf(pod, use) === undefined) return
    if (pending === undefined) return this.#ask(session, use, pod)
    const request = await certificates.find(use.namespace, pending.name)
    if (request === undefined) {
      if (this.#clock.steady() - pending.since < LOST) return
      certificates.note(use, undefined)
      return this.#ask(session, use, pod)
    }
    const status = (request['status'] ?? {}) as KubeObject['status']
    const outcome = (status.conditions as Condition[] | undefined)?.[0]
    if (outcome === undefined) return
    if (outcome.type !== 'Issued') {
      // For good, as for a kubelet.
      const why = `${outcome.type.toLowerCase()}: ${outcome.reason ?? ''} ${outcome.message ?? ''}`.trimEnd()
      const what = `the certificate in volume ${use.volume} does not come, PodCertificateRequest ${pending.name} is ${why}`
      this.#complain(session, pod, 'NotSynced', what)
      return
    }
    const chain = status.certificateChain as string
    const text = { key: pending.key, chain, bundle: pending.key + chain }
    const data = Object.fromEntries(
      Object.entries(text).map(([part, value]) => [part, Buffer.from(value).toString('base64')]),
    )
    const renew = { [RENEW]: String(Date.parse(status.beginRefreshAt as string)) }
    if (there !== undefined) {
      const metadata = { uid: there.metadata.uid, annotations: renew }
      await this.#host.patch(resources.secrets, there, 'merge', { metadata, data })
    } else {
      await ensureNamespace(use.namespace)
      if (session.stopped) return
      // No Kubernetes name has a space: this identity is no tenant object's.
      const source = {
        metadata: { name: `certificate ${name}`, namespace: use.namespace, uid: use.pod.uid },
      } as KubeObject
      const own = marks(source, tenant)
      const metadata = {
        name,
        namespace,
        labels: { ...tenant.placement.labels(use.namespace), ...own.labels },
        annotations: { ...own.annotations, [USE]: certificateKey(use), ...renew },
      }
      try {
        await this.#host.create(resources.secrets, { apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', data })
      } catch (error) {
        if (!isReason(error, 'AlreadyExists')) throw error
      }
    }
  }

  /** The host tells of a Secret: only then is over what it came of. Who looked before would ask for another certificate. */
  arrived({ certificates }: Session, secret: KubeObject): void {
    const use = this.useOf(secret)
    const pending = use && certificates.pending(use)
    if (pending === undefined) return
    if (secret['data']?.key === Buffer.from(pending.key).toString('base64')) certificates.note(use!, undefined)
  }

  /** Once the pod has a node that the tenant sees: the request names it. */
  async #ask(session: Session, use: CertificateUse, pod: KubeObject): Promise<void> {
    const { client } = session.tenant
    const { nodeName, serviceAccountName = 'default' } = pod['spec'] as {
      nodeName?: string
      serviceAccountName?: string
    }
    const node = nodeName === undefined ? undefined : session.nodes.get(nodeName)
    if (node === undefined) return
    const asked = certificateOf(pod, use)!
    const account = await client.get(resources.serviceaccounts, serviceAccountName, { namespace: use.namespace })
    const key = await newKey(asked.keyType)
    const made = await client.create(
      resources.podcertificaterequests,
      {
        apiVersion: 'certificates.k8s.io/v1',
        kind: 'PodCertificateRequest',
        metadata: {
          generateName: 'req-',
          ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: use.pod.name, uid: use.pod.uid }],
        },
        spec: {
          signerName: asked.signerName,
          podName: use.pod.name,
          podUID: use.pod.uid,
          serviceAccountName,
          serviceAccountUID: account.metadata.uid,
          nodeName,
          nodeUID: node.metadata.uid,
          ...(asked.maxExpirationSeconds !== undefined && { maxExpirationSeconds: asked.maxExpirationSeconds }),
          ...(asked.userAnnotations !== undefined && { unverifiedUserAnnotations: asked.userAnnotations }),
          stubPKCS10Request: stubRequest(key).toString('base64'),
        },
      },
      { namespace: use.namespace },
    )
    const text = key.export({ type: 'pkcs8', format: 'pem' }) as string
    session.certificates.note(use, { name: made.metadata.name!, key: text, since: this.#clock.steady() })
    // From here on its changes are heard of.
    await session.certificates.find(use.namespace, made.metadata.name!)
  }
}
