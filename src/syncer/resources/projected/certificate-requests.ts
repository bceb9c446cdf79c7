/** Tracks and watches one tenant's PodCertificateRequests for as long as a pod uses a certificate. */
import type { Client, Informer } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { certificateKey, type CertificateUse } from './certificate-use.ts'

/** A submitted request and its private key. */
export interface PendingRequest {
  /** Name of the PodCertificateRequest. */
  readonly name: string
  /**
   * The private key in PEM. It exists only in memory until the certificate is issued, so a restart causes a new
   * request.
   */
  readonly key: string
  /** When the request was created, in milliseconds of the monotonic clock. */
  readonly since: number
}

const getUseId = (use: CertificateUse): string => `${use.namespace}/${certificateKey(use)}`

export class CertificateRequests {
  readonly #client: Client
  readonly #changed: (use: CertificateUse) => void
  /** Every use that a pod needs, with its pending request if it has one. */
  readonly #uses = new Map<string, PendingRequest | undefined>()
  /** The same uses, by the uid of their pod and then by id. */
  readonly #usesByPod = new Map<string, Map<string, CertificateUse>>()
  #watch: { readonly informer: Informer; readonly end: () => void } | undefined

  /** @param changed called for every use of a pod when one of that pod's requests changes */
  constructor(client: Client, changed: (use: CertificateUse) => void) {
    this.#client = client
    this.#changed = changed
  }

  /** Whether any pod uses a certificate. */
  get any(): boolean {
    return this.#uses.size > 0
  }

  wanted(use: CertificateUse): boolean {
    return this.#uses.has(getUseId(use))
  }

  /** Records whether a pod needs the use. */
  want(use: CertificateUse, wanted: boolean): void {
    if (!wanted) this.#uses.delete(getUseId(use))
    else if (!this.wanted(use)) this.#uses.set(getUseId(use), undefined)
    const own = this.#usesByPod.get(use.pod.uid) ?? new Map<string, CertificateUse>()
    if (wanted) own.set(getUseId(use), use)
    else own.delete(getUseId(use))
    if (own.size > 0) this.#usesByPod.set(use.pod.uid, own)
    else this.#usesByPod.delete(use.pod.uid)
    if (!this.any) this.stop()
  }

  pending(use: CertificateUse): PendingRequest | undefined {
    return this.#uses.get(getUseId(use))
  }

  /** Records the pending request of a use. Undefined clears it. */
  setPending(use: CertificateUse, pending: PendingRequest | undefined): void {
    if (this.wanted(use)) this.#uses.set(getUseId(use), pending)
  }

  async find(namespace: string, name: string): Promise<KubeObject | undefined> {
    const { informer } = (this.#watch ??= this.#startWatch())
    await informer.ready()
    return informer.get(namespace, name)
  }

  stop(): void {
    this.#watch?.end()
    this.#watch = undefined
  }

  #startWatch(): { readonly informer: Informer; readonly end: () => void } {
    const end = new AbortController()
    const informer = this.#client.informer(resources.podcertificaterequests, { signal: end.signal })
    const off = informer.onEvent(({ object }) => {
      const { podUID = '' } = (object['spec'] ?? {}) as { podUID?: string }
      if (informer.synced) for (const use of this.#usesByPod.get(podUID)?.values() ?? []) this.#changed(use)
    })
    return {
      informer,
      end: () => {
        off()
        end.abort()
      },
    }
  }
}
