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

/** See cli/flags/database.ts. */
export const DATABASE_ENV: readonly Template[] = (
  [
    ['TENANTRY_DATABASE_URL', 'url', false],
    ['TENANTRY_DATABASE_CA', 'ca.crt', true],
    ['TENANTRY_ENCRYPTION_KEYS', 'encryptionKeys', true],
  ] as const
).map(([name, key, optional]) =>
  when(hasDatabase, { name, valueFrom: { secretKeyRef: { name: option('database.existingSecret'), key, optional } } }),
)
