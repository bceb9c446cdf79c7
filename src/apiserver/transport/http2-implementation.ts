/** Which HTTP/2 server the API servers of a process use. The environment carries the choice to dedicated control planes. */

export type Http2Implementation = 'builtin' | 'node'

const HTTP2_VARIABLE = 'TENANTRY_HTTP2'

export function getHttp2Implementation(): Http2Implementation {
  return process.env[HTTP2_VARIABLE] === 'node' ? 'node' : 'builtin'
}

/** Applies to listeners and child processes that start afterwards. */
export function setHttp2Implementation(implementation: Http2Implementation): void {
  process.env[HTTP2_VARIABLE] = implementation
}
