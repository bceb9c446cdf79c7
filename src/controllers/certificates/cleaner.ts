/** Deletes CertificateSigningRequests that are no longer needed. */
import { X509Certificate } from 'node:crypto'
import { ignoreNotFound } from '../../client/errors.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { parseTime } from '../meta.ts'
import { workloads } from '../resources.ts'
import { condition, type SigningRequest } from './signers.ts'

/** Milliseconds for which a decided request and a pending request are kept. */
const DECIDED_TTL_MS = 60 * 60_000
const PENDING = 24 * 60 * 60_000

/** Milliseconds until the request may be deleted. */
export function timeUntilCleanup(csr: SigningRequest, now: number): number {
  const since = (time: string | undefined): number => parseTime(time ?? csr.metadata.creationTimestamp)
  const certificate = csr.status?.certificate ?? ''
  if (certificate !== '' && hasExpired(certificate, now)) return 0
  const approved = condition(csr, 'Approved')
  const ends: number[] = []
  for (const verdict of [
    condition(csr, 'Denied'),
    condition(csr, 'Failed'),
    certificate === '' ? undefined : approved,
  ]) {
    if (verdict !== undefined) ends.push(since(verdict.lastUpdateTime) + DECIDED_TTL_MS)
  }
  if ((csr.status?.conditions ?? []).length === 0) ends.push(since(undefined) + PENDING)
  // Approved but not yet signed: its signer may still issue it.
  if (ends.length === 0) ends.push(since(approved?.lastUpdateTime) + PENDING)
  return Math.max(0, Math.min(...ends) - now)
}

function hasExpired(certificate: string, now: number): boolean {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo) < now
  } catch {
    // An unparsable certificate is deleted only by age.
    return false
  }
}

/** Each request has one delayed queue entry; a cluster without requests has none. */
export function certificateCleaner(context: ControllerContext): Controller {
  const { client } = context
  const requests = client.informer<SigningRequest>(workloads.certificatesigningrequests)
  return {
    name: 'certificate-cleaner',
    start() {
      requests.onEvent(({ type, object }) => {
        if (type !== 'delete')
          context.enqueue(object.metadata.name!, Math.max(1, timeUntilCleanup(object, context.now())))
      })
    },
    async reconcile(name) {
      if (!requests.synced) await requests.ready()
      const csr = requests.get('', name)
      if (csr === undefined) return
      const wait = timeUntilCleanup(csr, context.now())
      if (wait > 0) {
        context.enqueue(name, wait)
        return
      }
      const preconditions = { uid: csr.metadata.uid! }
      await ignoreNotFound(client.delete(workloads.certificatesigningrequests, name, { preconditions }))
    },
  }
}
