/**
 * Downloads Traefik for the tests into their cache. Needs micromamba on PATH.
 *
 * Usage: node scripts/traefik.ts
 */
import { TRAEFIK, TRAEFIK_VERSION } from '../test/support/traefik.ts'
import { downloadProgram } from './kubernetes/conda-program.ts'

downloadProgram(`traefik=${TRAEFIK_VERSION}`, 'traefik', TRAEFIK)
