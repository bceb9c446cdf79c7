/** Keeps `spec.variables` away from hosts that they can crash (inline-variables.ts). */
import type { Client } from '../../client/contract.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { POLICIES } from './policy.ts'

/** Version 1.34 is safe too, but a host that reports it during an upgrade can still run API servers of 1.33. */
const VARIABLES_MINOR_VERSION = 35

export async function toleratesVariables(host: Client): Promise<boolean> {
  const { gitVersion } = parseJson(await host.raw('GET', '/version')) as { readonly gitVersion: string }
  return Number(/^v?1\.(\d+)/.exec(gitVersion)?.[1] ?? 0) >= VARIABLES_MINOR_VERSION
}

export const hasVariables = (policy: KubeObject | undefined): boolean => policy?.['spec']?.variables?.length > 0

/**
 * Call this before applying a policy. Server-side apply keeps the variables that another field manager owns, and the host
 * would compile them again.
 */
export async function removeVariables(
  host: Client,
  existing: KubeObject | undefined,
  wanted: KubeObject,
  query: { readonly fieldManager: string; readonly dryRun?: boolean },
): Promise<void> {
  if (!hasVariables(existing) || hasVariables(wanted)) return
  const body = { spec: { variables: null, validations: wanted['spec'].validations } }
  await host.patch(POLICIES, wanted.metadata.name!, { type: 'merge', body }, query)
}
