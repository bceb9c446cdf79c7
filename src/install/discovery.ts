/** Discovers the APIs and the version of a cluster. */
import type { Client } from '../client/contract.ts'
import { parseJson } from '../machinery/codec/json.ts'

/** Returns the `group/version` of every served API, except the core group. */
export async function listServedApis(client: Client): Promise<ReadonlySet<string>> {
  const { groups } = parseJson(await client.raw('GET', '/apis')) as {
    groups: readonly { readonly versions: readonly { readonly groupVersion: string }[] }[]
  }
  return new Set(groups.flatMap(({ versions }) => versions.map(({ groupVersion }) => groupVersion)))
}

/** Returns 31 for `v1.31.4-eks-2d5f260`. */
export async function readMinorVersion(client: Client): Promise<number> {
  const { gitVersion } = parseJson(await client.raw('GET', '/version')) as { readonly gitVersion: string }
  return Number(/^v?1\.(\d+)/.exec(gitVersion)?.[1] ?? Infinity)
}
