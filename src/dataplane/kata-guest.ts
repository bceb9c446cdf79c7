/**
 * The guest kernel of a Kata Containers pod. Its traffic bypasses the host's rules, so rules are written through the
 * shim: `PUT /iptables` and `/ip6tables` on a Unix socket, with input for `iptables-restore`, which the Kata agent runs
 * in the guest. The response is 200 without a body, or 500 with the reason.
 */
import { closeSync, constants, openSync } from 'node:fs'
import type { Client } from 'undici'
import { undici } from '../client/undici.ts'
import { isIPv6, type Rules } from './contract.ts'
import { renderIptables } from './iptables.ts'
import type { Sandbox } from './sandbox.ts'

/** The name of the shim's socket in the sandbox directory. */
export const SHIM_SOCKET = 'shim-monitor.sock'

/** The Kata agent waits up to five seconds for the iptables lock, and the shim waits for the agent. */
const REQUEST_TIMEOUT_MS = 15_000

export class KataGuest implements Sandbox {
  readonly id: string
  readonly #client: string
  /** The open sandbox directory. A path through this descriptor stays within the length limit of Unix sockets. */
  readonly #descriptor: number
  readonly #shim: Client

  /** @param directory the sandbox directory. @param client identifies the pod for session affinity */
  constructor(id: string, directory: string, client: string) {
    this.id = id
    this.#client = client
    this.#descriptor = openSync(directory, constants.O_DIRECTORY)
    const socketPath = `/proc/self/fd/${this.#descriptor}/${SHIM_SOCKET}`
    this.#shim = new (undici().Client)('http://shim', {
      socketPath,
      headersTimeout: REQUEST_TIMEOUT_MS,
      bodyTimeout: REQUEST_TIMEOUT_MS,
    })
  }

  async apply(rules: Rules, before?: Rules): Promise<void> {
    // Guests without IPv6 have no ip6tables. IPv4 goes last because it has the rule that releases the init container.
    if (hasIPv6(rules) || (before !== undefined && hasIPv6(before))) await this.#put('/ip6tables', rules, 6)
    await this.#put('/iptables', rules, 4)
  }

  close(): void {
    void this.#shim.destroy().finally(() => closeSync(this.#descriptor))
  }

  async #put(path: string, rules: Rules, family: 4 | 6): Promise<void> {
    const body = renderIptables(rules, this.#client, family)
    // The connection is not kept alive, because the next request may be hours away.
    const { statusCode, body: responseBody } = await this.#shim.request({ method: 'PUT', path, body, reset: true })
    const detail = await responseBody.text()
    if (statusCode !== 200)
      throw new Error(`the Kata guest rejected the ${path.slice(1)} rules: ${detail.slice(0, 500)}`)
  }
}

const hasIPv6 = (rules: Rules): boolean => [...rules.values()].some(({ address }) => isIPv6(address))
