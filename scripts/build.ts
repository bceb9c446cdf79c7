/** Builds `dist/` with the program and type declarations, because Node does not strip types under node_modules. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { formatBuildInfo } from './build/info.ts'
import { buildLibrary } from './build/library.ts'
import { buildPage } from './build/page.ts'
import { programs } from './build/program.ts'

const root = join(import.meta.dirname, '..')
rmSync(join(root, 'dist'), { recursive: true, force: true })
const tsc = spawnSync(join(root, 'node_modules', '.bin', 'tsc'), ['--project', 'tsconfig.build.json'], {
  cwd: root,
  stdio: 'inherit',
})
if (tsc.status !== 0) process.exit(tsc.status ?? 1)
for (const one of programs(root)) await build(one)
await buildLibrary(root)
writeFileSync(join(root, 'dist/build.json'), formatBuildInfo())
mkdirSync(join(root, 'dist/ui'), { recursive: true })
for (const [name, file] of await buildPage()) writeFileSync(join(root, 'dist/ui', name), file)
