/** Makes the clock of a process that runs from the sources jump on each SIGUSR2. See process-clock.ts. */
import { JumpingClock } from '../../src/client/clock-fixture.ts'

/** Far less than the longest Lease, so that a leader renews it between jumps. */
const JUMP_MS = 10_000

const clock = new JumpingClock(Date.now())
clock.replaceSystemClock()
process.on('SIGUSR2', () => clock.jump(JUMP_MS))
