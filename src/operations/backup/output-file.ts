/** The destination of a backup. An existing file is replaced only by a complete backup. */
import { randomBytes } from 'node:crypto'
import { open, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { CliError, exitCodes } from '../errors.ts'
import { syncToDisk } from '../../manager/backup/storage/volume.ts'

/** Disposing of an output that was not committed leaves the destination file as it was. */
export interface BackupOutput extends AsyncDisposable {
  readonly stream: Writable
  /** The file that has the bytes until the commit, which the disposal removes. */
  readonly temporaryFile?: string | undefined
  /** An output that lacks a virtual cluster gets a name of its own if the destination has content. */
  commit(options?: { readonly isComplete: boolean }): Promise<void>
}

/** Opens a file, or standard output if `file` is undefined. @throws CliError */
export async function openOutput(
  file: string | undefined,
  { overwrite, notify }: { readonly overwrite: boolean; notify?(line: string): void },
): Promise<BackupOutput> {
  if (file === undefined)
    return { stream: ignoreErrorEvents(process.stdout), commit: async () => {}, [Symbol.asyncDispose]: async () => {} }
  const existing = await stat(file).catch(() => undefined)
  if (existing?.isFile() === true && !overwrite) throw createExistsError(file)
  if (existing?.isDirectory() === true) throw new CliError(`cannot write ${file}: it is a directory`, exitCodes.usage)
  // A rename would replace a device or a named pipe with a regular file.
  const isRegular = existing === undefined || existing.isFile()
  const target = existing?.isFile() === true ? await realpath(file) : file
  // The random name keeps other files, and a concurrent backup to the same file, intact.
  const partial = isRegular ? `${target}.${randomBytes(4).toString('hex')}.part` : undefined
  const handle = await open(partial ?? file, isRegular ? 'wx' : 'w', 0o600).catch((error: unknown) => {
    throw new CliError(`cannot write ${file}: ${(error as Error).message}`, exitCodes.usage)
  })
  const stream = ignoreErrorEvents(handle.createWriteStream({ flush: isRegular }))
  return {
    stream,
    temporaryFile: partial,
    async commit({ isComplete } = { isComplete: true }) {
      await finished(stream.end())
      if (partial === undefined) return
      const hasContent = ((await stat(target).catch(() => undefined))?.size ?? 0) > 0
      const destination =
        hasContent && !isComplete ? `${target}.${new Date().toISOString().replaceAll(':', '-')}.partial` : target
      // Another backup may have taken the name meanwhile. Not every file system has hard links.
      if (!overwrite)
        await writeFile(destination, '', { flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
          throw error.code === 'EEXIST' ? createExistsError(file) : error
        })
      await rename(partial, destination)
      // A user may be allowed to write into a directory but not to open it.
      await syncToDisk(dirname(target)).catch(() => undefined)
      if (destination !== target)
        notify?.(`${file} is unchanged; the virtual clusters that were saved are in ${destination}`)
      else if (!isComplete) notify?.(`warning: ${file} is incomplete; it has only the virtual clusters that were saved`)
      else if (hasContent) notify?.(`warning: replaced the existing file ${file}; --no-clobber prevents this`)
    },
    async [Symbol.asyncDispose]() {
      stream.destroy()
      if (partial !== undefined) await rm(partial, { force: true })
    },
  }
}

const createExistsError = (file: string): CliError =>
  new CliError(`${file} already exists`, exitCodes.failed, 'Choose another file, or leave out --no-clobber.')

/** Write errors reach the caller through `writeChunk`. Without a listener, the event would also crash the process. */
function ignoreErrorEvents(stream: Writable): Writable {
  return stream.on('error', () => {})
}

/** Resolves when the stream has processed the chunk, which applies backpressure. Leaves no listener on the stream. */
export function writeChunk(stream: Writable, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(stream.errored ?? new Error('the output was closed'))
    stream.once('close', onClose)
    stream.write(chunk, (error) => {
      stream.off('close', onClose)
      if (error) reject(error)
      else resolve()
    })
  })
}
