/** The keys below `sleep`, and below `sleepMode` and `experimental.sleepMode`, its names in earlier releases of vcluster. */
import { mapped, unsupported, type Row } from '../row.ts'
import type { Setting } from '../setting.ts'
import type { Target } from '../target.ts'

const setField = (field: string) => (setting: Setting, target: Target) => {
  const value = setting.text()
  if (value !== undefined) target.set(setting, { sleep: { [field]: value } })
}

/** vcluster wakes on ingress traffic unless an annotation turns that off. */
const setTrigger = (field: string) => (setting: Setting, target: Target) => {
  const value = setting.text()
  const wakeOnTraffic = target.spec.sleep?.wakeOnTraffic ?? true
  if (value !== undefined) target.set(setting, { sleep: { [field]: value, wakeOnTraffic } })
}

function convertSleepMode(section: Setting, target: Target): void {
  if (!section.readEnabled()) return
  setTrigger('afterIdle')(section.at('autoSleep.afterInactivity'), target)
  setTrigger('schedule')(section.at('autoSleep.schedule'), target)
  setField('wakeSchedule')(section.at('autoWakeup.schedule'), target)
  setField('timeZone')(section.at('timeZone'), target)
}

const IGNORE_PREFIX = 'sleepmode.loft.sh/ignore-'
/** Its value is a list of patterns, separated by commas. */
const USER_AGENTS_ANNOTATION = `${IGNORE_PREFIX}user-agents`
const NO_WAKE_ANNOTATION = 'sleepmode.loft.sh/disable-ingress-wakeup'

function convertAnnotations(annotations: Setting, target: Target): void {
  for (const entry of annotations.entries())
    if (entry.name === USER_AGENTS_ANNOTATION) {
      const userAgents = entry
        .text()
        ?.split(',')
        .map((pattern) => pattern.trim())
        .filter((pattern) => pattern !== '')
      if (userAgents !== undefined)
        target.set(entry, { sleep: { ignoreClients: { userAgents }, ignoreUserAgents: userAgents } })
    } else if (entry.name === NO_WAKE_ANNOTATION) {
      if (entry.text() === 'true') target.set(entry, { sleep: { wakeOnTraffic: false } })
    } else if (entry.name === `${IGNORE_PREFIX}ingresses`) {
      if (entry.text() === 'true')
        entry.reject(
          'traffic that wakes a virtual cluster also keeps it awake; set `sleep.ignoreUserAgents`, or turn `sleep.wakeOnTraffic` off',
        )
    } else if (entry.name.startsWith(IGNORE_PREFIX))
      entry.rejectIfSet('requests are ignored by user or user agent only; set `sleep.ignoreClients`')
    else entry.ignore('a virtual cluster has no workload of its own')
}

// prettier-ignore
export const SLEEP_ROWS: readonly Row[] = [
  mapped('sleep.auto.afterInactivity', '`sleep.afterIdle` and `sleep.wakeOnTraffic`', setTrigger('afterIdle')),
  mapped('sleep.auto.schedule', '`sleep.schedule` and `sleep.wakeOnTraffic`', setTrigger('schedule')),
  mapped('sleep.auto.timezone', '`sleep.timeZone`', setField('timeZone')),
  mapped('sleepMode experimental.sleepMode', '`sleep`', convertSleepMode),
  mapped('sleep.auto.wakeup.schedule', '`sleep.wakeSchedule`', setField('wakeSchedule')),
  mapped('controlPlane.statefulSet.annotations', `\`sleep.ignoreClients.userAgents\` and \`sleep.ignoreUserAgents\` for \`${USER_AGENTS_ANNOTATION}\`; no \`sleep.wakeOnTraffic\` with \`${NO_WAKE_ANNOTATION}\``, convertAnnotations),
  unsupported('sleep.auto.exclude sleepMode.autoSleep.exclude experimental.sleepMode.autoSleep.exclude', 'all pods stop; run those that must stay up in another virtual cluster'),
]
