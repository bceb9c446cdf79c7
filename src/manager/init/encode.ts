/** Turns manifests into request bodies, in jobs. */
import { MAX_BODY_BYTES } from '../../apiserver/http/verbs.ts'
import { JobFailedError, JobLimitError } from '../../cluster/jobs/contract.ts'
import { runJob } from '../../cluster/jobs/run.ts'
import { InitError, type ManifestEntry } from './content.ts'
import type { Target } from './manifests.ts'
import { buildJob, type EncodedObject } from './tasks.ts'

/** For all manifests of a virtual cluster. It exceeds what a spec can hold and refer to without aliases. */
export const MAX_ENCODED_BYTES = 12 << 20
/** What an EncodedObject takes besides its text. */
const OBJECT_BYTES = 256
/** Manifests share a process up to this many characters. */
const BATCH_LENGTH = 1 << 20

/** Returns the objects of each entry, in the order in which they are applied. @throws InitError */
export async function encodeManifests(
  { signal, jobs, reserve }: Target,
  all: readonly ManifestEntry[],
): Promise<Map<ManifestEntry, EncodedObject[]>> {
  const encoded = new Map<ManifestEntry, EncodedObject[]>()
  const objects: EncodedObject[] = []
  let totalBytes = 0
  const onItem = (object: EncodedObject | null): void => {
    if (object === null) return void encoded.set(all[encoded.size]!, objects.splice(0))
    const bytes = Object.values(object).reduce(
      (sum: number, text: string | Buffer) => sum + Buffer.byteLength(text),
      OBJECT_BYTES,
    )
    totalBytes += bytes
    if (totalBytes > MAX_ENCODED_BYTES)
      throw new Error(
        `the manifests expand to more than ${MAX_ENCODED_BYTES >> 20} MiB; apply some of the objects with kubectl`,
      )
    reserve(bytes)
    objects.push(object)
  }
  try {
    while (encoded.size < all.length) {
      const task = {
        type: 'manifests',
        entries: takeBatch(all.slice(encoded.size)),
        maxBodyBytes: MAX_BODY_BYTES,
      } as const
      await runJob(jobs, { ...buildJob('parsing the manifest', task, signal), onItem })
    }
    return encoded
  } catch (error) {
    const { message } = error as Error
    if (error instanceof JobFailedError && error.className === InitError.name) throw new InitError(message)
    const fix = error instanceof JobLimitError ? '; split the manifest, or use fewer aliases' : ''
    throw new InitError(`${all[encoded.size]?.field ?? 'spec.init.manifests'}: ${message}${fix}`)
  }
}

function takeBatch(entries: readonly ManifestEntry[]): ManifestEntry[] {
  let length = 0
  return entries.filter(({ text }, index) => (length += text.length) <= BATCH_LENGTH || index === 0)
}
