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
  setField('wakeSchedule')(section.at('autoWakeup.schedule'), target)
  setField('timeZone')(section.at('timeZone'), target)
}

const IGNORE_PREFIX = 'sleepmode.loft.sh/ignore-'
/** Its value is a list of patterns, separated by commas. */
const USER_AGENTS_ANNOTATION = `${IGNORE_PREFIX}user-agents`

function convertAnnotations(annotations: Setting, target: Target): void {
  for (const entry of annotations.entries())
    if (entry.name === USER_AGENTS_ANNOTATION) {
      const userAgents = entry
        .text()
        ?.split(',')
        .map((pattern) => pattern.trim())
        .filter((pattern) => pattern !== '')
      if (userAgents !== undefined) target.set(entry, { sleep: { ignoreClients: { userAgents } } })
    } else if (entry.name.startsWith(IGNORE_PREFIX))
      entry.rejectIfSet('requests are ignored by user or user agent only; set `sleep.ignoreClients`')
    else entry.ignore('a virtual cluster has no workload of its own')
}

// prettier-ignore
export const SLEEP_ROWS: readonly Row[] = [
  mapped('sleep.auto.afterInactivity', '`sleep.afterIdle`; application traffic is not activity', setField('afterIdle')),
  mapped('sleep.auto.schedule', '`sleep.schedule`', setField('schedule')),
  mapped('sleep.auto.timezone', '`sleep.timeZone`', setField('timeZone')),
  mapped('sleepMode', '`sleep`; application traffic is not activity', convertSleepMode),
  mapped('sleep.auto.wakeup.schedule', '`sleep.wakeSchedule`', setField('wakeSchedule')),
  mapped('controlPlane.statefulSet.annotations', `\`sleep.ignoreClients.userAgents\` for \`${USER_AGENTS_ANNOTATION}\``, convertAnnotations),
  unsupported('sleep.auto.exclude sleepMode.autoSleep.exclude', 'all pods stop; run those that must stay up in another virtual cluster'),
]
