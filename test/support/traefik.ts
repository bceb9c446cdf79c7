/** A real ingress controller, which scripts/traefik.ts fetches. */
import { join } from 'node:path'
import { cacheDir } from './kubernetes.ts'

export const TRAEFIK_VERSION = '3.7.1'
export const TRAEFIK = join(cacheDir(), 'programs', `traefik-${TRAEFIK_VERSION}`)
