/** Which version of Tenantry this is. */
import { readFileSync } from 'node:fs'
import { ownFile } from '../machinery/own-file.ts'
import { parseJson } from '../machinery/codec/json.ts'

export function readOwnVersion(): string {
  const file = new URL('../../package.json', ownFile(import.meta.url, 'cli/main'))
  return (parseJson(readFileSync(file, 'utf8')) as { version: string }).version
}
