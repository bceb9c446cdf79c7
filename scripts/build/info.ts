/** The facts about the source that a build records. They come from the commit, so that builds are reproducible. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import type { BuildInfo } from '../../src/build/info.ts'
import { readOwnCommit } from '../../src/operations/version.ts'

export type ReleaseInfo = Required<Pick<BuildInfo, 'image' | 'sources'>>

/** Returns the content of `dist/build.json`. */
export function formatBuildInfo(release?: ReleaseInfo): string {
  const commit = readOwnCommit()
  const info: BuildInfo = { ...(commit !== undefined && { commit }), ...release }
  return `${JSON.stringify(info, null, 2)}\n`
}

/** Returns seconds since 1970. */
export function readCommitTime(): number {
  if (readOwnCommit() === undefined) return Number(process.env['SOURCE_DATE_EPOCH'] ?? 0)
  const cwd = join(import.meta.dirname, '../..')
  return Number(execFileSync('git', ['log', '-1', '--no-show-signature', '--format=%ct'], { cwd, encoding: 'utf8' }))
}
