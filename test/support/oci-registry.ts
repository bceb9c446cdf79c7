/** The CNCF Distribution registry, which accepts pushes. scripts/registry.ts downloads it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDir } from './kubernetes.ts'

export const REGISTRY_PROGRAM = join(cacheDir(), 'programs', 'docker-registry')

/** Returns the arguments of a registry without TLS that keeps its files in `dir`. */
export function configureRegistry(dir: string, address: string): string[] {
  const file = join(dir, 'registry.json')
  const storage = { filesystem: { rootdirectory: join(dir, 'registry') } }
  writeFileSync(file, JSON.stringify({ version: '0.1', storage, http: { addr: address } }))
  return ['serve', file]
}
