import { test } from 'node:test'
import { eventually } from '../../test/support/eventually.ts'
import { JumpingClock } from './clock-fixture.ts'

test('JumpingClock fires a timer that a jump has almost reached', async () => {
  const clock = new JumpingClock(0)
  let hasFired = false
  clock.after(86_400_100, () => (hasFired = true))
  clock.jump(86_400_000)
  await eventually('the timer has fired', () => hasFired)
})
