/** Provides a backup as an unencrypted local file, because a restore reads it twice. */
import { createReadStream, createWriteStream, mkdtempSync, rmSync } from 'node:fs'
import { open, readFile, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { openLocation, readLocation, type FoundBackup, type LocationSettings } from './location.ts'

export interface Spool extends Disposable {
  readonly path: string
  readonly selection: FoundBackup['selection']
}

const AGE_MAGIC = 'age-encryption.org/'

/**
 * @param location a file, a directory, an `s3://` URL, or `-` for standard input
 * @param identityOption the caller's name of `settings.identity`
 * @throws CliError
 */
export async function spoolBackup(
  settings: LocationSettings,
  location: string,
  identityOption = '--identity FILE',
): Promise<Spool> {
  using cleanup = new DisposableStack()
  let dir: string | undefined
  const save = async (name: string, bytes: AsyncIterable<Uint8Array>): Promise<string> => {
    dir ??= createTemporaryDirectory(cleanup)
    await pipeline(bytes, createWriteStream(join(dir, name), { mode: 0o600 }))
    return join(dir, name)
  }
  let path = location
  let found: FoundBackup | undefined
  try {
    if (location === '-') path = await save('stored', process.stdin)
    else if ((await stat(location).catch(() => undefined))?.isFile() !== true) {
      found = await readLocation(await openLocation(settings, location), settings)
      path = await save('stored', found.bytes)
    }
  } catch (error) {
    throw toCliError(error, `cannot read ${location}`)
  }
  if (await isEncrypted(path)) {
    const identityFile = settings.identity
    if (identityFile === undefined)
      throw new CliError(
        'the backup is encrypted',
        exitCodes.usage,
        `Pass the file with its private key: ${identityOption}.`,
      )
    try {
      const { createDecryption } = await import('../../manager/backup/storage/encryption.ts')
      const decrypt = createDecryption(await readFile(identityFile, 'utf8'))
      path = await save('decrypted', decrypt(createReadStream(path)))
    } catch (error) {
      throw toCliError(error, `cannot decrypt the backup with ${identityFile}`)
    }
  }
  const kept = cleanup.move()
  return { path, selection: found?.selection, [Symbol.dispose]: () => kept.dispose() }
}

/** The directories hold private keys, so they are also deleted when a signal ends the process. */
const directories = new Set<string>()

function removeDirectory(path: string): void {
  rmSync(path, { recursive: true, force: true })
  directories.delete(path)
  if (directories.size === 0) process.off('exit', removeAllDirectories)
}

const removeAllDirectories = (): void => directories.forEach(removeDirectory)

function createTemporaryDirectory(cleanup: DisposableStack): string {
  const path = cleanup.adopt(mkdtempSync(join(tmpdir(), 'tenantry-restore-')), removeDirectory)
  if (directories.size === 0) process.on('exit', removeAllDirectories)
  directories.add(path)
  return path
}

async function isEncrypted(path: string): Promise<boolean> {
  await using file = await open(path)
  const { buffer } = await file.read({ buffer: Buffer.alloc(AGE_MAGIC.length) })
  return buffer.toString('latin1') === AGE_MAGIC
}
