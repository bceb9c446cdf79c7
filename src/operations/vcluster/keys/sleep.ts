/** The keys below `sleep`, and below `sleepMode`, its name in earlier releases of vcluster. */
import { mapped, unsupported, type Row } from '../row.ts'
import type { Setting } from '../setting.ts'
import type { Target } from '../target.ts'

const setField = (field: string) => (setting: Setting, target: Target) => {
  const value = setting.text()
  if (value !== undefined) target.set(setting, { sleep: { [field]: value } })
}

function convertSleepMode(section: Setting, target: Target): void {
  if (!section.readEnabled()) return
  setField('afterIdle')(section.at('autoSleep.afterInactivity'), target)
  setField('schedule')(section.at('autoSleep.schedule'), target)
  setField('timeZone')(section.at('timeZone'), target)
}

// prettier-ignore
export const SLEEP_ROWS: readonly Row[] = [
  mapped('sleep.auto.afterInactivity', '`sleep.afterIdle`; application traffic is not activity', setField('afterIdle')),
  mapped('sleep.auto.schedule', '`sleep.schedule`', setField('schedule')),
  mapped('sleep.auto.timezone', '`sleep.timeZone`', setField('timeZone')),
  mapped('sleepMode', '`sleep`; application traffic is not activity', convertSleepMode),
  unsupported('sleep.auto.wakeup sleepMode.autoWakeup', 'any API request wakes it; send one, or run `tenantry resume`, from a CronJob on the host'),
  unsupported('sleep.auto.exclude sleepMode.autoSleep.exclude', 'all pods stop; run those that must stay up in another virtual cluster'),
]
