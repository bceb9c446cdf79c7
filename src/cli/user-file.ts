/** Files that users name on the command line. `machinery/codec/user-file.ts` decodes their content. */
import { constants, copyFileSync, readFileSync, truncateSync } from 'node:fs'
import { KubeconfigError, readConfig } from '../client/kubeconfig.ts'
import { decodeUserFile } from '../machinery/codec/user-file.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import { printMessage } from './output.ts'

/**
 * The documents of a file, or of standard input for `-`. An empty file sets nothing, as in Helm, and gets a warning,
 * because it is often the output of a step that failed.
 * @throws CliError
 */
export function readDocuments(file: string): unknown[] {
  let documents: unknown[]
  try {
    documents = decodeUserFile(readFileSync(file === '-' ? 0 : file))
  } catch (error) {
    throw new CliError(`cannot read ${describeFile(file)}: ${(error as Error).message}`, exitCodes.usage)
  }
  if (documents.length === 0) printMessage(`warning: ${describeFile(file)} is empty and sets nothing`)
  return documents
}

/** The only document of a file, or `{}` if the file is empty. @throws CliError */
export function readSettings(file: string): unknown {
  const documents = readDocuments(file)
  if (documents.length <= 1) return documents[0] ?? {}
  throw new CliError(
    `cannot read ${describeFile(file)}: it has ${documents.length} documents, but only one is allowed`,
    exitCodes.usage,
    'Merge the documents, or remove all but one.',
  )
}

export const describeFile = (file: string): string => (file === '-' ? 'standard input' : file)

/** Empties a file that a kubeconfig is to be written to, if it has other content. A copy keeps that content. */
export function clearUnlessKubeconfig(file: string): void {
  try {
    readConfig(readFileSync(file), file)
  } catch (error) {
    // The write that follows creates a missing file, and reports an unreadable one.
    if (!(error instanceof KubeconfigError)) return
    const copy = `${file}.${Date.now()}.bak`
    copyFileSync(file, copy, constants.COPYFILE_EXCL)
    truncateSync(file)
    printMessage(`warning: ${file} is not a valid kubeconfig and is replaced; its content is saved in ${copy}`)
  }
}
