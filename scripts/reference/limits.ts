/** The rows of the limits reference page. The numbers come from the code that enforces them. */
import { LANES } from '../../src/apiserver/dial/lanes.ts'
import { MEMORY } from '../../src/apiserver/dial/meter.ts'
import { DEFAULTS } from '../../src/apiserver/fairshare/fairshare.ts'
import { MAX_BODY } from '../../src/apiserver/http/verbs.ts'
import { EVENT_SHARE } from '../../src/apiserver/registry/store-limit.ts'
import { MAX_CONNECTIONS } from '../../src/client/port-forward/listen.ts'
import { HISTORY } from '../../src/cluster/runtime/runtime.ts'
import { MAX_LENGTH } from '../../src/machinery/schema/pattern.ts'
import { DEFAULT_DNS_PORT_RANGE } from '../../src/manager/networking/dns-ports.ts'
import { BUDGET_SHARE, MANAGER_BYTES } from '../../src/manager/memory/shares.ts'
import { DEFAULT_STORE_LIMIT } from '../../src/manager/api/store-limit.ts'
import { MAX_NAME } from '../../src/manager/api/virtual-cluster.ts'
import { defaultLimits } from '../../src/store/history.ts'
import { MAX_NAMES } from '../../src/syncer/resources/network-policy.ts'
import { MOST_OUTSIDE } from '../../src/syncer/policy/endpoint-addresses.ts'
import { WINDOW } from '../../src/syncer/tenant/view.ts'

const number = (value: number): string => value.toLocaleString('en-US')
const mebibytes = (value: number): string => `${number(value / 2 ** 20)} MiB`

/** Each row has the subject, its limit, and the behaviour past the limit. */
export const limits: readonly (readonly [subject: string, limit: string, pastLimit: string])[] = [
  ['Length of a virtual cluster name', `${number(MAX_NAME)} characters`, 'Rejected as invalid'],
  [
    'Virtual clusters with pods, per manager',
    `${number(DEFAULT_DNS_PORT_RANGE.last - DEFAULT_DNS_PORT_RANGE.first + 1)}, the size of \`--dns-port-range\``,
    'Pods of further clusters stay Pending, and an event names the flag',
  ],
  [
    'Stored data of a virtual cluster',
    `\`spec.storeLimit\`, by default ${DEFAULT_STORE_LIMIT}`,
    '403 for writes that add data',
  ],
  ['Events of a virtual cluster', `${number(EVENT_SHARE * 100)} % of its store limit`, 'The oldest events are deleted'],
  [
    'Stored data of all virtual clusters',
    `${number(BUDGET_SHARE * 100)} % of the manager's memory limit above ${mebibytes(MANAGER_BYTES)}`,
    '403 for writes that add data, except in small virtual clusters',
  ],
  ['Request body size', mebibytes(MAX_BODY), '413 Request Entity Too Large'],
  ['Queued requests', number(DEFAULTS.queue), '429 with `Retry-After`'],
  ['Time that a request is queued', `${number(DEFAULTS.maxWait / 1000)} s`, '429 with `Retry-After`'],
  ['Open watches and other long-running requests', number(DEFAULTS.longRunning), '429 with `Retry-After`'],
  [
    'Watch history',
    `${number(defaultLimits.events)}, ${mebibytes(defaultLimits.bytes)}, ${number(HISTORY / 60_000)} minutes`,
    '410 Gone; the client relists',
  ],
  [
    'Concurrent calls to webhooks, aggregated API servers and OIDC issuers',
    `${number(LANES.own)} guaranteed, up to ${number(LANES.each)} if shared capacity is free`,
    `Up to ${number(LANES.queue)} calls are queued; further calls fail`,
  ],
  [
    'Memory for the requests and responses of these calls',
    `${mebibytes(MEMORY.own)} guaranteed, up to ${mebibytes(MEMORY.each)} if shared capacity is free`,
    'The call fails',
  ],
  ['Length of a `pattern` in a CustomResourceDefinition', `${number(MAX_LENGTH)} characters`, 'Rejected as invalid'],
  ['New pods waiting for the host scheduler', number(WINDOW), 'Further pods are synced as earlier ones are scheduled'],
  [
    'Host namespaces that one NetworkPolicy selects',
    number(MAX_NAMES),
    'The rule allows no traffic, and an event reports it',
  ],
  [
    'External addresses in manually managed endpoints',
    number(MOST_OUTSIDE),
    'Further addresses are omitted, and an event reports it',
  ],
  ['Connections through one `tenantry connect`', number(MAX_CONNECTIONS), 'New connections are closed immediately'],
]
