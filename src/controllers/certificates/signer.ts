/** Signs approved CertificateSigningRequests of Kubernetes' own signers with the cluster's certificate authority. */
import { X509Certificate } from 'node:crypto'
import { ignoreNotFound } from '../../client/errors.ts'
import type { Condition } from '../../machinery/conditions.ts'
import { loadCa } from '../../machinery/pki/certificate.ts'
import { readRequest, signRequest } from '../../machinery/pki/request.ts'
import type { CertificateAuthority } from '../certificate-authority.ts'
import type { ControllerFactory } from '../contract.ts'
import { workloads } from '../resources.ts'
import { condition, SigningError, signerOf, type SigningRequest } from './signers.ts'
import { timestamp } from '../../machinery/codec/times.ts'

export interface SignerOptions {
  readonly ca: Pick<CertificateAuthority, 'certificate' | 'key'>
  /** The maximum and default validity of certificates in seconds. @default a year */
  readonly longest?: number
  /** Only requests whose name starts with this are signed. @default all requests */
  readonly namePrefix?: string
}

/** The minimum validity of a certificate in seconds. */
const SHORTEST = 600
/** Milliseconds by which certificates are backdated, to tolerate clock skew. */
const BACKDATE = 5 * 60_000

export function certificateSigner({ ca, longest = 365 * 86_400, namePrefix = '' }: SignerOptions): ControllerFactory {
  return (context) => {
    const { client } = context
    const requests = client.informer<SigningRequest>(workloads.certificatesigningrequests)
    return {
      name: 'certificate-signer',
      start() {
        requests.onEvent(({ type, object }) => {
          const name = object.metadata.name!
          if (type !== 'delete' && name.startsWith(namePrefix) && isReady(object)) context.enqueue(name)
        })
      },
      async reconcile(name) {
        if (!requests.synced) await requests.ready()
        const csr = requests.get('', name)
        if (csr === undefined || !isReady(csr)) return
        const status = decide(csr, context.now())
        if (status === undefined) return
        const where = { subresource: 'status' }
        await ignoreNotFound(client.update(workloads.certificatesigningrequests, { ...csr, status }, where))
      },
    }
  }

  /**
   * Returns the status with a certificate or a failure condition, or undefined if the request is for another signer.
   */
  function decide(csr: SigningRequest, now: number): SigningRequest['status'] | undefined {
    const { request: text, usages = [], expirationSeconds } = csr.spec
    try {
      const request = readRequest(Buffer.from(text, 'base64').toString('latin1'))
      if (!signerOf(csr)!(request, usages)) return undefined
      const seconds = Math.min(Math.max(expirationSeconds ?? longest, SHORTEST), longest)
      const notAfter = Math.min(now + seconds * 1000, Date.parse(new X509Certificate(ca.certificate).validTo))
      const issued = signRequest(loadCa(ca), request, { usages, notBefore: now - BACKDATE, notAfter })
      return { ...csr.status, certificate: Buffer.from(issued).toString('base64') }
    } catch (error) {
      if (!(error instanceof SigningError) && !(error instanceof RangeError)) throw error
      const failed: Condition = {
        type: 'Failed',
        status: 'True',
        reason: 'SignerValidationFailure',
        message: error.message,
        lastUpdateTime: timestamp(now),
        lastTransitionTime: timestamp(now),
      }
      return { ...csr.status, conditions: [...(csr.status?.conditions ?? []), failed] }
    }
  }
}

/** Approved, for one of these signers, and neither signed nor denied. */
function isReady(csr: SigningRequest): boolean {
  if (condition(csr, 'Approved') === undefined || condition(csr, 'Denied') !== undefined) return false
  if (condition(csr, 'Failed') !== undefined || (csr.status?.certificate ?? '') !== '') return false
  return signerOf(csr) !== undefined
}
