/**
 * The latency baseline: round trips to a process that spins for as long as an unloaded GET takes. This is the least
 * latency that the loaded machine allows.
 */
import { once } from 'node:events'
import { connect } from 'node:net'

export interface Baseline extends Disposable {
  /**
   * Measures sequential round trips for the given number of seconds, in milliseconds. The peer spins for `busy` in
   * each.
   */
  trips(seconds: number, busy: number): Promise<number[]>
}

/** @param port of `echo.ts` */
export async function startBaseline(port: number): Promise<Baseline> {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true })
  await once(socket, 'connect')
  return {
    async trips(seconds, busy) {
      const times: number[] = []
      const line = busy.toFixed(3)
      const end = performance.now() + seconds * 1000
      while (performance.now() < end) {
        const started = performance.now()
        socket.write(line)
        await once(socket, 'data')
        times.push(performance.now() - started)
      }
      return times
    },
    [Symbol.dispose]: () => socket.destroy(),
  }
}
