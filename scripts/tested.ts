/**
 * Builds the `tenantry` program that tests run: the published bundle without declarations and library. It starts five
 * times faster than the sources.
 */
import { copyFileSync, cpSync, globSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { formatBuildInfo } from './build/info.ts'
import { buildPage } from './build/page.ts'
import { programs } from './build/program.ts'

const HOUR_MS = 3_600_000

const root = join(import.meta.dirname, '..')
const folder = join(root, '.tests/program')
const dist = join(folder, 'dist')
const [page] = await Promise.all([buildPage(), ...programs(root, dist).map((one) => build(one))])
mkdirSync(join(dist, 'ui'), { recursive: true })
for (const [name, file] of page) writeFileSync(join(dist, 'ui', name), file)
writeFileSync(join(dist, 'build.json'), formatBuildInfo())
cpSync(join(root, 'bin'), join(folder, 'bin'), { recursive: true })
copyFileSync(join(root, 'package.json'), join(folder, 'package.json'))
// Chunks of earlier builds, which another run may still use.
for (const name of globSync('chunk-*.js', { cwd: dist })) {
  const file = join(dist, name)
  if (Date.now() - statSync(file).mtimeMs > HOUR_MS) rmSync(file, { force: true })
}
