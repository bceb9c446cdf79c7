/** The CAs that a connection trusts if it specifies none. */
import { getCACertificates, setDefaultCACertificates } from 'node:tls'

let isLoaded = false

/**
 * Makes this process trust the system's CAs in addition to Node's, as kubectl does. Reading them takes about 100 ms, so
 * call this only when they are needed.
 */
export function trustSystemCas(): void {
  if (isLoaded) return
  isLoaded = true
  setDefaultCACertificates([...new Set([...getCACertificates('default'), ...getCACertificates('system')])])
}
