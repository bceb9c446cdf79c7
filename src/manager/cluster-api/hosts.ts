/**
 * Connections to remote host clusters, one per kubeconfig and namespace. Each client is limited to the namespace of its
 * control planes, so the kubeconfig needs no permissions elsewhere.
 */
import { createHash } from 'node:crypto'
import { MultiNamespaceClient } from '../../client/middleware/multi-namespace.ts'
import type { Client } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig, readConfig } from '../../client/kubeconfig.ts'

interface OpenHost {
  readonly client: Client
  /** Stops the watches and closes the connection. */
  readonly end: () => Promise<void>
  /** Ids of control planes. */
  readonly users: Set<string>
}

export class RemoteHosts {
  readonly #open = new Map<string, OpenHost>()
  #closed = false
  readonly #connect: (client: Client) => readonly [client: Client, end: () => void]

  /** @param connect is called for each new host, and returns the client to use and a function that stops its watches */
  constructor(connect: (client: Client) => readonly [client: Client, end: () => void]) {
    this.#connect = connect
  }

  /** Returns the client for a kubeconfig, and releases the host that `user` used before. @throws Error */
  use(user: string, namespace: string, kubeconfig: string): Client {
    const key = `${namespace}/${createHash('sha256').update(kubeconfig).digest('hex')}`
    let host = this.#open.get(key)
    if (host === undefined) {
      if (this.#closed) throw new Error('the manager is stopping')
      rejectFileReferences(kubeconfig)
      const inner = new HttpsClient(parseKubeconfig(kubeconfig))
      const [client, end] = this.#connect(new MultiNamespaceClient(inner, [namespace]))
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
    void this.#releaseAllExcept(host, user)
    return host.client
  }

  /** Releases the host of `user`. A connection without users is closed. */
  release(user: string): Promise<void> {
    return this.#releaseAllExcept(undefined, user)
  }

  async #releaseAllExcept(kept: OpenHost | undefined, user: string): Promise<void> {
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

const FILE_FIELDS = ['certificate-authority', 'client-certificate', 'client-key', 'tokenFile', 'exec']

/** The author of the Secret must not be able to read the manager's files or run programs in it. @throws Error */
function rejectFileReferences(text: string): void {
  const { clusters, users } = readConfig(text, 'the kubeconfig of the host')
  for (const one of [...(clusters ?? []), ...(users ?? [])]) {
    for (const part of [one?.['cluster'], one?.['user']]) {
      const found = FILE_FIELDS.find((name) => Object.hasOwn((part ?? {}) as object, name))
      if (found !== undefined)
        throw new Error(
          `the kubeconfig of the host has ${found}, which refers to a file or program; embed the credentials in the kubeconfig`,
        )
    }
  }
}
