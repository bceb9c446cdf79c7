/** `spec.sleep`, `status.nextSleep` and `status.nextWake` of a VirtualCluster, with their schemas. */
import { DURATION_PATTERN } from '../../machinery/duration.ts'

export interface SleepSpec {
  /** The time without API activity after which the cluster goes to sleep, such as `30m`. `0` disables it. @default never */
  readonly afterIdle?: string
  /** The times at which the cluster goes to sleep, in the format of a CronJob. '' disables it. @default never */
  readonly schedule?: string
  /** The times at which a sleeping cluster wakes, in the format of a CronJob. '' disables it. @default never */
  readonly wakeSchedule?: string
  /** The API clients that neither keep the cluster awake nor wake it. `*` matches any text. @default none */
  readonly ignoreClients?: { readonly users?: readonly string[]; readonly userAgents?: readonly string[] }
  /** The IANA time zone of both schedules. @default 'UTC' */
  readonly timeZone?: string
  /** Whether application traffic wakes the cluster and keeps it awake. @default false */
  readonly wakeOnTraffic?: boolean
  /** The user agents of application requests that do neither. `*` matches any text. @default health checks and crawlers only */
  readonly ignoreUserAgents?: readonly string[]
}

/** The next time of a schedule, which a manager that was down at that time still honours. */
export interface NextSleep {
  readonly time: string
  readonly schedule: string
  readonly timeZone: string
}

/** Any value wakes a sleeping virtual cluster. The manager removes the annotation once the cluster runs. */
export const WAKE_ANNOTATION = 'tenantry.dev/wake'

/** The managed-by label of the activator's EndpointSlices. The host's controllers and the syncer leave them alone. */
export const ACTIVATOR_NAME = 'activator.tenantry.dev'

export const MAX_CLIENT_PATTERNS = 32
export const MAX_CLIENT_PATTERN_LENGTH = 512

const describePatterns = (description: string) => ({
  type: 'array',
  maxItems: MAX_CLIENT_PATTERNS,
  items: { type: 'string', minLength: 1, maxLength: MAX_CLIENT_PATTERN_LENGTH },
  description,
})

export const SLEEP_SCHEMA = {
  type: 'object',
  description:
    'When the virtual cluster goes to sleep: its pods and its control plane stop as in a pause, and the next API request wakes it. Application traffic does so only with wakeOnTraffic.',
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
    wakeSchedule: {
      type: 'string',
      maxLength: 256,
      description: 'The times at which it wakes if it is asleep, in the format of a CronJob, such as "0 8 * * 1-5".',
    },
    ignoreClients: {
      type: 'object',
      description:
        'The API clients that neither keep it awake nor wake it, and get 503 while it sleeps. One matching pattern suffices, and * matches any text.',
      properties: {
        users: describePatterns('User names before impersonation, such as system:serviceaccount:monitoring:*.'),
        userAgents: describePatterns('Values of the header User-Agent, such as argocd*.'),
      },
    },
    timeZone: {
      type: 'string',
      maxLength: 64,
      description: 'The IANA time zone of both schedules, such as Europe/Berlin. Defaults to UTC.',
    },
    wakeOnTraffic: {
      type: 'boolean',
      description:
        'Whether a TCP connection to a NodePort or LoadBalancer Service, or to a backend of an Ingress or route, wakes the virtual cluster and keeps it awake. The connection waits for a pod.',
    },
    ignoreUserAgents: describePatterns(
      'Values of the header User-Agent of application requests that wakeOnTraffic treats as health checks, such as my-monitor/*.',
    ),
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

export const NEXT_WAKE_SCHEMA = {
  type: 'object',
  description: 'The next time of spec.sleep.wakeSchedule, while the virtual cluster is asleep.',
  properties: {
    ...NEXT_SLEEP_SCHEMA.properties,
    time: { type: 'string', format: 'date-time', description: 'When the virtual cluster wakes.' },
  },
}
