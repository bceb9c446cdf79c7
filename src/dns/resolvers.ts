/** The upstream resolvers: either configured, or read periodically from resolv.conf. */
import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import type { Resolver } from './contract.ts'

/** The file is read again after this long. */
const RELOAD_INTERVAL_MS = 10_000
/** An unresponsive resolver is tried last for this long. */
const DEMOTION_MS = 10_000

export interface ResolversOptions {
  /** @default the `nameserver` entries of `file` */
  readonly resolvers?: readonly Resolver[]
  /** @default '/etc/resolv.conf' */
  readonly file?: string
  /** Returns monotonic time in milliseconds. */
  clock(): number
}

export class Resolvers {
  readonly #options: ResolversOptions
  readonly #demotedUntil = new Map<string, number>()
  #read: Promise<readonly Resolver[]> | undefined
  #until = 0

  constructor(options: ResolversOptions) {
    this.#options = options
  }

  /** Returns the resolvers in their configured order, with unresponsive ones last. */
  async list(): Promise<readonly Resolver[]> {
    const { resolvers, clock } = this.#options
    const now = clock()
    if (resolvers === undefined && (this.#read === undefined || this.#until <= now)) {
      this.#until = now + RELOAD_INTERVAL_MS
      this.#read = readResolvers(this.#options.file ?? '/etc/resolv.conf')
    }
    const all = resolvers ?? (await this.#read!)
    if (this.#demotedUntil.size === 0) return all
    for (const [key, until] of this.#demotedUntil) if (until <= now) this.#demotedUntil.delete(key)
    const isSilent = (resolver: Resolver): boolean => this.#demotedUntil.has(getResolverKey(resolver))
    return [...all.filter((each) => !isSilent(each)), ...all.filter(isSilent)]
  }

  /** Moves an unresponsive resolver to the end of the list for a while. */
  demote(resolver: Resolver): void {
    this.#demotedUntil.set(getResolverKey(resolver), this.#options.clock() + DEMOTION_MS)
  }
}

const getResolverKey = ({ address, port = 53 }: Resolver): string => `${address} ${port}`

async function readResolvers(file: string): Promise<readonly Resolver[]> {
  const text = await readFile(file, 'utf8').catch(() => '')
  const found = Array.from(text.matchAll(/^[ \t]*nameserver[ \t]+(\S+)/gm), ([, address]) => ({ address: address! }))
  return found.filter(({ address }) => isIP(address.replace(/%.*/, '')) !== 0)
}
