/** Single requests without retries, each on a connection of its own, so that a test sees what any client would. */
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import type { Connection } from '../../src/client/connection.ts'
import type { Client } from '../../src/client/contract.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { at, type ManagedHost } from './managers.ts'

type Sender = Connection & { readonly userAgent?: string }

export async function readConnection({ client }: Pick<ManagedHost, 'client'>, name: string): Promise<Connection> {
  const secret = await client.get(resources.secrets, `${name}-kubeconfig`, at)
  return parseKubeconfig(Buffer.from(secret['data'].kubeconfig as string, 'base64').toString())
}

export function openResponse(to: Sender, path: string, body?: object): Promise<IncomingMessage> {
  const headers = {
    'content-type': 'application/json',
    ...(to.userAgent && { 'user-agent': to.userAgent }),
    ...(to.token && { authorization: `Bearer ${to.token}` }),
  }
  const tls = { servername: to.tlsServerName, ca: to.ca, cert: to.clientCertificate, key: to.clientKey }
  return new Promise((resolve, reject) =>
    request(to.server + path, { ...tls, headers, method: body ? 'POST' : 'GET', agent: false }, resolve)
      .on('error', reject)
      .end(body && JSON.stringify(body)),
  )
}

/** A GET, or a POST if there is a body. */
export async function send(to: Sender, path: string, body?: object): Promise<{ code: number; body: string }> {
  const response = await openResponse(to, path, body)
  return { code: response.statusCode!, body: await text(response) }
}

/** Returns a token of the ServiceAccount default/default, which is bound to the pod if one is given. */
export async function createToken(tenant: Client, pod?: KubeObject): Promise<string> {
  const boundObjectRef = pod && { apiVersion: 'v1', kind: 'Pod', name: pod.metadata.name, uid: pod.metadata.uid }
  const body = JSON.stringify({ spec: { expirationSeconds: 30 * 86_400, boundObjectRef } })
  const response = await tenant.raw('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', body)
  return JSON.parse(response).status.token as string
}
