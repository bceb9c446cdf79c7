/** The parts of the manager's pod that depend on the options `database.*`. */
import { all, given, not, option, or, text, when, type Template } from './template.ts'
import type { Options } from './values.ts'

export const hasDatabase = given('database.existingSecret')
export const isMigrating = all(hasDatabase, given('database.migrateTo'))

/** With a database, only a migration needs the volume. Without the volume, the pod can start on any node. */
export const hasVolume = not(all(not(isMigrating), not(all(given('persistence.enabled'), not(hasDatabase)))))

/** Evaluates `hasVolume`. */
export function usesVolume(options: Options): boolean {
  if (options.get('database.existingSecret') === '') return options.get('persistence.enabled') === true
  return options.get('database.migrateTo') !== ''
}

export const STORE_ARG = when(hasDatabase, text('--store=', or(option('database.migrateTo'), 'postgres')))

export const MIGRATION_ARGS: readonly Template[] = [
  'migrate-store',
  text('--to=', option('database.migrateTo')),
  '--data-dir=/data',
]

const SECRET_DIR = '/database'
const secretName = option('database.existingSecret')

/** Unlike a variable, a mounted key follows changes of the Secret and may exceed 128 KiB. */
export const DATABASE_VOLUME = when(hasDatabase, { name: 'database', secret: { secretName } })
export const DATABASE_MOUNT = when(hasDatabase, { name: 'database', mountPath: SECRET_DIR, readOnly: true })

/** See cli/flags/database.ts. */
export const DATABASE_ENV: readonly Template[] = [
  when(hasDatabase, { name: 'TENANTRY_DATABASE_SECRET_DIR', value: SECRET_DIR }),
  when(hasDatabase, {
    name: 'TENANTRY_ENCRYPTION_KEYS',
    valueFrom: { secretKeyRef: { name: secretName, key: 'encryptionKeys', optional: true } },
  }),
]
