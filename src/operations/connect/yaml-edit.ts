/**
 * Rewrites a kubeconfig while keeping the user's comments and formatting. js-yaml drops both, so this module reuses the
 * original lines of every top-level key and list item whose value is unchanged.
 */
import { isDeepStrictEqual } from 'node:util'
import { CORE_SCHEMA, load } from 'js-yaml'
import { dumpYaml } from '../../machinery/codec/yaml/dump.ts'

type Mapping = Readonly<Record<string, unknown>>

/** A top-level key or a list item. */
interface Block {
  /** The comments and blank lines above it. */
  readonly leading: readonly string[]
  readonly lines: string[]
}

const isComment = (line: string): boolean => /^\s*#/.test(line)
const isContent = (line: string): boolean => line.trim() !== '' && !isComment(line)
const formatLines = (value: unknown): string[] => dumpYaml(value, { lineWidth: -1, noRefs: true }).trimEnd().split('\n')

/** Returns YAML text for `value` that keeps as much of `original` as possible. */
export function updateYamlText(original: string, value: Mapping): string {
  const newline = original.includes('\r\n') ? '\r\n' : '\n'
  const lines = original.trim() === '' ? [] : original.trimEnd().split(/\r?\n/)
  const edited = editMapping(lines, value)
  // JSON, flow style and anchors can defeat editing by lines. The comment lines then move to the top of a new text.
  const result = isDeepStrictEqual(parseLines(edited), parseLines(formatLines(value)))
    ? edited
    : [...lines.filter(isComment).map((line) => line.trim()), ...formatLines(value)]
  return result.join(newline) + newline
}

function parseLines(lines: readonly string[]): unknown {
  try {
    return load(`${lines.join('\n')}\n`, { schema: CORE_SCHEMA })
  } catch {
    return undefined
  }
}

/** Splits lines at those that match `start`. `trailing` has the comments after the last block. */
function splitBlocks(lines: readonly string[], start: RegExp): { blocks: Block[]; trailing: string[] } {
  const blocks: Block[] = []
  let pending: string[] = []
  for (const line of lines) {
    if (start.test(line)) blocks.push({ leading: pending, lines: [line] })
    else if (isContent(line) && blocks.length > 0) blocks.at(-1)!.lines.push(...pending, line)
    else {
      pending.push(line)
      continue
    }
    pending = []
  }
  return { blocks, trailing: pending }
}

function editMapping(lines: readonly string[], value: Mapping): string[] {
  const { blocks, trailing } = splitBlocks(lines, /^[\w-]+:(\s|$)/)
  const remaining = new Map(Object.entries(value))
  const kept = blocks.flatMap((block) => {
    const key = block.lines[0]!.split(':')[0]!
    return [...block.leading, ...(remaining.delete(key) ? editEntry(block.lines, key, value[key]) : [])]
  })
  const added = remaining.size === 0 ? [] : formatLines(Object.fromEntries(remaining))
  return blocks.length === 0 ? [...trailing, ...added] : [...kept, ...added, ...trailing]
}

function editEntry(lines: readonly string[], key: string, value: unknown): readonly string[] {
  if (isDeepStrictEqual(parseLines(lines), { [key]: value })) return lines
  const [head = '', ...body] = lines
  const indent = /^( *)-(\s|$)/.exec(body.find(isContent) ?? '')?.[1]
  if (Array.isArray(value) && value.length > 0 && indent !== undefined) return [head, ...editList(body, indent, value)]
  const [first = '', ...rest] = formatLines({ [key]: value })
  return [first + (/\s+#.*$/.exec(head)?.[0] ?? ''), ...body.filter(isComment), ...rest]
}

/** Keeps the comments between items, also those above an item that is removed. */
function editList(lines: readonly string[], indent: string, items: readonly unknown[]): string[] {
  const getName = (item: unknown): unknown => (item as { name?: unknown } | null | undefined)?.name
  const remaining = [...items]
  const formatItem = (item: unknown): string[] => formatLines([item]).map((line) => indent + line)
  const kept = splitBlocks(lines, new RegExp(`^${indent}-(\\s|$)`)).blocks.flatMap((block) => {
    const before = (parseLines(block.lines) as unknown[] | undefined)?.[0]
    if (remaining.length === 0 || getName(remaining[0]) !== getName(before)) return block.leading
    const item = remaining.shift()
    return [...block.leading, ...(isDeepStrictEqual(item, before) ? block.lines : formatItem(item))]
  })
  return [...kept, ...remaining.flatMap(formatItem)]
}
