/** The flags and environment variables that configure a PostgreSQL database. */
import { readFileSync } from 'node:fs'
import type { PostgresOptions } from '../../store/postgres.ts'
import { EncryptionKeyError, Keyring } from '../../store/postgres/keyring.ts'
import { TargetSource } from '../../store/postgres/source.ts'
import { DatabaseUrlError } from '../../store/postgres/url.ts'
import { readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

const URL_VARIABLE = 'TENANTRY_DATABASE_URL'
const CA_VARIABLE = 'TENANTRY_DATABASE_CA'
const KEYS_VARIABLE = 'TENANTRY_ENCRYPTION_KEYS'
const DIR_VARIABLE = 'TENANTRY_DATABASE_SECRET_DIR'
const VARIABLES = [URL_VARIABLE, CA_VARIABLE, KEYS_VARIABLE, DIR_VARIABLE]

export const databaseOptions: Command['options'] = {
  'database-url': {
    type: 'string',
    value: 'URL',
    description: 'PostgreSQL database; prefer the variable, because other users can read the arguments of a process',
    default: `$${URL_VARIABLE}, else the file url in $${DIR_VARIABLE}`,
  },
  'encryption-keys-file': {
    type: 'string',
    value: 'FILE',
    description: 'base64 keys for Secrets and private keys in the database; the first encrypts, and all decrypt',
    default: `the keys in $${KEYS_VARIABLE}`,
  },
}

/** Returns the kind of a local store, or the settings of the database. @throws CliError */
export function takeStoreSettings(input: Input): 'sqlite' | 'memory' | PostgresOptions {
  const flag = Object.keys(databaseOptions).find((name) => input.options[name] !== undefined)
  const store =
    readString(input, 'store') ??
    (flag !== undefined || process.env[URL_VARIABLE] || process.env[DIR_VARIABLE] ? 'postgres' : 'sqlite')
  if (store === 'postgres') return takeDatabaseSettings(input)
  if (flag !== undefined) throw new CliError(`--${flag} needs --store postgres`, exitCodes.usage)
  VARIABLES.forEach(takeVariable)
  return store as 'sqlite' | 'memory'
}

/** Reads the settings, and removes them from the environment so that no child process inherits them. @throws CliError */
export function takeDatabaseSettings(input: Input): PostgresOptions {
  const [variableUrl, ca, variableKeys, secretDir] = VARIABLES.map(takeVariable)
  const url = readString(input, 'database-url') ?? variableUrl
  if (url === undefined && secretDir === undefined)
    throw new CliError('no database is configured', exitCodes.usage, `Set ${URL_VARIABLE}, or pass --database-url URL.`)
  const file = readString(input, 'encryption-keys-file')
  const encryptionKeys = file === undefined ? variableKeys : readKeysFile(file)
  try {
    void new TargetSource({ url, ca, secretDir })
    void new Keyring(encryptionKeys)
  } catch (error) {
    if (!(error instanceof DatabaseUrlError || error instanceof EncryptionKeyError)) throw error
    throw new CliError(error.message, exitCodes.usage)
  }
  return { url, ca, secretDir, encryptionKeys }
}

function takeVariable(name: string): string | undefined {
  const value = process.env[name]
  delete process.env[name]
  return value || undefined
}

function readKeysFile(file: string): string {
  let text: string
  try {
    text = readFileSync(file, 'utf8')
  } catch (error) {
    throw new CliError(`cannot read --encryption-keys-file: ${(error as Error).message}`, exitCodes.usage)
  }
  if (text.trim() === '') throw new CliError(`--encryption-keys-file ${file} has no key`, exitCodes.usage)
  return text
}
