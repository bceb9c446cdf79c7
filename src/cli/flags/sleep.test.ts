import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readSleepFlags } from './sleep.ts'

test('readSleepFlags names the flag of an invalid value instead of its field', () => {
  for (const flag of ['sleep-after', 'sleep-schedule', 'sleep-wake-schedule', 'sleep-time-zone'])
    assert.throws(() => readSleepFlags({ words: [], options: { [flag]: 'never' }, rest: [] }, undefined), {
      name: 'CliError',
      message: new RegExp(`^--${flag}: "never" is `),
    })
})
