/**
 * Signs the ConfigMap `cluster-info` in kube-public with the signing bootstrap tokens, so that a joining node can
 * verify it before it knows the cluster CA.
 */
import { createHmac } from 'node:crypto'
import { isExpired } from '../../apiserver/authn/bootstrap-token.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import type { Controller, ControllerContext } from '../contract.ts'

const SIGNATURES: Cost = {
  cause: 'signing it with each bootstrap token',
  fix: 'make its kubeconfig smaller, or delete unused tokens',
}

const TOKENS = 'kube-system'
const TYPE = 'bootstrap.kubernetes.io/token'
const INFO = { namespace: 'kube-public', name: 'cluster-info' } as const
const CONTENT = 'kubeconfig'
const SIGNATURE = 'jws-kubeconfig-'

type Data = Readonly<Record<string, string>>

/** Nothing is read while there is no such ConfigMap. There is one key. */
export function bootstrapSigner(context: ControllerContext): Controller {
  const { client } = context
  const maps = client.informer(resources.configmaps)
  const secrets = client.informer(resources.secrets)
  return {
    name: 'bootstrap-signer',
    findSubject: () => ({ resource: resources.configmaps, key: `${INFO.namespace}/${INFO.name}` }),
    start() {
      maps.onEvent(({ type, object: { metadata } }) => {
        const { namespace, name } = metadata
        if (type !== 'delete' && namespace === INFO.namespace && name === INFO.name) context.enqueue(INFO.name)
      })
      secrets.onEvent(({ object }) => {
        if (object.metadata.namespace === TOKENS && object['type'] === TYPE) context.enqueue(INFO.name)
      })
    },
    async reconcile() {
      if (!maps.synced) await maps.ready()
      if (!secrets.synced) await secrets.ready()
      const map = maps.get(INFO.namespace, INFO.name)
      const data = (map?.['data'] ?? {}) as Data
      const content = data[CONTENT]
      if (map === undefined || content === undefined) return
      const wanted = signed(data, content, secrets.list(TOKENS, TYPE), context.now())
      if (sameData(data, wanted)) return
      await client
        .update(resources.configmaps, { ...map, data: wanted }, { namespace: INFO.namespace })
        .catch((error: unknown) => {
          if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
        })
    },
  }
}

/** Returns the data with up-to-date signatures. */
function signed(data: Data, content: string, secrets: readonly KubeObject[], now: number): Data {
  const wanted = Object.fromEntries(Object.entries(data).filter(([key]) => !key.startsWith(SIGNATURE)))
  for (const secret of secrets) {
    const token = signingToken(secret, now)
    if (token !== undefined) wanted[SIGNATURE + token.id] = detachedSignature(content, token.id, token.secret)
  }
  return wanted
}

/** Returns undefined if the Secret is not a signing token. */
function signingToken(secret: KubeObject, now: number): { readonly id: string; readonly secret: string } | undefined {
  if (secret['type'] !== TYPE) return undefined
  const value = (key: string): string => {
    const data = (secret['data'] ?? {}) as Data
    return Object.hasOwn(data, key) ? Buffer.from(data[key]!, 'base64').toString('utf8') : ''
  }
  const [, id] = /^bootstrap-token-([a-z0-9]{6})$/.exec(secret.metadata.name ?? '') ?? []
  const text = value('token-secret')
  if (id === undefined || value('token-id') !== id || text === '') return undefined
  if (isExpired(value('expiration'), now) || value('usage-bootstrap-signing') !== 'true') return undefined
  return { id, secret: text }
}

/** A detached JWS signed with HS256: RFC 7515, appendix F. */
export function detachedSignature(content: string, id: string, secret: string): string {
  const encoded = (text: string): string => Buffer.from(text).toString('base64url')
  chargeWork(400 + content.length / 4, SIGNATURES)
  const head = encoded(JSON.stringify({ alg: 'HS256', kid: id }))
  const signature = createHmac('sha256', secret)
    .update(`${head}.${encoded(content)}`)
    .digest('base64url')
  return `${head}..${signature}`
}

function sameData(a: Data, b: Data): boolean {
  const keys = Object.keys(a)
  return keys.length === Object.keys(b).length && keys.every((key) => a[key] === b[key])
}
