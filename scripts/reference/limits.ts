/** Bounds that people meet, with the numbers of the code that holds them. */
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

/** What is bounded, how much, and what happens beyond. */
export const limits: readonly (readonly [what: string, most: string, beyond: string])[] = [
  ['name of a virtual cluster', `${number(MAX_NAME)} characters`, 'refused'],
  [
    'virtual clusters with pods, for each manager',
    `${number(DEFAULT_DNS_PORT_RANGE.last - DEFAULT_DNS_PORT_RANGE.first + 1)}, the size of \`--dns-port-range\``,
    'pods of the next cluster wait; an event names the flag',
  ],
  [
    'data of a virtual cluster',
    `\`spec.storeLimit\`, by default ${DEFAULT_STORE_LIMIT}`,
    '403 for writes that add data',
  ],
  ['events of a virtual cluster', `${number(EVENT_SHARE * 100)} % of its store limit`, 'the oldest are deleted'],
  [
    'data of all virtual clusters',
    `${number(BUDGET_SHARE * 100)} % of the manager's memory limit above ${mebibytes(MANAGER_BYTES)}`,
    '403 for writes that add data, except in small virtual clusters',
  ],
  ['body of a request', mebibytes(MAX_BODY), '413'],
  ['requests that wait', number(DEFAULTS.queue), '429, with a time to come again'],
  ['time that a request waits', `${number(DEFAULTS.maxWait / 1000)} s`, '429, with a time to come again'],
  ['open watches and other long requests', number(DEFAULTS.longRunning), '429, with a time to come again'],
  [
    'events that a watch can go back to',
    `${number(defaultLimits.events)}, ${mebibytes(defaultLimits.bytes)}, ${number(HISTORY / 60_000)} minutes`,
    '410: the client lists again',
  ],
  [
    'calls of webhooks, aggregated servers and issuers at a time',
    `${number(LANES.own)} always, ${number(LANES.each)} while there is room`,
    `${number(LANES.queue)} wait, the next fails`,
  ],
  [
    'memory for what these calls send and answer',
    `${mebibytes(MEMORY.own)} always, ${mebibytes(MEMORY.each)} while there is room`,
    'the call fails',
  ],
  ['pattern in a CustomResourceDefinition', `${number(MAX_LENGTH)} characters`, 'refused'],
  ['new pods that wait for the scheduler of the host', number(WINDOW), 'the next go there when these are placed'],
  [
    'host namespaces that one network policy names',
    number(MAX_NAMES),
    'the rule lets nothing through; an event says so',
  ],
  ['addresses outside of the cluster in own endpoints', number(MOST_OUTSIDE), 'left out; an event says so'],
  ['connections of one `tenantry connect`', number(MAX_CONNECTIONS), 'closed as soon as they come'],
]
