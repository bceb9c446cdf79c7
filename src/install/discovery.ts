/** Discovers the APIs and the version of a cluster. */
import type { Client } from '../client/contract.ts'
import { KUBERNETES_VERSION } from '../cluster/version.ts'
import { parseJson } from '../machinery/codec/json.ts'

/** Returns the `group/version` of every served API, except the core group. */
export async function listServedApis(client: Client): Promise<ReadonlySet<string>> {
  const { groups } = parseJson(await client.raw('GET', '/apis')) as {
    groups: readonly { readonly versions: readonly { readonly groupVersion: string }[] }[]
  }
  return new Set(groups.flatMap(({ versions }) => versions.map(({ groupVersion }) => groupVersion)))
}

/** Returns a version such as `v1.31.4-eks-2d5f260`. */
export async function readVersion(client: Client): Promise<string> {
  return (parseJson(await client.raw('GET', '/version')) as { readonly gitVersion: string }).gitVersion
}

/** Returns 31 for `v1.31.4-eks-2d5f260`. */
export const parseMinorVersion = (version: string): number => Number(/^v?1\.(\d+)/.exec(version)?.[1] ?? Infinity)

/** Returns a warning if a host is newer than the release that Tenantry implements, which is the newest tested one. */
export function explainUntestedHost(version: string): string | undefined {
  const tested = parseMinorVersion(KUBERNETES_VERSION)
  if (parseMinorVersion(version) <= tested) return undefined
  return `the host runs Kubernetes ${version}, but this release of Tenantry is tested only up to 1.${tested}, and syncs no field of a later version. Upgrade Tenantry to a release that supports the host.`
}
