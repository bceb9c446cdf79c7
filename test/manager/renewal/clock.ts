/** A preload module that sets the process's clock back nine years, until SIGUSR2 restores the present time. */
const present = Date.now
const soon = globalThis.setTimeout
let behind = 9 * 365 * 86_400_000
Date.now = () => present() - behind
process.on('SIGUSR2', () => (behind = 0))
// Timers of one minute fire ten times per second.
const minute = (run: () => void, delay?: number, ...more: unknown[]): NodeJS.Timeout =>
  soon(run, delay === 60_000 ? 100 : delay, ...(more as []))
globalThis.setTimeout = Object.assign(minute, soon)
