/** Tunnels through the proxy that HTTPS_PROXY names. Node's own support cannot connect to an address that was checked. */
import type { IncomingMessage } from 'node:http'
import { once } from 'node:events'
import { isIP, type Socket } from 'node:net'
import { unescape } from 'node:querystring'
import { joinHostPort } from '../../../apiserver/dial/secure.ts'
import { hostOf } from '../../../client/url-host.ts'
import { isInRange } from '../../../machinery/ip.ts'

export type Environment = Readonly<Record<string, string | undefined>>

/** @throws Error without the variable's value, which may have a password */
export function selectProxy(env: Environment, host: string, port: number): URL | undefined {
  const text = env['HTTPS_PROXY'] || env['https_proxy']
  const exceptions = (env['NO_PROXY'] || env['no_proxy'] || '').toLowerCase().match(/[^\s,]+/g) ?? []
  if (!text || exceptions.some((entry) => matchesException(entry, host, port))) return undefined
  const proxy = URL.parse(text.includes('://') ? text : `http://${text}`)
  if (proxy?.protocol === 'http:' || proxy?.protocol === 'https:') return proxy
  throw new Error('HTTPS_PROXY must be an http or https URL, such as http://proxy.example:3128')
}

function matchesException(entry: string, host: string, port: number): boolean {
  if (entry.includes('/')) return isInRange(host, entry)
  const suffix = `.${entry.replace(/^\*?\./, '')}`
  return entry === '*' || [host, joinHostPort(host, port)].some((name) => `.${name}`.endsWith(suffix))
}

/** Connects to the first of the hosts that the proxy reaches. */
export async function openTunnel(
  proxy: URL,
  hosts: readonly string[],
  port: number,
  signal: AbortSignal,
): Promise<Socket> {
  const failures: string[] = []
  for (const host of hosts) {
    const authority = joinHostPort(host, port)
    try {
      return await requestTunnel(proxy, authority, signal)
    } catch (error) {
      failures.push(`${authority}: ${(error as Error).message}`)
      if (signal.aborted) break
    }
  }
  throw new Error(`the proxy ${proxy.host} did not connect to ${failures[0]!}; check HTTPS_PROXY and NO_PROXY`)
}

async function requestTunnel(proxy: URL, authority: string, signal: AbortSignal): Promise<Socket> {
  const { request } = proxy.protocol === 'https:' ? await import('node:https') : await import('node:http')
  const credentials = Buffer.from(unescape(`${proxy.username}:${proxy.password}`)).toString('base64')
  const host = hostOf(proxy)
  const outgoing = request({
    method: 'CONNECT',
    host,
    port: proxy.port,
    // The default is the name in the header Host.
    servername: isIP(host) === 0 ? host : '',
    path: authority,
    agent: false,
    headers: { host: authority, ...(proxy.username && { 'proxy-authorization': `Basic ${credentials}` }) },
  })
  try {
    // The signal must not end the tunnel later, so the request does not get it.
    const [{ statusCode }, socket] = (await once(outgoing.end(), 'connect', { signal })) as [IncomingMessage, Socket]
    if (statusCode === 200) return socket
    socket.destroy()
    throw new Error(`status ${statusCode!}`)
  } catch (error) {
    outgoing.on('error', () => undefined).destroy()
    throw error
  }
}
