/**
 * Other clusters that virtual clusters of control planes here are on: one connection for each kubeconfig. What is in another
 * namespace than the control plane is nothing to it, and its kubeconfig needs no right to that.
 */
import { createHash } from 'node:crypto'
import { ConfinedClient } from '../../client/middleware/multi-namespace.ts'
import type { Client } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig, readConfig } from '../../client/kubeconfig.ts'

interface Open {
  readonly client: Client
  /** Ends what was begun with it. */
  readonly end: () => Promise<void>
  /** Ids of control planes. */
  readonly users: Set<string>
}

export class Hosts {
  readonly #open = new Map<string, Open>()
  #closed = false
  readonly #begin: (client: Client) => readonly [client: Client, end: () => void]

  /** @param begin hears of each new host, and answers the client to use and how to end what it began */
  constructor(begin: (client: Client) => readonly [client: Client, end: () => void]) {
    this.#begin = begin
  }

  /** The host of this kubeconfig, for a control plane that has had none or another one. @throws Error */
  use(user: string, namespace: string, kubeconfig: string): Client {
    const key = `${namespace}/${createHash('sha256').update(kubeconfig).digest('hex')}`
    let host = this.#open.get(key)
    if (host === undefined) {
      if (this.#closed) throw new Error('the manager ends')
      refuseFiles(kubeconfig)
      const inner = new HttpsClient(parseKubeconfig(kubeconfig))
      const [client, end] = this.#begin(new ConfinedClient(inner, [namespace]))
      host = {
        client,
        users: new Set(),
        end: async () => {
          end()
          await inner.close()
        },
      }
      this.#open.set(key, host)
    }
    host.users.add(user)
    void this.#leaveAllBut(host, user)
    return host.client
  }

  /** A host that nobody uses any more is left. */
  leave(user: string): Promise<void> {
    return this.#leaveAllBut(undefined, user)
  }

  async #leaveAllBut(kept: Open | undefined, user: string): Promise<void> {
    const left = [...this.#open].filter(([, host]) => host !== kept && host.users.delete(user) && host.users.size === 0)
    for (const [key] of left) this.#open.delete(key)
    await Promise.all(left.map(([, { end }]) => end()))
  }

  async close(): Promise<void> {
    this.#closed = true
    const all = [...this.#open.values()]
    this.#open.clear()
    await Promise.all(all.map(({ end }) => end()))
  }
}

const FILES = ['certificate-authority', 'client-certificate', 'client-key', 'tokenFile', 'exec']

/** Whoever writes such a Secret has no business with files and programs of the manager. @throws Error */
function refuseFiles(text: string): void {
  const { clusters, users } = readConfig(text, 'the kubeconfig of the host')
  for (const one of [...(clusters ?? []), ...(users ?? [])]) {
    for (const part of [one?.['cluster'], one?.['user']]) {
      const found = FILES.find((name) => Object.hasOwn((part ?? {}) as object, name))
      if (found !== undefined)
        throw new Error(`the kubeconfig of the host has ${found}, which leads out of it; write the data itself there`)
    }
  }
}
