/**
 * Encodes a string into a buffer with its own memory. `Buffer.from` puts small strings into shared slabs, and a
 * long-lived entry would keep its whole slab alive, which triples memory use after some churn.
 */
export function ownBytes(text: string): Buffer {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text, 'utf8'))
  bytes.write(text, 'utf8')
  return bytes
}

/** Returns a copy that shares its memory with no other buffer. */
export function copyBytes(source: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafeSlow(source.length)
  bytes.set(source)
  return bytes
}
