/** The volume snapshot CRDs, without their schemas. */
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/syncer/resources/storage/snapshot-api.ts'
import { eventually } from './eventually.ts'

export async function installSnapshots(client: Client): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  for (const one of [volumeSnapshots, volumeSnapshotClasses, volumeSnapshotContents]) {
    const { resource: plural, kind, namespaced } = one
    await client.create(resources.customresourcedefinitions, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: {
        name: `${plural}.${SNAPSHOT_API_GROUP}`,
        annotations: { 'api-approved.kubernetes.io': 'unapproved, as a test has it' },
      },
      spec: {
        group: SNAPSHOT_API_GROUP,
        scope: namespaced ? 'Namespaced' : 'Cluster',
        names: { plural, kind, singular: kind.toLowerCase(), listKind: `${kind}List` },
        versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
      },
    })
    await eventually(`${kind} is served`, () => client.list(one))
  }
}
