/**
 * An embedded cluster: API server and controllers over one range of a store. Host and virtual clusters are the same
 * code.
 *
 * A virtual cluster begins with its first use. Until somebody connects it is a listening port, an authority and its
 * admin's certificate: no API, no controllers, no syncer session (`beforeUse`). The first request waits until
 * everything is there that a new cluster has; `begin` does not wait for it. What was used by an earlier process begins in
 * its turn, or when somebody asks for it: no one waits for the others.
 */
import { trustData } from '../apiserver/aggregation/trust.ts'
import { legacyToken } from '../apiserver/authn/legacy-token.ts'
import { tokenKey } from '../apiserver/authn/jwt.ts'
import { bootstrapEntries, DEFAULT_SERVICE_CIDR } from '../apiserver/bootstrap/entries.ts'
import type { Handler } from '../apiserver/exchange.ts'
import { listen, type Credentials, type Listener, type ListenOptions } from '../apiserver/transport/listen.ts'
import type { Client } from '../client/contract.ts'
import type { Sleeper } from '../controllers/contract.ts'
import { firstAddress } from '../machinery/ip.ts'
import type { Range } from '../store/contract.ts'
import { saved } from './backup/create.ts'
import { builtinResources } from './builtin.ts'
import {
  dueOf,
  readIdentity,
  readNewIdentity,
  renewed,
  serviceAccountKey,
  withNames,
  writeIdentity,
  type ClusterIdentity,
  type NewIdentity,
} from './pki/identity.ts'
import { furniture } from './startup/initial-objects.ts'
import { kubeconfig } from './pki/kubeconfig.ts'
import { catchUp } from './storage/revision-check.ts'
import { PacedClient } from '../client/middleware/throttled.ts'
import { PatientClient } from '../client/middleware/lazy.ts'
import { portsFor } from './startup/ports.ts'
import { openRange } from './storage/keyspace.ts'
import { prepareResume } from './storage/resume.ts'
import type { Cluster, ClusterFacts, ClusterOptions, Preparation } from './contract.ts'
import { assemble, proxyAuthorities, trusted, type Parts } from './apiserver.ts'
import { Sleepers } from './startup/lazy-controllers.ts'

/** @throws OutdatedError */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const { runtime, serviceCidr = DEFAULT_SERVICE_CIDR, names = [] } = options
  const address = told(options.address ?? '127.0.0.1')
  const range = await rangeOf(options, serviceCidr)
  const serviceIp = options.serviceIp ?? firstAddress(serviceCidr)
  const advanced = options.seen !== undefined && catchUp(range, options.seen)
  if (options.pausedAt !== undefined)
    await prepareResume(range, { since: options.pausedAt, until: runtime.now() }, options.mixed === true)
  const naming = (more: readonly string[]) => ({
    name: options.name,
    addresses: [...new Set([address, options.advertiseAddress ?? address, serviceIp, ...more])],
    now: runtime.now(),
  })
  let named = names
  const changes: Partial<Pick<ClusterOptions, 'authentication' | 'podGuard' | 'audit'>> = {}
  let prepare: Preparation | undefined
  let port = 0
  let used: Used | undefined
  let stopping: Promise<void> | undefined
  const onRenewal: (() => void)[] = []
  // Whoever has used it has written into it.
  const mayRest = options.rests === true && !advanced && options.incoming === undefined
  const unused = mayRest ? readNewIdentity(range, naming(names)) : undefined
  const found = unused ?? readIdentity(range, naming(names))
  let known: NewIdentity = found.identity
  const use = (): Used => (used ??= begin())
  let visited = false
  const visit = (): Used => {
    visited = true
    return use()
  }
  const begin = (): Used => {
    if (stopping !== undefined) throw new Error('the cluster is stopped')
    const { identity, changed } = readIdentity(range, naming(named))
    known = identity
    const parts = assemble({ ...options, ...changes }, range, identity, serviceCidr)
    const client = parts.clientAs(undefined)
    const endpoint = { host: options.advertiseAddress ?? address, port: options.advertisePort ?? port }
    const facts: ClusterFacts = {
      ca: {
        get certificate() {
          return known.ca.certificate
        },
        key: identity.ca.key,
        onRenewal: (run) => void onRenewal.push(run),
      },
      accountToken: (account) => legacyToken(tokenKey(serviceAccountKey(identity)), account),
      endpoint,
      serviceIp,
      builtin: builtinResources(),
      aggregated: parts.aggregated,
    }
    const turn = (underWay = 1) => runtime.fairShare.follow(options.id, underWay)
    // Controllers of a host work for all.
    const paced = options.rests === true && { client: new PacedClient(client, turn), turn }
    const running = runtime.engine.add({ id: options.id, client, ...paced }, [])
    runtime.risers.begin(options.controllers?.(facts) ?? [], (factory) => running.start(factory, true))
    const born =
      unused === undefined
        ? []
        : furniture({
            ca: identity.ca.certificate,
            trust: trustData(trusted(identity, options)),
            serviceIp,
            endpoint,
            now: runtime.now(),
            uuid: () => crypto.randomUUID(),
          })
    const after = unused === undefined ? undefined : range.revision + 1 + born.length
    let old = true
    const wake = (sleeper: Sleeper<ClusterFacts>): void => {
      const factory = sleeper.of(facts)
      if (factory !== undefined) running.start(factory, old)
    }
    const sleepers = new Sleepers(range, options.sleepers ?? [], wake, after)
    old = false
    const begun: Used = { identity, parts, client, running, sleepers, ready: undefined }
    const onError = (error: unknown) => runtime.log.warn('the first use', { cluster: options.id, error: String(error) })
    if (unused === undefined) {
      // Its names are others since it was started.
      if (changed) void writeIdentity(range, { ...identity, port }).catch(onError)
      // In a turn of its own, as below.
      if (prepare !== undefined)
        begun.ready = Promise.resolve('again' as const)
          .then(prepare)
          .catch(onError)
          .then(() => void (begun.ready = undefined))
      return begun
    }
    // What a cluster has from the start is there before the first answer.
    const first = Promise.all([
      writeIdentity(range, { ...identity, port }, born).catch((error: unknown) => {
        // Then controllers must see to it.
        sleepers.end()
        throw error
      }),
      parts.trusted,
      runtime.engine.settled(options.id),
      // In a turn of its own: it asks for clients.
      Promise.resolve().then(() => prepare?.('first')),
    ])
    begun.ready = first.catch(onError).then(() => void (begun.ready = undefined))
    return begun
  }
  const handler: Handler = (exchange) => {
    runtime.rest.touch()
    const { ready, parts } = visit()
    return ready === undefined ? parts.handler(exchange) : ready.then(() => parts.handler(exchange))
  }
  const credentials = () => credentialsOf(visit().identity, options)
  const listener = await open({ credentials, handler }, found.identity.port, options, options.address ?? address)
  port = listener.port
  const endpoint = { host: address, port }
  const isNews = found.changed || advanced || found.identity.port !== port
  const kept = isNews ? writeIdentity(range, { ...found.identity, port }) : Promise.resolve()
  if (unused === undefined) await kept
  const rises = mayRest && unused === undefined
  const stay = rises ? runtime.risers.add(() => void use()) : undefined
  if (!mayRest) use()
  /** For connections from now on; those that are open stay. */
  const adopt = async (next: ClusterIdentity): Promise<void> => {
    use().identity = next
    known = next
    listener.setCredentials(credentialsOf(next, options))
    await writeIdentity(range, { ...next, port })
  }
  const setNames = async (more: readonly string[]): Promise<void> => {
    named = more
    if (used === undefined) return
    const next = withNames(used.identity, naming(more))
    if (next !== used.identity) await adopt(next)
  }
  let due: number | undefined
  const chores = [
    {
      name: 'forget events',
      cluster: options.name,
      get due() {
        return used?.parts.events.due ?? Infinity
      },
      run: async () => used?.parts.events.sweep(),
    },
    {
      name: 'renew certificates',
      cluster: options.name,
      get due() {
        return (due ??= dueOf(known))
      },
      async run() {
        const { identity, parts } = use()
        const next = renewed(identity, naming(identity.server.addresses))
        await adopt(next)
        due = undefined
        parts.renew(next)
        used?.sleepers.end()
        for (const run of onRenewal) run()
        runtime.log.info('certificates were renewed', { cluster: options.name })
      },
    },
  ].map((chore) => runtime.upkeep.add(chore))
  const url = `https://${address.includes(':') ? `[${address}]` : address}:${port}`
  const stop = async () => {
    stay?.()
    for (const end of chores) end()
    used?.sleepers.stop()
    used?.running.stop()
    await listener.close()
    if (used === undefined) return
    await used.client.close()
    await used.parts.closeDials()
    used.parts.close()
    runtime.metrics.forget(options.id)
  }
  return {
    endpoint,
    url,
    kept,
    get kubeconfig() {
      return kubeconfig({ name: options.name, server: url, ca: known.ca.certificate, ...known.admin })
    },
    onRenewal: (run) => void onRenewal.push(run),
    get revision() {
      return range.revision
    },
    range,
    client: mayRest ? new PatientClient(visit) : use().client,
    vacant: (where) => use().parts.vacant(where),
    clientAs: (user) => use().parts.clientAs(user),
    setAuthentication(authentication) {
      if (used === undefined) Object.assign(changes, { authentication })
      else used.parts.setAuthentication(authentication)
    },
    setPodGuard(podGuard) {
      if (used === undefined) Object.assign(changes, { podGuard })
      else used.parts.setPodGuard(podGuard)
    },
    setAudit(audit) {
      if (used === undefined) Object.assign(changes, { audit })
      else used.parts.setAudit(audit)
    },
    setNames,
    backup: (about) => saved(range, about),
    get isAwaited() {
      return unused?.changed === true && !visited && stopping === undefined
    },
    begin() {
      try {
        use()
      } catch (error) {
        runtime.log.warn('a new cluster has not begun yet', { cluster: options.id, error: String(error) })
      }
    },
    async beforeUse(what) {
      if (used === undefined) prepare = what
      else await what('now')
    },
    stop: () => (stopping ??= stop()),
    [Symbol.asyncDispose]: () => (stopping ??= stop()),
  }
}

async function rangeOf(
  { runtime, id, seen, incoming, serviceHost }: ClusterOptions,
  serviceCidr: string,
): Promise<Range> {
  const { store } = runtime
  if (incoming === undefined) return openRange(store, id, serviceCidr)
  const { restore } = await import('./backup/restore.ts')
  const base = bootstrapEntries({ serviceCidr })
  const range = await restore(
    { store, id, base, seen: seen?.revision ?? 0 },
    { ...incoming, hostedServices: serviceHost !== undefined },
  )
  await incoming.done?.()
  return range
}

/** What a cluster has from its first use on. */
interface Used {
  identity: ClusterIdentity
  readonly parts: Parts
  readonly client: Client
  readonly running: { stop(): void }
  readonly sleepers: Sleepers
  /** What is to be waited for before it answers; undefined: nothing any more. */
  ready: Promise<void> | undefined
}

/** What a client on this machine dials. */
function told(address: string): string {
  return address === '0.0.0.0' ? '127.0.0.1' : address === '::' ? '::1' : address
}

function credentialsOf(identity: ClusterIdentity, { frontProxy }: ClusterOptions): Credentials {
  return {
    key: identity.server.key,
    cert: identity.server.certificate,
    clientCa: identity.ca.certificate,
    proxyCa: proxyAuthorities(identity, frontProxy),
  }
}

/** Listens on the asked port, or on the one used before; if that one is taken meanwhile, on another one. */
async function open(
  door: Pick<ListenOptions, 'credentials' | 'handler'>,
  before: number,
  { runtime, port = 0 }: ClusterOptions,
  host: string,
): Promise<Listener> {
  const onError = (error: unknown) => runtime.log.error('a connection failed', { error: String(error) })
  const at = (one: number): Promise<Listener> => listen({ ...door, host, port: one, onError })
  if (port !== 0) return at(port)
  for (const one of portsFor(before, runtime.random)) {
    try {
      return await at(one)
    } catch (error) {
      if (!TAKEN.has((error as NodeJS.ErrnoException).code)) throw error
    }
  }
  return at(0)
}

/** Windows keeps ranges for itself, and says so in the second way. */
const TAKEN: ReadonlySet<string | undefined> = new Set(['EADDRINUSE', 'EACCES'])
