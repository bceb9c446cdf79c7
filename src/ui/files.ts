/** The dashboard's files. They are prebuilt in the published package, and built at each start in a clone. */
import { readFile } from 'node:fs/promises'
import { ownFile } from '../machinery/own-file.ts'
import type { PageFile } from './server.ts'

const TYPES = {
  'index.html': 'text/html; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
} as const

/** Declared here instead of imported, because the package's declarations are generated from `src` alone. */
interface Builder {
  buildPage(): Promise<ReadonlyMap<string, Buffer>>
}

export async function loadPageFiles(): Promise<ReadonlyMap<string, PageFile>> {
  const read = import.meta.url.endsWith('.ts') ? await buildFromSources() : readPrebuilt
  const files = await Promise.all(
    Object.entries(TYPES).map(async ([name, type]) => [name, { type, body: await read(name) }] as const),
  )
  return new Map(files.map(([name, file]) => [name === 'index.html' ? '/' : `/${name}`, file]))
}

function readPrebuilt(name: string): Promise<Buffer> {
  return readFile(new URL(name, ownFile(import.meta.url, 'ui/page')))
}

/** A clone also has the build scripts. */
async function buildFromSources(): Promise<(name: string) => Buffer> {
  const builder = new URL('../scripts/build/page.ts', ownFile(import.meta.url, ''))
  const { buildPage } = (await import(builder.href)) as Builder
  const files = await buildPage()
  return (name) => files.get(name)!
}
