/** What one tenant's signers are asked for, followed as long as a pod asks for a certificate. */
import type { Client, Informer } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { certificateKey, parseCertificateKey, type CertificateUse } from './certificate-use.ts'

/** A request that was made, with the key that its certificate will belong to. */
export interface Pending {
  /** The PodCertificateRequest. */
  readonly name: string
  /** PEM. Only here until the certificate is there: after a restart another one is asked for. */
  readonly key: string
  /** Milliseconds since the epoch. */
  readonly since: number
}

const idOf = (use: CertificateUse): string => `${use.namespace}/${certificateKey(use)}`

export class CertificateRequests {
  readonly #client: Client
  readonly #changed: (use: CertificateUse) => void
  /** All that pods ask for. */
  readonly #uses = new Map<string, Pending | undefined>()
  #followed: { readonly informer: Informer; readonly end: () => void } | undefined

  /** @param changed called for each use of a pod of whose requests one is not as it was */
  constructor(client: Client, changed: (use: CertificateUse) => void) {
    this.#client = client
    this.#changed = changed
  }

  /** Whether a pod asks for any. */
  get any(): boolean {
    return this.#uses.size > 0
  }

  wanted(use: CertificateUse): boolean {
    return this.#uses.has(idOf(use))
  }

  /** A pod began or ceased to ask for it. */
  want(use: CertificateUse, wanted: boolean): void {
    if (!wanted) this.#uses.delete(idOf(use))
    else if (!this.wanted(use)) this.#uses.set(idOf(use), undefined)
    if (!this.any) this.stop()
  }

  pending(use: CertificateUse): Pending | undefined {
    return this.#uses.get(idOf(use))
  }

  /** Without `pending`, nothing is under way any more. */
  note(use: CertificateUse, pending: Pending | undefined): void {
    if (this.wanted(use)) this.#uses.set(idOf(use), pending)
  }

  async find(namespace: string, name: string): Promise<KubeObject | undefined> {
    const { informer } = (this.#followed ??= this.#follow())
    await informer.ready()
    return informer.get(namespace, name)
  }

  stop(): void {
    this.#followed?.end()
    this.#followed = undefined
  }

  #follow(): { readonly informer: Informer; readonly end: () => void } {
    const end = new AbortController()
    const informer = this.#client.informer(resources.podcertificaterequests, { signal: end.signal })
    const off = informer.onEvent(({ object }) => {
      if (!informer.synced) return
      for (const id of this.#uses.keys()) {
        const slash = id.indexOf('/')
        const use = parseCertificateKey(id.slice(0, slash), id.slice(slash + 1))
        if (use.pod.uid === object['spec']?.podUID) this.#changed(use)
      }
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
