/** Reports a host that is newer than the tested versions, in the log and as a metric. */
import type { Registry } from '../apiserver/metrics/registry.ts'
import type { Client } from '../client/contract.ts'
import type { Log } from '../controllers/contract.ts'
import { explainUntestedHost, readVersion } from '../install/discovery.ts'
import type { Check } from './probes.ts'

/** The check runs at the start and at each scrape, because a host is upgraded under a running manager. It never fails. */
export function createHostVersionCheck(
  registry: Registry,
  host: { readonly client: Client },
  log: Pick<Log, 'warn'>,
): Check {
  const untested = registry.gauge({
    name: 'tenantry_host_version_untested',
    help: "1 if the host's Kubernetes version is newer than those that this release is tested with.",
  })
  // The API servers of a host report different versions during its upgrade.
  const logged = new Set<string>()
  return {
    name: 'host-version',
    async problem() {
      // The host check reports a host that does not respond.
      const version = await readVersion(host.client).catch(() => undefined)
      if (version === undefined) return undefined
      const warning = explainUntestedHost(version)
      untested.set(Number(warning !== undefined))
      if (warning === undefined || logged.has(version)) return undefined
      logged.add(version)
      log.warn(warning)
      return undefined
    },
  }
}
