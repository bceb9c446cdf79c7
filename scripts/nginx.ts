/**
 * Puts nginx into the cache of the tests. Debian's package is only unpacked, because installing it would start a server.
 *
 * Usage: node scripts/nginx.ts
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempDisposableSync, readdirSync, renameSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { NGINX } from '../test/support/nginx.ts'

if (!existsSync(NGINX)) {
  mkdirSync(dirname(NGINX), { recursive: true })
  using directory = mkdtempDisposableSync(`${NGINX}-`)
  const options = { cwd: directory.path, stdio: 'inherit' } as const
  if (spawnSync('apt-get', ['download', 'nginx'], options).status !== 0) {
    execFileSync('apt-get', ['update', '-qq'], options)
    execFileSync('apt-get', ['download', 'nginx'], options)
  }
  execFileSync('dpkg-deb', ['--extract', readdirSync(directory.path)[0]!, '.'], options)
  renameSync(join(directory.path, 'usr/sbin/nginx'), NGINX)
}
