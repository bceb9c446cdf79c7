import type { Command } from '../command.ts'

/** Options of commands that run clusters in this process. */
export const runOptions: Command['options'] = {
  'data-dir': {
    type: 'string',
    value: 'DIR',
    description: 'directory for stored data',
    default: '~/.local/share/tenantry',
  },
  port: {
    type: 'string',
    value: 'N',
    description: "port of the host's API server",
    default: 'a free port, reused after a restart',
  },
  nodes: { type: 'string', value: 'N', description: 'number of simulated nodes', default: '3' },
  store: {
    type: 'string',
    value: 'KIND',
    description: 'sqlite (persistent) or memory',
    default: 'sqlite',
    choices: ['sqlite', 'memory'],
  },
}
