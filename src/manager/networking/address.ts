/** Where the nodes of a virtual cluster with `nodes: own` or `mixed` reach its API server. */
import { hostOf } from '../../client/url-host.ts'

/** `here` is the address that the control plane advertises by itself. */
export type ApiServerAddress = { readonly host: string; readonly port: number } | 'here'

/**
 * A control plane that is given a DNS name leaves the endpoints of the Service `kubernetes` to endpoint-publisher.ts, so it
 * neither restarts when the name's addresses change nor fails to start when the name does not resolve.
 *
 * @param endpoint `status.endpoint`, or undefined if the cluster is not exposed
 */
export function toApiServerAddress(endpoint: string | undefined): ApiServerAddress {
  return endpoint === undefined ? 'here' : parseEndpoint(endpoint)
}

/** `https://[2001:db8::1]:6443` is `2001:db8::1` and 6443. */
export function parseEndpoint(endpoint: string): { readonly host: string; readonly port: number } {
  const url = new URL(endpoint)
  return { host: hostOf(url), port: Number(url.port || 443) }
}
