/**
 * Finds out why a Deployment has no ReplicaSet when neither its status nor an event tells. Admission that rejects the
 * controller's ReplicaSet may reject its status and its events too, so only a dry run as the controller gets the message.
 */
import { toControllerActor } from '../../client/actors.ts'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { controllerReference } from '../../controllers/meta.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'

/** The API server adds the groups of a ServiceAccount. */
const CONTROLLER = { name: toControllerActor('deployment-controller').user!, groups: [] }
const MAX_PREFIX_LENGTH = 200

/** Opens a client of the virtual cluster that impersonates a user. */
export type Impersonate = (user: { readonly name: string; readonly groups: readonly string[] }) => Promise<Client>

/** Returns the rejection, or undefined if the dry run passes. */
export async function tryReplicaSet(impersonate: Impersonate, deployment: KubeObject): Promise<string | undefined> {
  const { name = '', namespace = '', annotations = {} } = deployment.metadata
  const { replicas, selector, template } = deployment['spec']
  const metadata = {
    generateName: `${name.slice(0, MAX_PREFIX_LENGTH)}-`,
    labels: template.metadata.labels,
    annotations,
    ownerReferences: [controllerReference('apps/v1', 'Deployment', deployment)],
  }
  const set = { metadata, spec: { replicas, selector, template } }
  const client = await impersonate(CONTROLLER)
  try {
    await client.create(resources.replicasets, set, { namespace, dryRun: true })
    return undefined
  } catch (error) {
    if (!(error instanceof StatusError)) throw error
    return `a dry run as its controller fails: ${error.message}`
  } finally {
    await client.close()
  }
}
