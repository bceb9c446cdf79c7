/** Session affinity. A pod is the only client in its sandbox, so its rule needs only one endpoint. */
import type { Rule } from './contract.ts'

/**
 * Returns the endpoints that a client may use. Rendezvous hashing spreads clients over the endpoints and moves a client
 * only when its endpoint is removed or a new endpoint outranks it.
 */
export function selectEndpoints({ sticky, endpoints }: Rule, client: string): readonly string[] {
  if (!sticky || endpoints.length < 2) return endpoints
  let best = endpoints[0]!
  let bestWeight = -1
  for (const endpoint of endpoints) {
    const weight = hash(`${client} ${endpoint}`)
    if (weight > bestWeight) [best, bestWeight] = [endpoint, weight]
  }
  return [best]
}

/** FNV-1a with a final mix. Without the mix, strings that differ only at the end would rank alike for all clients. */
function hash(text: string): number {
  let value = 0x811c9dc5
  for (let at = 0; at < text.length; at++) value = Math.imul(value ^ text.charCodeAt(at), 0x01000193)
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35)
  return (value ^ (value >>> 16)) >>> 0
}
