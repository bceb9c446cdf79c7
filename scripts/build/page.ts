/** Bundles `page/` into the three files that `tenantry ui` serves. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, type BuildOptions } from 'esbuild'

const folder = join(import.meta.dirname, '../../page')

export const PAGE_OPTIONS: BuildOptions = {
  entryPoints: [join(folder, 'page.tsx'), join(folder, 'page.css')],
  outdir: folder,
  bundle: true,
  minify: true,
  format: 'esm',
  platform: 'browser',
  target: 'es2024',
  jsx: 'automatic',
  jsxImportSource: 'preact',
  logLevel: 'warning',
}

/** By name: `index.html`, `page.js`, `page.css`. */
export async function buildPage(): Promise<ReadonlyMap<string, Buffer>> {
  const { outputFiles } = await build({ ...PAGE_OPTIONS, write: false })
  const built = outputFiles.map(({ path, contents }): [string, Buffer] => [
    path.slice(folder.length + 1),
    Buffer.from(contents),
  ])
  return new Map([...built, ['index.html', readFileSync(join(folder, 'index.html'))]])
}
