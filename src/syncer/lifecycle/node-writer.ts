/** Mirrors the host's nodes into virtual clusters. */
import { exemptIf, toNodeActor } from '../../client/actors.ts'
import { ActingClient } from '../../client/middleware/acting.ts'
import { isMirroredNode } from '../../apiserver/mixed-nodes.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Host } from '../host/host.ts'
import type { Session } from '../tenant/session.ts'
import { mergeDeclaredResources } from '../translate/node-resources.ts'
import {
  isCustomized,
  isOpenToTenant,
  buildMirroredNode,
  buildNodeStatusPatch,
  buildNodePatch,
} from '../from-host/nodes/mirrored-node.ts'
import { NODE_INDEX } from './pod/tenant-watch.ts'

/** Mirrored nodes exist only because of Tenantry, and a pod is bound only after its node is mirrored. */
const actAsNode = ({ tenant }: Session, name: string): ActingClient =>
  new ActingClient(tenant.client, () => exemptIf(true, toNodeActor(name)))

export class NodeWriter {
  readonly #host: Host

  constructor(host: Host) {
    this.#host = host
  }

  /** Creates or updates a mirrored node, or deletes it when the tenant no longer uses it. */
  async sync(session: Session, name: string, needed = this.#isInUse(session, name)): Promise<void> {
    const client = actAsNode(session, name)
    const host = this.#host.nodes.get('', name)
    const mirrored = session.nodes.get(name)
    // Leave a Node that the tenant created alone, even if it has a host node's name.
    if (mirrored !== undefined && !isMirroredNode(mirrored)) return
    const isVisible =
      host !== undefined &&
      (needed ||
        (session.seesAllNodes && isOpenToTenant(host, session)) ||
        (mirrored !== undefined && isCustomized(mirrored)))
    if (!isVisible) {
      if (mirrored !== undefined)
        await client
          .delete(resources.nodes, name, { preconditions: { uid: mirrored.metadata.uid! } })
          .catch((error: unknown) => {
            if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
          })
      return
    }
    const desired = buildMirroredNode(host, session)
    const current = mirrored ?? (await this.#create(session, desired))
    if (current === undefined) return
    try {
      await this.#update(session, desired, current)
    } catch (error) {
      if (!isReason(error, 'Conflict')) throw error
      // The cache was stale. Retry once with the latest version.
      await this.#update(session, desired, await client.get(resources.nodes, name))
    }
  }

  async #update(session: Session, host: KubeObject, mirrored: KubeObject): Promise<void> {
    const name = host.metadata.name!
    const client = actAsNode(session, name)
    const desired = mergeDeclaredResources(host, mirrored, this.#host.resources())
    const status = buildNodeStatusPatch(desired, mirrored)
    // Write the status before the annotations. Otherwise a resource that the host removed would look tenant-declared.
    const current =
      status === undefined
        ? mirrored
        : await client.patch(
            resources.nodes,
            name,
            { type: 'merge', body: { metadata: { uid: mirrored.metadata.uid }, status } },
            { subresource: 'status' },
          )
    const change = buildNodePatch(desired, current)
    if (change !== undefined) {
      const { uid, resourceVersion } = current.metadata
      // Taints are an atomic list that includes the tenant's, so the patch must not overwrite a newer version.
      const metadata = {
        ...(change['metadata'] as object),
        uid,
        ...(change['spec'] !== undefined && { resourceVersion }),
      }
      await client.patch(resources.nodes, name, { type: 'merge', body: { ...change, metadata } })
    }
  }

  async #create(session: Session, desired: KubeObject): Promise<KubeObject | undefined> {
    try {
      return await actAsNode(session, desired.metadata.name!).create(resources.nodes, desired)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      return undefined
    }
  }

  /** Whether one of the tenant's pods is on the node, or is about to be bound to it. */
  #isInUse({ informers, tenant }: Session, node: string): boolean {
    return (
      informers.Pod.byIndex(NODE_INDEX, node).length > 0 ||
      this.#host.listByTenant('Pod', tenant.uid).some((pod) => pod.spec.nodeName === node)
    )
  }
}
