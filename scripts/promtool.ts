/**
 * Puts promtool into the cache of the tests, unless it is there or on PATH. Debian's package is only unpacked, because
 * installing it would start a Prometheus server.
 *
 * Usage: node scripts/promtool.ts
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readdirSync, renameSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CACHED_PROMTOOL, findPromtool } from '../test/support/prometheus.ts'

if (findPromtool() === undefined) {
  mkdirSync(dirname(CACHED_PROMTOOL), { recursive: true })
  using directory = mkdtempDisposableSync(`${CACHED_PROMTOOL}-`)
  const options = { cwd: directory.path, stdio: 'inherit' } as const
  // Since Debian 13, promtool has a package of its own.
  const download = (): boolean =>
    ['promtool', 'prometheus'].some(
      (name) => spawnSync('apt-get', ['download', name], { cwd: directory.path }).status === 0,
    )
  if (!download()) {
    execFileSync('apt-get', ['update', '-qq'], options)
    if (!download()) throw new Error('"apt-get download prometheus" has failed; put promtool on PATH')
  }
  execFileSync('dpkg-deb', ['--extract', readdirSync(directory.path)[0]!, '.'], options)
  renameSync(join(directory.path, 'usr/bin/promtool'), CACHED_PROMTOOL)
}
