/** Reads the dynamic-linking information of a 64-bit little-endian ELF file. */

export interface Dynamic {
  /** The loader itself; libraries name none. */
  readonly interpreter?: string
  /** `libc.so.6` */
  readonly libraries: readonly string[]
}

/** Program headers: a part that is loaded, the table of the loader, the name of the loader. */
const LOAD = 1
const DYNAMIC = 2
const INTERPRETER = 3
/** Entries of the loader's table. */
const NEEDED = 1
const STRINGS = 5

/** @throws Error if the file is not a supported ELF file */
export function readElf(file: Buffer): Dynamic {
  if (file.readUInt32BE(0) !== 0x7f454c46 || file[4] !== 2 || file[5] !== 1) throw new Error('not a 64-bit ELF file')
  const number = (at: number): number => Number(file.readBigUInt64LE(at))
  const text = (at: number): string => file.toString('latin1', at, file.indexOf(0, at))
  const [table, size, count] = [number(32), file.readUInt16LE(54), file.readUInt16LE(56)]
  const parts = Array.from({ length: count }, (_, index) => {
    const at = table + index * size
    return { type: file.readUInt32LE(at), offset: number(at + 8), address: number(at + 16), length: number(at + 32) }
  })
  const interpreter = parts.find(({ type }) => type === INTERPRETER)
  const dynamic = parts.find(({ type }) => type === DYNAMIC)
  if (dynamic === undefined) return { libraries: [] }
  const entries = Array.from({ length: dynamic.length / 16 }, (_, index) => {
    const at = dynamic.offset + index * 16
    return { tag: number(at), value: number(at + 8) }
  })
  const end = entries.findIndex(({ tag }) => tag === 0)
  const address = entries.find(({ tag }) => tag === STRINGS)!.value
  const loaded = parts.find(
    (part) => part.type === LOAD && address >= part.address && address < part.address + part.length,
  )!
  const strings = address - loaded.address + loaded.offset
  return {
    ...(interpreter !== undefined && { interpreter: text(interpreter.offset) }),
    libraries: entries
      .slice(0, end)
      .filter(({ tag }) => tag === NEEDED)
      .map(({ value }) => text(strings + value)),
  }
}
