/** Loads undici on first use. A process that sends no requests starts 25 ms sooner without it. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import type * as Undici from 'undici'
import { ownFile } from '../machinery/own-file.ts'

const load = createRequire(import.meta.url)
/** The parts that the published bundle includes: see scripts/build/program.ts. */
type Used = Pick<typeof Undici, 'Client' | 'Pool' | 'buildConnector'>

let loaded: Used | undefined

export function undici(): Used {
  return (loaded ??= load(resolveModule()) as Used)
}

/** A checkout loads the npm package. The published bundle has its own copy in a separate file. */
function resolveModule(): string {
  return import.meta.url.endsWith('.ts')
    ? 'undici'
    : fileURLToPath(ownFile(import.meta.url, 'undici')).replace(/js$/, 'cjs')
}
