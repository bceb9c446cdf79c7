/** Validates and measures an uploaded backup. It runs as a job: see worker.ts. */
import { createReadStream } from 'node:fs'
import { GarbageLimit } from '../../store/garbage.ts'
import type { Usage } from '../../store/usage.ts'
import { checkObjectSize, ContentCheck, ContentError, type ContentRules } from './content-check.ts'
import { readLines } from './file.ts'
import {
  BackupError,
  BackupParser,
  corruptBackupError,
  getOrigin,
  notBackupError,
  peekKey,
  type Origin,
} from './format.ts'
import { isStrayObject } from './stray-entries.ts'

/** No object within the limit on its decoded size has longer JSON: a number of 25 bytes counts 16. */
const MAX_LINE_BYTES = 13 << 20
const PROGRESS_BYTES = 16 << 20
/** Messages quote the file. */
const MAX_MESSAGE_LENGTH = 2000
/** The only version of the releases whose backups record none. */
const UNRECORDED_VERSION = 'v1.37.1'

export interface InspectionRequest {
  readonly file: string
  /** `namespace/name` of the virtual cluster that gets the backup. */
  readonly cluster: string
  readonly rules: ContentRules
}

export type Inspection =
  | { readonly usage: Usage; readonly isCopy: boolean; readonly kubernetesVersion: string; readonly origin: Origin }
  /** Only a BackupError has a hint, and only a ContentError a field. */
  | { readonly rejection: string; readonly hint?: string; readonly field?: string }

/** @param onProgress gets the usage so far, because a small file can expand without end */
export async function inspectBackup(
  request: InspectionRequest,
  onProgress: (usage: Usage) => Promise<void>,
): Promise<Inspection> {
  try {
    return await inspectLines(request, onProgress)
  } catch (error) {
    if (!(error instanceof BackupError || error instanceof ContentError)) throw error
    const rejection = error.message.slice(0, MAX_MESSAGE_LENGTH)
    if (error instanceof BackupError) return { rejection, hint: error.hint }
    return { rejection, ...(error.field !== undefined && { field: error.field }) }
  }
}

async function inspectLines(
  { file, cluster, rules }: InspectionRequest,
  onProgress: (usage: Usage) => Promise<void>,
): Promise<Inspection> {
  const parser = new BackupParser()
  const check = new ContentCheck(rules)
  const garbage = new GarbageLimit()
  const { usage } = check
  let origin: Origin | undefined
  let kubernetesVersion = UNRECORDED_VERSION
  let reportedBytes = 0
  const inspectLine = (line: Buffer): void => {
    garbage.makeRoom(line.length)
    checkObjectSize(peekKey(line) ?? 'a line', line)
    garbage.makeRoom(line.length)
    const record = parser.read(line)
    if ('head' in record) {
      if (origin !== undefined) throw corruptBackupError('it contains more than one virtual cluster')
      origin = getOrigin(record.head)
      kubernetesVersion = record.head.kubernetesVersion ?? kubernetesVersion
    }
    if (!('item' in record)) return
    const { key, object, bytes } = record.item
    if (object === null || isStrayObject(key, object)) return usage.replace(key, undefined, bytes.length)
    // A restore encodes the object again, which lengthens `1e20` and invalid UTF-8. Padding counts, to bound the time.
    garbage.makeRoom(line.length)
    const text = JSON.stringify(object)
    check.add(key, Buffer.byteLength(text) > bytes.length ? Buffer.from(text) : bytes, object)
  }
  for await (const line of readLines(createReadStream(file), MAX_LINE_BYTES)) {
    inspectLine(line)
    if (usage.memoryBytes - reportedBytes < PROGRESS_BYTES) continue
    reportedBytes = usage.memoryBytes
    await onProgress(usage)
  }
  parser.finish()
  check.finish()
  if (origin === undefined) throw notBackupError()
  return { usage, isCopy: `${origin.namespace}/${origin.name}` !== cluster, kubernetesVersion, origin }
}
