/** The keys below `networking`. */
import { DEFAULT_SERVICE_CIDR } from '../../../apiserver/bootstrap/entries.ts'
import { mapped, unnecessary, unsupported, type Row } from '../row.ts'
import type { Setting } from '../setting.ts'
import type { Target } from '../target.ts'
import { hasPrivateNodes } from './private-nodes.ts'

const DEFAULT_POD_CIDR = '10.244.0.0/16'

/** A Service of the host without a namespace is in that of the virtual cluster. */
const qualifyHostService = (name: string | undefined): string | undefined =>
  name === undefined || name.includes('/') ? name : `{namespace}/${name}`

function convertDnsRules(list: Setting, target: Target): void {
  for (const rule of list.items()) {
    const has = (...keys: string[]): boolean => keys.every((key) => rule.at(key).value !== undefined)
    if (has('service', 'target.hostService'))
      target.append(rule, 'hostServices', { from: rule.at('target.hostService').text(), to: rule.at('service').text() })
    else if (has('hostname', 'target.ip')) {
      const entry = { ip: rule.at('target.ip').text() ?? '', hostnames: [rule.at('hostname').text() ?? ''] }
      target.set(rule, { dns: { hosts: [...(target.spec.dns?.hosts ?? []), entry] } })
    } else rule.reject('map single Services with the rule `hostServices`, or create an ExternalName Service')
  }
}

// prettier-ignore
export const NETWORKING_ROWS: readonly Row[] = [
  mapped('networking.replicateServices.fromHost', 'the rule `hostServices`', (list, target) => {
    for (const item of list.items())
      target.append(item, 'hostServices', { from: qualifyHostService(item.at('from').text()), to: item.at('to').text() })
  }),
  mapped('networking.replicateServices.toHost', 'the rule `publishedServices`', (list, target) => {
    for (const item of list.items())
      target.append(item, 'publishedServices', { from: item.at('from').text(), to: item.at('to').text() })
  }),
  mapped('networking.resolveDNS', 'the rule `hostServices` for a `service` with a `hostService`, and `dns.hosts` for a `hostname` with an `ip`', convertDnsRules),
  mapped('networking.advanced.clusterDomain', '`dns.clusterDomain`', (domain, target) => {
    const clusterDomain = domain.text()
    if (clusterDomain !== undefined) target.set(domain, { dns: { clusterDomain } })
  }),
  unsupported('networking.advanced.fallbackHostCluster', 'list the Services of the host that tenants need in the rule `hostServices`'),
  unnecessary('networking.advanced.proxyKubelets', 'the node proxy of the API server serves kubelet metrics if the installation has kubeletMetrics.enabled'),
  unsupported('networking.serviceCIDR serviceCIDR', `the range of the host is detected, and private nodes use ${DEFAULT_SERVICE_CIDR}; remove the key`, (range) => !hasPrivateNodes(range) || !range.value || range.value === DEFAULT_SERVICE_CIDR),
  unsupported('networking.podCIDR', 'pass the range to `tenantry node-token --pod-cidr`', (range) => !hasPrivateNodes(range) || !range.value || range.value === DEFAULT_POD_CIDR),
]
