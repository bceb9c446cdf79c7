/** A real nginx, which scripts/nginx.ts fetches. */
import { join } from 'node:path'
import { cacheDir } from './kubernetes.ts'

export const NGINX = join(cacheDir(), 'programs', 'nginx')
