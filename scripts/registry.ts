/**
 * Puts the OCI registry of the tests into their cache. Debian's package is only unpacked, because installing it would
 * start a server.
 *
 * Usage: node scripts/registry.ts
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempDisposableSync, readdirSync, renameSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { REGISTRY_PROGRAM } from '../test/support/oci-registry.ts'

if (!existsSync(REGISTRY_PROGRAM)) {
  mkdirSync(dirname(REGISTRY_PROGRAM), { recursive: true })
  using directory = mkdtempDisposableSync(`${REGISTRY_PROGRAM}-`)
  const options = { cwd: directory.path, stdio: 'inherit' } as const
  execFileSync('apt-get', ['update', '-qq'], options)
  execFileSync('apt-get', ['download', '-qq', 'docker-registry'], options)
  execFileSync('dpkg-deb', ['--extract', readdirSync(directory.path)[0]!, '.'], options)
  renameSync(join(directory.path, 'usr/bin/docker-registry'), REGISTRY_PROGRAM)
}
