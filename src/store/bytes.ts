/**
 * A text as bytes in memory of its own. `Buffer.from` puts small texts into shared slabs, and an entry that lives for long
 * would keep the whole slab of short-lived neighbours: measured, three times the memory after some churn.
 */
export function ownBytes(text: string): Buffer {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text, 'utf8'))
  bytes.write(text, 'utf8')
  return bytes
}

/** Returns a copy that shares its memory with no other buffer. */
export function copyBytes(source: Buffer): Buffer {
  const bytes = Buffer.allocUnsafeSlow(source.length)
  bytes.set(source)
  return bytes
}
