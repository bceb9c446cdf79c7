/**
 * The init container's wait for Service routing. It only observes how a connection fails, so it needs no permissions,
 * files or DNS.
 */
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { GATE } from './contract.ts'

/** The interval between probes and the timeout of each probe. */
const AGAIN = 20
const LIMIT = 1000

/** Resolves when the pod's rules are applied. @param waiting called every ten seconds until then */
export async function rulesStand(waiting: () => void): Promise<void> {
  const reminder = setInterval(waiting, 10_000)
  while ((await refusal()) !== 'EHOSTUNREACH') await delay(AGAIN)
  clearInterval(reminder)
}

function refusal(): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: GATE.address, port: GATE.port, timeout: LIMIT })
    const end = (code?: string): void => {
      socket.destroy()
      resolve(code)
    }
    socket.once('connect', () => end())
    socket.once('timeout', () => end())
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code))
  })
}
