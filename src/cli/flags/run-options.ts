import { setHttp2Implementation } from '../../apiserver/transport/http2-implementation.ts'
import { readString, type Command, type Input } from '../command.ts'

/** Options of commands that run clusters in this process. */
export const runOptions: Command['options'] = {
  'data-dir': {
    type: 'string',
    value: 'DIR',
    description: 'directory for stored data',
    default: '$XDG_DATA_HOME/tenantry or ~/.local/share/tenantry',
  },
  port: {
    type: 'string',
    value: 'N',
    description: "port of the host's API server",
    default: 'a free port, reused after a restart',
  },
  nodes: { type: 'string', value: 'N', description: 'number of simulated nodes, at most 10000', default: '3' },
  store: {
    type: 'string',
    value: 'KIND',
    description: 'sqlite (persistent) or memory',
    default: 'sqlite',
    choices: ['sqlite', 'memory'],
  },
  http2: {
    type: 'string',
    value: 'builtin|node',
    description: 'HTTP/2 server of the API servers: the faster built-in one, or node:http2',
    choices: ['builtin', 'node'],
    default: 'builtin',
  },
}

/** Call before the first API server listens. */
export function applyHttp2Option(input: Input): void {
  const chosen = readString(input, 'http2')
  if (chosen !== undefined) setHttp2Implementation(chosen === 'node' ? 'node' : 'builtin')
}
