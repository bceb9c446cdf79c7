import { resolve } from 'node:path'
import { StoreError } from '../../store/error.ts'
import { readString, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { printMessage } from '../output.ts'
import { defaultDataDir } from '../../operations/paths.ts'
import { databaseOptions, takeDatabaseSettings } from '../flags/database.ts'

const STORE_NAMES = { postgres: 'PostgreSQL', sqlite: 'SQLite' } as const

export const command: Command = {
  name: 'migrate-store',
  summary: "move a stopped manager's data from SQLite to PostgreSQL, or back",
  usage: 'migrate-store --to postgres|sqlite [OPTIONS]',
  options: {
    to: {
      type: 'string',
      value: 'STORE',
      description: 'postgres or sqlite; for an installation, set database.migrateTo with "tenantry install" instead',
      choices: Object.keys(STORE_NAMES),
    },
    'data-dir': {
      type: 'string',
      value: 'DIR',
      description: "the manager's data directory",
      default: '~/.local/share/tenantry',
    },
    ...databaseOptions,
  },
  words: [0, 0],
  examples: [
    'tenantry migrate-store --to postgres --data-dir ./data',
    'tenantry migrate-store --to sqlite --data-dir ./data',
  ],

  async run(input) {
    const to = readString(input, 'to') as keyof typeof STORE_NAMES | undefined
    if (to === undefined)
      throw new CliError(
        '--to is missing; it must be postgres or sqlite',
        exitCodes.usage,
        'See "tenantry help migrate-store".',
      )
    const database = takeDatabaseSettings(input)
    const dataDir = resolve(readString(input, 'data-dir') ?? defaultDataDir())
    const { migrateToPostgres, migrateToSqlite } = await import('../../manager/backup/store-migration.ts')
    const migrate = to === 'postgres' ? migrateToPostgres : migrateToSqlite
    try {
      // Every failure also rejects the step that caused it.
      const moved = await migrate({
        dataDir,
        database: { ...database, onError: () => undefined },
        report: printMessage,
      })
      printMessage(`the data is ${moved ? 'now' : 'already'} in ${STORE_NAMES[to]}; run the manager with --store ${to}`)
      return exitCodes.ok
    } catch (error) {
      const failure = toCliError(error, `cannot move the data to ${STORE_NAMES[to]}`)
      const isLocked = error instanceof StoreError && error.code === 'locked'
      throw isLocked ? new CliError(failure.message, failure.code, 'Stop the manager first.') : failure
    }
  },
}
