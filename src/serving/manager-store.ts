/** The one interface through which a manager's process uses a store of its own or the database of all replicas. */
import { HOST_RESTORED_REASON } from '../manager/leader-election/elector.ts'
import type { JoinOptions } from '../manager/supervisor/join.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import type { Backend } from '../store/backend.ts'
import type { Store } from '../store/contract.ts'
import type { PostgresOptions } from '../store/postgres.ts'
import type { ConnectOptions } from './manager-database.ts'

export type StoreSettings = 'sqlite' | 'memory' | PostgresOptions
type OpenOptions = Omit<ConnectOptions, 'settings'>

export interface ManagerStore extends AsyncDisposable {
  readonly setup: JoinOptions['store']
  /** The manager that uses the store closes it. */
  readonly store: Store
  /** What workers share. A store in memory has none. */
  readonly backend: Backend | undefined
  /** The store, if the probes depend on it. */
  readonly probed: Store | undefined
  /** Called before the first manager of a process starts. */
  warmUp(): Promise<void>
  /** Called after a start, and when another replica has left. */
  maintain(): void
  /** Returns the log message of a manager that starts again. @throws CliError if the process must exit instead */
  describeRestart(reason: string): string
}

/** Resolves with undefined if the process is asked to stop while it waits for the store. */
export function openManagerStore(settings: StoreSettings, options: OpenOptions): Promise<ManagerStore | undefined> {
  return typeof settings === 'string' ? openOwnStore(settings, options) : openSharedStore({ ...options, settings })
}

async function openOwnStore(kind: 'sqlite' | 'memory', { dataDir }: OpenOptions): Promise<ManagerStore> {
  const [{ openStore, openStoreFile }, { durableStore }, { REGISTRY_KEYSPACE }] = await Promise.all([
    import('../cluster/storage/store.ts'),
    import('../store/durable.ts'),
    import('../manager/state/registry.ts'),
  ])
  const choice = { store: kind, dataDir, essentialKeyspace: REGISTRY_KEYSPACE }
  const backend = kind === 'sqlite' ? await openStoreFile(choice) : undefined
  const store = backend === undefined ? await openStore(choice) : durableStore(backend)
  return {
    setup: kind,
    store,
    backend,
    probed: store,
    warmUp: () => Promise.resolve(),
    maintain: () => undefined,
    describeRestart(reason) {
      if (reason === HOST_RESTORED_REASON) return `${reason}; starting again`
      throw new CliError(`${reason}: two managers must not use the same stored data`, exitCodes.failed)
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

async function openSharedStore(options: ConnectOptions): Promise<ManagerStore | undefined> {
  const { connectDatabase, maintainDatabase } = await import('./manager-database.ts')
  const database = await connectDatabase(options)
  if (database === undefined) return undefined
  return {
    setup: database,
    store: database.store,
    backend: database.backend,
    // A restart cannot repair a database, and would lose the memory that serves reads.
    probed: undefined,
    // Clients wait while a replica starts the clusters that are handed to it, and cold code is ten times slower.
    async warmUp() {
      await (await import('./warm-up.ts')).warmUp()
    },
    // A replica that has left may have been the last one that wrote with an old encryption key.
    maintain: () => void maintainDatabase(database, options.log),
    describeRestart: (reason) => `${reason}; joining the replicas again`,
    [Symbol.asyncDispose]: async () => database[Symbol.asyncDispose](),
  }
}
