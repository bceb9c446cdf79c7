import { spawnSync } from 'node:child_process'

/** Why strace cannot be used here, or undefined. */
export function checkStrace(): string | undefined {
  const probe = spawnSync('strace', ['-o', '/dev/null', 'true'], { encoding: 'utf8' })
  if (probe.error !== undefined) return 'strace is not installed'
  return probe.status === 0 ? undefined : `strace cannot trace here: ${probe.stderr.trim()}`
}
