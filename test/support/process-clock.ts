/** Skips time in real `tenantry` processes. */
import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import type { Tenantry } from './tenantry.ts'

const JUMP_INTERVAL_MS = 200

/** Gives the processes that `cli` starts from now on a clock for {@link fastForward}. */
export function injectClock(cli: Tenantry): void {
  // The bundled program does not export its clock.
  const program = join(import.meta.dirname, '../../bin/tenantry.js')
  cli.launch = [`--import=${import.meta.resolve('./clock-injector.ts')}`, program]
}

/** Advances the clocks of the processes together, until `outcome` settles. */
export async function fastForward<T>(children: readonly ChildProcess[], outcome: Promise<T>): Promise<T> {
  using _ = setInterval(() => children.forEach((child) => child.kill('SIGUSR2')), JUMP_INTERVAL_MS)
  return await outcome
}
