/** Reads the code blocks of the getting-started pages and the guides. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const docs = join(import.meta.dirname, '../../docs')

export interface Block {
  readonly language: string
  readonly text: string
  /** The paragraph above the block. */
  readonly introduction: string
  /** False if the comment `<!-- not-run -->` precedes the block. Its introduction then says what it needs. */
  readonly isRun: boolean
}

export interface Page {
  /** The path below docs/. */
  readonly path: string
  readonly blocks: readonly Block[]
  /** The text outside the blocks. */
  readonly prose: string
}

const BLOCK = /^(<!-- not-run -->\n)?```(.*)\n([^]*?)^```$/gm

function readPage(path: string): Page {
  const source = readFileSync(join(docs, path), 'utf8')
  const blocks = [...source.matchAll(BLOCK)].map(({ 1: marker, 2: language, 3: text, index }) => ({
    language: language!,
    text: text!,
    introduction: source.slice(0, index).trimEnd().split('\n\n').at(-1)!,
    isRun: marker === undefined,
  }))
  return { path, blocks, prose: source.replaceAll(BLOCK, '') }
}

export const pages = globSync('{getting-started,guides}/**/*.md', { cwd: docs }).toSorted().map(readPage)

/** Returns the command lines of a shell block, without comments. */
export function listCommands({ language, text }: Block): string[] {
  if (language !== 'sh') return []
  return text
    .replaceAll('\\\n', '')
    .split('\n')
    .map((line) => line.replace(/(^|\s+)#.*$/, ''))
    .filter((line) => line !== '')
}

/** Returns the words after `tenantry` in a command line, if it runs that program. */
export const findArguments = (line: string): string[] | undefined =>
  /(?:^|^npx |\$\()tenantry ([^|)>]*)/.exec(line)?.[1]!.trim().split(/ +/)
