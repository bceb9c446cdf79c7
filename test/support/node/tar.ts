/** Reads large tar archives in place. */

const BLOCK = 512

/** Returns the positions of the files in an archive written by `writeTar`. */
export function tarFiles(
  read: (offset: number, length: number) => Buffer,
): Map<string, { offset: number; size: number }> {
  const files = new Map<string, { offset: number; size: number }>()
  const string = (block: Buffer, from: number, to: number) => block.toString('utf8', from, to).replace(/\0.*/s, '')
  for (let at = 0; ;) {
    const block = read(at, BLOCK)
    const name = string(block, 0, 100)
    if (name === '') return files
    const prefix = string(block, 345, 500)
    const size = Number.parseInt(string(block, 124, 136), 8)
    files.set(prefix === '' ? name : `${prefix}/${name}`, { offset: at + BLOCK, size })
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK
  }
}
