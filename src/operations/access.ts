/** Checks the user's permissions for VirtualClusters. */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'

interface Access {
  readonly verb: string
  readonly namespace: string
  /** @default all */
  readonly name?: string
}

/** Returns false only on an explicit denial. */
export async function isAllowed(client: Client, access: Access): Promise<boolean> {
  const { group, resource } = resources.virtualclusters
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: resources.selfsubjectaccessreviews.kind,
    metadata: {},
    spec: { resourceAttributes: { ...access, group, resource } },
  }
  return client.create(resources.selfsubjectaccessreviews, review).then(
    (response) => (response as { status?: { allowed?: boolean } }).status?.allowed !== false,
    () => true,
  )
}
