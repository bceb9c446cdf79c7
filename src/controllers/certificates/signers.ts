/** The issuing rules of Kubernetes' built-in signers. Pure. */
import type { Condition } from '../../machinery/conditions.ts'
import type { CertificateRequest } from '../../machinery/pki/request.ts'
import type { KubeObject } from '../../machinery/object.ts'

export interface SigningRequest extends KubeObject {
  spec: {
    request: string
    signerName: string
    usages?: string[]
    expirationSeconds?: number
    /** The requester. */
    username?: string
    groups?: string[]
    uid?: string
    extra?: Record<string, string[]>
  }
  status?: { certificate?: string; conditions?: Condition[] }
}

/** The start of the names of the requests that the library's `addUser` creates. */
export const ADDED_USER_PREFIX = 'tenantry-user-'

/** A request that a signer will never sign. */
export class SigningError extends Error {}

/** Whether the signer signs such a request. @throws SigningError if the request violates the signer's rules */
type Signer = (request: CertificateRequest, usages: readonly string[]) => boolean

const SIGNERS: ReadonlyMap<string, Signer> = new Map([
  ['kubernetes.io/kube-apiserver-client', isClient],
  ['kubernetes.io/kube-apiserver-client-kubelet', isKubeletClient],
  ['kubernetes.io/kubelet-serving', isKubeletServing],
  ['kubernetes.io/legacy-unknown', () => true],
])

/** Returns undefined for a signer that is not built in. */
export function signerOf({ spec }: SigningRequest): Signer | undefined {
  return SIGNERS.get(spec.signerName)
}

function isClient(_request: CertificateRequest, usages: readonly string[]): boolean {
  const allowed = ['digital signature', 'key encipherment', 'client auth']
  return usages.includes('client auth') && usages.every((usage) => allowed.includes(usage))
}

function isKubeletClient(request: CertificateRequest, usages: readonly string[]): boolean {
  ofNode(request)
  if (request.dns > 0) throw new SigningError('DNS subjectAltNames are not allowed')
  if (request.emails > 0) throw new SigningError('Email subjectAltNames are not allowed')
  if (request.ips > 0) throw new SigningError('IP subjectAltNames are not allowed')
  if (request.uris > 0) throw new SigningError('URI subjectAltNames are not allowed')
  nodeName(request)
  exactly(usages, 'client auth')
  return true
}

function isKubeletServing(request: CertificateRequest, usages: readonly string[]): boolean {
  ofNode(request)
  if (request.dns + request.ips === 0) throw new SigningError('DNS or IP subjectAltName is required')
  if (request.emails > 0) throw new SigningError('Email subjectAltNames are not allowed')
  if (request.uris > 0) throw new SigningError('URI subjectAltNames are not allowed')
  exactly(usages, 'server auth')
  nodeName(request)
  return true
}

function ofNode({ organizations }: CertificateRequest): void {
  if (organizations.length !== 1 || organizations[0] !== 'system:nodes') {
    throw new SigningError('subject organization is not system:nodes')
  }
}

function nodeName({ commonName }: CertificateRequest): void {
  if (!commonName.startsWith('system:node:')) {
    throw new SigningError('subject common name does not begin with system:node:')
  }
}

/** Only RSA keys support key encipherment, so that usage is optional. */
function exactly(usages: readonly string[], auth: string): void {
  const wanted = new Set(['digital signature', 'key encipherment', auth])
  const has = new Set(usages)
  const needed = [...wanted].filter((usage) => usage !== 'key encipherment')
  if ([...has].every((usage) => wanted.has(usage)) && needed.every((usage) => has.has(usage))) return
  throw new SigningError(`usages did not match [${[...wanted].toSorted((a, b) => (a < b ? -1 : 1)).join(' ')}]`)
}

export function condition({ status }: SigningRequest, type: string): Condition | undefined {
  return status?.conditions?.find((one) => one.type === type && one.status === 'True')
}
