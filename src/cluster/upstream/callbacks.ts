/** The HTTPS server that kube-apiserver calls for admission and authorization. It has no port: the egress proxy connects it. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { duplexPair, type Duplex } from 'node:stream'
import { json } from 'node:stream/consumers'
import type { Authorizer } from '../../apiserver/contract.ts'
import { attributesOf, type AccessSpec } from '../../apiserver/reviews/spec.ts'
import type { Issued } from '../../machinery/pki/certificate.ts'
import { GRANT_PREFIX } from '../authentication/kubeconfig-tokens.ts'
import { AUTHORIZATION_PATH } from './folder.ts'
import type { GuardWebhook, ReviewedRequest } from './guard-webhook.ts'

/** An import would make Node load undici. */
const { createServer } = process.getBuiltinModule('node:https')

interface Review {
  readonly apiVersion: string
  readonly kind: string
  readonly request: ReviewedRequest
  readonly spec: AccessSpec
}

/** Returns a function that opens a connection to the server. */
export function createCallbackServer(serving: Issued, guards: GuardWebhook, authorizer: Authorizer): () => Duplex {
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const review = (await json(request)) as Review
    const { apiVersion, kind } = review
    const result =
      request.url?.startsWith(AUTHORIZATION_PATH) === true
        ? { status: reviewGrant(review.spec, authorizer) }
        : { response: await guards.review(review.request) }
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ apiVersion, kind, ...result }))
  }
  const server = createServer(
    // kube-apiserver closes idle connections itself. It does not repeat a call on one that the server has just closed.
    { cert: serving.certificate, key: serving.key, keepAliveTimeout: 0 },
    (request, response) => {
      serve(request, response).catch((error: unknown) => response.writeHead(500).end(String(error)))
    },
  )
  return () => {
    const [near, far] = duplexPair()
    near.once('close', () => far.destroy())
    far.once('close', () => near.destroy())
    server.emit('connection', far)
    return near
  }
}

/** Has an opinion only on the users of limited kubeconfigs, whose bindings kube-apiserver cannot see. */
export function reviewGrant(spec: AccessSpec, authorizer: Pick<Authorizer, 'authorize'>): { allowed: boolean } {
  const groups = spec.groups?.filter((group) => group.startsWith(GRANT_PREFIX)) ?? []
  return { allowed: groups.length > 0 && authorizer.authorize(attributesOf(spec, { name: '', groups })).allowed }
}
