/** Decides whether two backups have the same content, apart from what an unused cluster keeps rewriting. */
import { createHash } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { readLines } from '../../../cluster/backup/file.ts'
import { decodeItem, isItemLine, peekKey } from '../../../cluster/backup/format.ts'

/** Each start of kube-apiserver may register under another name. */
const API_SERVER_LEASE = 'coordination.k8s.io/leases/kube-system/apiserver-'

/** Returns the part of an item's line that counts as content: no Events, Lease holders, renewals or node heartbeats. */
function selectContent(line: Buffer): Buffer | string {
  const key = peekKey(line) ?? ''
  if (key.startsWith('core/events/') || key.startsWith(API_SERVER_LEASE)) return ''
  const isLease = key.startsWith('coordination.k8s.io/leases/')
  const object = isLease || key.startsWith('core/nodes/') ? decodeItem(line).object : null
  if (object === null) return line
  const metadata = { ...object.metadata, resourceVersion: undefined, managedFields: undefined }
  if (isLease) return JSON.stringify([key, metadata])
  return JSON.stringify([key, { ...object, metadata }], (name, value: unknown) =>
    name === 'lastHeartbeatTime' ? undefined : value,
  )
}

/** Hashes the objects of one backup file while the file passes to its destination. */
export class ContentHash {
  readonly #hash = createHash('sha256')

  async *observe(file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const copy = new PassThrough()
    const hashed = this.#addItems(copy)
    // A failure of the source or the destination ends the copy early, and is the error to report.
    hashed.catch(() => undefined)
    try {
      for await (const chunk of file) {
        await Promise.race([new Promise((resolve) => copy.write(chunk, resolve)), hashed])
        yield chunk
      }
      copy.end()
      await hashed
    } finally {
      copy.destroy()
    }
  }

  /** Must be called once, after the whole file has passed. */
  digest(): string {
    return this.#hash.digest('hex')
  }

  async #addItems(file: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const line of readLines(file)) if (isItemLine(line)) this.#hash.update(selectContent(line))
  }
}
