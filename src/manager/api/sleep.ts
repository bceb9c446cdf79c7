/** `spec.sleep` and `status.nextSleep` of a VirtualCluster, with their schemas. */
import { DURATION_PATTERN } from '../../machinery/duration.ts'

export interface SleepSpec {
  /** The time without API activity after which the cluster goes to sleep, such as `30m`. `0` disables it. @default never */
  readonly afterIdle?: string
  /** The times at which the cluster goes to sleep, in the format of a CronJob. '' disables it. @default never */
  readonly schedule?: string
  /** The IANA time zone of `schedule`. @default 'UTC' */
  readonly timeZone?: string
}

/** The next time of the schedule, which a manager that was down at that time still honours. */
export interface NextSleep {
  readonly time: string
  readonly schedule: string
  readonly timeZone: string
}

/** Any value wakes a sleeping virtual cluster. The manager removes the annotation once the cluster runs. */
export const WAKE_ANNOTATION = 'tenantry.dev/wake'

export const SLEEP_SCHEMA = {
  type: 'object',
  description:
    'When the virtual cluster goes to sleep: its pods and its control plane stop as in a pause, and the next API request wakes it. Application traffic does not.',
  properties: {
    afterIdle: {
      type: 'string',
      maxLength: 32,
      pattern: `^(0|${DURATION_PATTERN})$`,
      description:
        "The time without API requests, such as 30m or 1h30m; 0 means never. Watches, probes, unauthenticated requests and those of the cluster's own pods do not count.",
    },
    schedule: {
      type: 'string',
      maxLength: 256,
      description:
        'The times at which it goes to sleep even if it is in use, in the format of a CronJob, such as "0 20 * * 1-5".',
    },
    timeZone: {
      type: 'string',
      maxLength: 64,
      description: 'The IANA time zone of the schedule, such as Europe/Berlin. Defaults to UTC.',
    },
  },
}

export const NEXT_SLEEP_SCHEMA = {
  type: 'object',
  description: 'The next time of spec.sleep.schedule, while the virtual cluster is awake.',
  properties: {
    time: { type: 'string', format: 'date-time', description: 'When the virtual cluster goes to sleep.' },
    schedule: { type: 'string', description: 'The schedule that the time was computed from.' },
    timeZone: { type: 'string', description: 'The time zone that the time was computed in.' },
  },
}
