/** Auto-approves kubelet client certificate requests from authorized requesters, so that nodes can join unattended. */
import { ignoreNotFound } from '../../client/errors.ts'
import { readRequest } from '../../machinery/pki/request.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { ControllerContext, ControllerFactory } from '../contract.ts'
import { workloads } from '../resources.ts'
import { condition, SigningError, signerOf, type SigningRequest } from './signers.ts'
import { timestamp } from '../../machinery/codec/times.ts'

const KUBELET_CLIENT = 'kubernetes.io/kube-apiserver-client-kubelet'

/** Milliseconds after which an unauthorized request is checked again. */
const AGAIN = 60_000

export const certificateApprover: ControllerFactory = (context) => {
  const { client } = context
  const requests = client.informer<SigningRequest>(workloads.certificatesigningrequests)
  return {
    name: 'certificate-approver',
    start() {
      requests.onEvent(({ type, object }) => {
        if (type !== 'delete' && isOpen(object)) context.enqueue(object.metadata.name!)
      })
    },
    async reconcile(name) {
      if (!requests.synced) await requests.ready()
      const csr = requests.get('', name)
      if (csr === undefined || !isOpen(csr)) return
      const node = nodeOf(csr)
      if (node === undefined) return
      const right = await rightOf(context, csr, node)
      // The RBAC permissions may be granted after the request arrives.
      if (right === undefined) return context.enqueue(name, AGAIN)
      const now = timestamp(context.now())
      const approved = {
        type: 'Approved',
        status: 'True',
        reason: 'AutoApproved',
        message: `The user may create certificatesigningrequests/${right}.`,
        lastUpdateTime: now,
        lastTransitionTime: now,
      }
      const status = { ...csr.status, conditions: [...(csr.status?.conditions ?? []), approved] }
      await ignoreNotFound(
        client.update(workloads.certificatesigningrequests, { ...csr, status }, { subresource: 'approval' }),
      )
    },
  }
}

/** Whether the request is a kubelet's and is neither approved nor denied. */
function isOpen(csr: SigningRequest): boolean {
  if (csr.spec.signerName !== KUBELET_CLIENT || (csr.status?.certificate ?? '') !== '') return false
  return condition(csr, 'Approved') === undefined && condition(csr, 'Denied') === undefined
}

/** The permission under which the request is approved; undefined if another approver must decide. */
async function rightOf(
  { client }: ControllerContext,
  { spec: { username = '', groups = [], uid, extra } }: SigningRequest,
  node: string,
): Promise<string | undefined> {
  for (const subresource of username === node ? ['selfnodeclient', 'nodeclient'] : ['nodeclient']) {
    const resourceAttributes = {
      group: 'certificates.k8s.io',
      resource: 'certificatesigningrequests',
      subresource,
      verb: 'create',
    }
    const review: KubeObject = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      metadata: {},
      spec: { user: username, groups, ...(uid && { uid }), ...(extra && { extra }), resourceAttributes },
    }
    const { status } = await client.create(workloads.subjectaccessreviews, review)
    if (status.allowed === true) return subresource
  }
  return undefined
}

/** The user that the certificate is for; undefined if the signer would reject it. */
function nodeOf(csr: SigningRequest): string | undefined {
  try {
    const request = readRequest(Buffer.from(csr.spec.request, 'base64').toString('latin1'))
    return signerOf(csr)!(request, csr.spec.usages ?? []) ? request.commonName : undefined
  } catch (error) {
    if (error instanceof SigningError || error instanceof RangeError) return undefined
    throw error
  }
}
