/**
 * Resolves host names without the libuv thread pool, which file and database I/O need: an unresponsive name server must
 * not block other tenants. Reads the hosts file. Search domains are not supported, so names must be fully qualified.
 */
import { Resolver } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'

/**
 * Resolves a name to addresses, best first. `allowsDns` allows querying name servers in addition to the hosts file.
 * @throws NoSuchHostError, or another error with Go's message
 */
export type Lookup = (name: string, allowsDns: boolean) => Promise<readonly string[]>

export class NoSuchHostError extends Error {
  constructor(name: string) {
    super(`lookup ${name}: no such host`)
  }
}

export interface LookupOptions {
  /** @default '/etc/hosts' */
  readonly hosts?: string
  /** Monotonic milliseconds. @default performance.now */
  readonly clock?: () => number
}

/** Milliseconds for which a result is cached. */
const FRESH = 10_000
/** Maximum number of cached names. */
const MAX = 1024

interface Known {
  readonly until: number
  readonly addresses: Promise<readonly string[]>
}

/** All clusters of a process share one resolver. */
export function createLookup(options: LookupOptions = {}): Lookup {
  const { hosts: file = '/etc/hosts', clock = () => performance.now() } = options
  const resolver = new Resolver({ timeout: 2000, tries: 2 })
  const known = new Map<string, Known>()
  let hosts: { until: number; names: Promise<ReadonlyMap<string, readonly string[]>> } | undefined

  const here = async (name: string): Promise<readonly string[] | undefined> => {
    if (hosts === undefined || hosts.until <= clock()) hosts = { until: clock() + FRESH, names: readHosts(file) }
    const local = (await hosts.names).get(name)
    if (local !== undefined) return local
    return name === 'localhost' || name.endsWith('.localhost') ? ['127.0.0.1', '::1'] : undefined
  }
  const find = async (name: string): Promise<readonly string[]> => {
    const own = await here(name)
    if (own !== undefined) return own
    const found = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)])
    const addresses = found.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    if (addresses.length > 0) return addresses
    const [failed] = found.flatMap((result) =>
      result.status === 'rejected' ? [result.reason as { code?: string }] : [],
    )
    const none = failed?.code === 'ENOTFOUND' || failed?.code === 'ENODATA' || failed?.code === 'EBADNAME'
    throw none ? new NoSuchHostError(name) : new Error(`lookup ${name}: i/o timeout`)
  }
  return async (hostname, allowsDns) => {
    const name = hostname.toLowerCase().replace(/\.$/, '')
    if (!allowsDns) {
      const own = await here(name)
      if (own === undefined) throw new NoSuchHostError(name)
      return own
    }
    const now = clock()
    const old = known.get(name)
    if (old !== undefined && old.until > now) return old.addresses
    const addresses = find(name)
    known.delete(name)
    if (known.size >= MAX) known.delete(known.keys().next().value!)
    const entry = { until: now + FRESH, addresses }
    known.set(name, entry)
    addresses.catch(() => {
      if (known.get(name) === entry) known.delete(name)
    })
    return addresses
  }
}

async function readHosts(file: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const names = new Map<string, string[]>()
  const text = await readFile(file, 'utf8').catch(() => '')
  for (const line of text.split('\n')) {
    const [address, ...aliases] = line.replace(/#.*/, '').trim().split(/\s+/)
    for (const alias of aliases) {
      const name = alias.toLowerCase()
      const list = names.get(name)
      if (list === undefined) names.set(name, [address!])
      else list.push(address!)
    }
  }
  return names
}
