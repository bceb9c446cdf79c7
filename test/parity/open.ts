/** The cases that are known to differ. Cases may be removed from this list but never added. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hash, type Case } from './case.ts'

const FILE = join(import.meta.dirname, 'open.txt')

/** Returns a short digest of a case id. The list is not meant to be read; `--show` prints the differences. */
const digest = ({ id }: Case): string => hash(id).toString(36)

export function readOpen(): (testCase: Case) => boolean {
  const known = new Map<string, ReadonlySet<string>>()
  for (const line of readFileSync(FILE, 'utf8').split('\n')) {
    const [kind, ...digests] = line.split(' ')
    if (kind !== '') known.set(kind!, new Set(digests))
  }
  return (testCase) => known.get(testCase.kind)?.has(digest(testCase)) ?? false
}

/** Replaces the list. */
export function writeOpen(open: readonly Case[]): void {
  const kinds = new Map<string, Set<string>>()
  for (const testCase of open) {
    const found = kinds.get(testCase.kind)
    if (found === undefined) kinds.set(testCase.kind, new Set([digest(testCase)]))
    else found.add(digest(testCase))
  }
  const lines = [...kinds].map(([kind, digests]) => [kind, ...[...digests].sort()].join(' ')).sort()
  writeFileSync(FILE, `${lines.join('\n')}\n`)
}
