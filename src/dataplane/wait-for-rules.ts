/**
 * The init container's wait for Service routing. It only observes how a connection fails, so it needs no permissions,
 * files or DNS.
 */
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { ROUTING_PROBE } from './contract.ts'

/** The interval between probes and the timeout of each probe. */
const PROBE_INTERVAL_MS = 20
const PROBE_TIMEOUT_MS = 1000

/** Resolves when the pod's rules are applied. @param waiting called every ten seconds until then */
export async function waitForRules(waiting: () => void): Promise<void> {
  const reminder = setInterval(waiting, 10_000)
  while ((await probeErrorCode()) !== 'EHOSTUNREACH') await delay(PROBE_INTERVAL_MS)
  clearInterval(reminder)
}

function probeErrorCode(): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: ROUTING_PROBE.address, port: ROUTING_PROBE.port, timeout: PROBE_TIMEOUT_MS })
    const end = (code?: string): void => {
      socket.destroy()
      resolve(code)
    }
    socket.once('connect', () => end())
    socket.once('timeout', () => end())
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code))
  })
}
