/** The keys below `policies`. */
import { mapped, unnecessary, unsupported, type Row } from '../row.ts'
import { LABEL_SELECTOR, type Setting, type Shape } from '../setting.ts'
import type { Target } from '../target.ts'

type Amounts = Readonly<Record<string, string>>

/** vcluster's chart merges the file into these amounts, so a file that only enables a policy relies on them. */
const DEFAULT_QUOTA: Amounts = {
  'requests.cpu': '10',
  'requests.memory': '20Gi',
  'requests.storage': '100Gi',
  'requests.ephemeral-storage': '60Gi',
  'limits.cpu': '20',
  'limits.memory': '40Gi',
  'limits.ephemeral-storage': '160Gi',
  'services.nodeports': '0',
  'services.loadbalancers': '1',
  'count/endpoints': '40',
  'count/pods': '20',
  'count/services': '20',
  'count/secrets': '100',
  'count/configmaps': '100',
  'count/persistentvolumeclaims': '20',
}
const DEFAULT_LIMITS: Readonly<Record<string, Amounts>> = {
  default: { cpu: '1', memory: '512Mi', 'ephemeral-storage': '8Gi' },
  defaultRequest: { cpu: '100m', memory: '128Mi', 'ephemeral-storage': '3Gi' },
  min: {},
  max: {},
}

const PORTS: Shape = [{ protocol: true, port: true, endPort: true }]
const PEERS: Shape = [
  { podSelector: LABEL_SELECTOR, namespaceSelector: LABEL_SELECTOR, ipBlock: { cidr: true, except: true } },
]

/** The quota and the limit range each default to `auto`, which follows the other. */
function readEnabled(section: Setting, other: string): boolean {
  const isEnabled = section.at('enabled').flag() ?? section.root.at(other).isOn
  if (!isEnabled) section.ignore('it is not enabled')
  return isEnabled
}

/** Null removes a default, as in Helm. Returns undefined if no amount remains. */
function readAmounts(setting: Setting, defaults: Amounts): Amounts | undefined {
  const amounts = new Map(Object.entries(defaults))
  for (const entry of setting.entries()) {
    if (entry.value === undefined) amounts.delete(entry.name)
    else
      amounts.set(
        entry.name,
        typeof entry.value === 'number' ? JSON.stringify(entry.copy(true)) : (entry.text() ?? '0'),
      )
  }
  if (setting.children().length > 0) setting.copy(true)
  return amounts.size === 0 ? undefined : Object.fromEntries(amounts)
}

function convertNetworkPolicy(section: Setting, target: Target): void {
  if (!section.readEnabled()) return
  const read = (key: string): Setting => section.at(`workload.${key}`)
  const [enabled, cidr, except] = [
    read('publicEgress.enabled').flag(),
    read('publicEgress.cidr').text(),
    read('publicEgress.except').copy([true]),
  ]
  const networkPolicy = {
    enabled: true,
    publicEgress: (enabled ?? cidr ?? except) === undefined ? undefined : { enabled, cidr, except },
    ingress: read('ingress').copy([{ ports: PORTS, from: PEERS }]),
    egress: read('egress').copy([{ ports: PORTS, to: PEERS }]),
  }
  target.set(section, { isolation: { networkPolicy } })
}

// prettier-ignore
export const POLICY_ROWS: readonly Row[] = [
  mapped('policies.podSecurityStandard', '`isolation.podSecurity`', (level, target) => {
    const podSecurity = level.text()
    if (podSecurity === undefined) level.ignore('the default level of the manager or the class applies')
    else if (['privileged', 'baseline', 'restricted'].includes(podSecurity)) target.set(level, { isolation: { podSecurity } })
    else level.reject('it must be privileged, baseline or restricted')
  }),
  mapped('policies.resourceQuota', "`isolation.quota`, with vcluster's default amounts; it counts the objects in the virtual cluster, including Secrets and ConfigMaps that are not synced", (section, target) => {
    if (readEnabled(section, 'policies.limitRange'))
      target.set(section, { isolation: { quota: readAmounts(section.at('quota'), DEFAULT_QUOTA) } })
  }),
  unsupported('policies.resourceQuota.{scopes,scopeSelector}', 'the quota counts all pods; create a scoped ResourceQuota in the virtual cluster'),
  mapped('policies.limitRange', "`isolation.limits`, with vcluster's default amounts", (section, target) => {
    if (!readEnabled(section, 'policies.resourceQuota')) return
    const fields = Object.entries(DEFAULT_LIMITS).map(([key, defaults]) => [key, readAmounts(section.at(key), defaults)])
    target.set(section, { isolation: { limits: [{ type: 'Container', ...Object.fromEntries(fields) }] } })
  }),
  mapped('policies.networkPolicy', '`isolation.networkPolicy`, which also admits traffic from pods of the host that belong to no tenant', convertNetworkPolicy),
  unnecessary('policies.networkPolicy.{controlPlane,fallbackDns,extraControlPlaneRules}', 'the control plane and DNS run in the pods of the installation, whose option `networkPolicy.enabled` covers them'),
  unsupported('policies.networkPolicy.{outgoingConnections,extraWorkloadRules}', 'use `policies.networkPolicy.workload`, as later releases of vcluster do'),
  unnecessary('policies.{resourceQuota,limitRange,networkPolicy}.{labels,annotations}', 'the manager enforces these policies, and labels its own objects'),
  unsupported('policies.centralAdmission', 'register the webhooks on the host, where they see the synced objects'),
]
