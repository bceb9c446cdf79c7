/** `spec.credentialsVersion`: each new value replaces the admin kubeconfig and revokes the earlier ones. */
import { randomUUID } from 'node:crypto'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { ObjectMeta } from '../../machinery/object.ts'

export const CREDENTIALS_VERSION_SCHEMA = {
  type: 'string',
  maxLength: 63,
  pattern: '^[A-Za-z0-9][-A-Za-z0-9_.:]*$',
  description:
    "Each new value, such as a date, replaces the admin kubeconfig and revokes all earlier ones. The API server restarts, but none of the tenant's pods. Removing the field changes nothing.",
}

/** Sets a new `spec.credentialsVersion`. Returns it with the generation of the VirtualCluster. */
export async function requestRotation(
  client: Pick<Client, 'patch'>,
  { name, namespace, uid }: ObjectMeta,
): Promise<{ readonly version: string; readonly generation: number }> {
  const version = randomUUID()
  const body = { metadata: { uid }, spec: { credentialsVersion: version } }
  const { metadata } = await client.patch(
    resources.virtualclusters,
    name!,
    { type: 'merge', body },
    { namespace: namespace! },
  )
  return { version, generation: metadata.generation! }
}
