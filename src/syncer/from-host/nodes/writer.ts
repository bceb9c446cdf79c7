/** Shows tenants the host's nodes. */
import { isView } from '../../../apiserver/home.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { Host } from '../../host/host.ts'
import type { Session } from '../../tenant/session.ts'
import { withDeclared } from './resources.ts'
import { isMarked, isOpen, nodeView, statusChange, viewChange } from './mirrored-node.ts'

export class NodeWriter {
  readonly #host: Host

  constructor(host: Host) {
    this.#host = host
  }

  /** Makes a tenant's Node what the host's node is, or takes it away when the tenant has nothing to do with it. */
  async sync(session: Session, name: string, needed = this.#needs(session, name)): Promise<void> {
    const { client } = session.tenant
    const host = this.#host.nodes.get('', name)
    const view = session.nodes.get(name)
    // A Node of the tenant's own making, also one that has a host node's name.
    if (view !== undefined && !isView(view)) return
    const shown =
      host !== undefined &&
      (needed || (session.seesAll && isOpen(host, session)) || (view !== undefined && isMarked(view)))
    if (!shown) {
      if (view !== undefined)
        await client
          .delete(resources.nodes, name, { preconditions: { uid: view.metadata.uid! } })
          .catch((error: unknown) => {
            if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
          })
      return
    }
    const desired = nodeView(host, session)
    const there = view ?? (await this.#make(session, desired))
    if (there === undefined) return
    try {
      await this.#update(session, desired, there)
    } catch (error) {
      if (!isReason(error, 'Conflict')) throw error
      // The cache was behind: once more from the newest state.
      await this.#update(session, desired, await client.get(resources.nodes, name))
    }
  }

  async #update({ tenant: { client } }: Session, host: KubeObject, view: KubeObject): Promise<void> {
    const name = host.metadata.name!
    const desired = withDeclared(host, view, this.#host.resources())
    const status = statusChange(desired, view)
    // Before the notes of whose what is: what the host does not have any more is not the tenant's.
    const there =
      status === undefined
        ? view
        : await client.patch(
            resources.nodes,
            name,
            { type: 'merge', body: { metadata: { uid: view.metadata.uid }, status } },
            { subresource: 'status' },
          )
    const change = viewChange(desired, there)
    if (change !== undefined) {
      const { uid, resourceVersion } = there.metadata
      // Taints are one list, with the tenant's own in it: not over a newer one.
      const metadata = {
        ...(change['metadata'] as object),
        uid,
        ...(change['spec'] !== undefined && { resourceVersion }),
      }
      await client.patch(resources.nodes, name, { type: 'merge', body: { ...change, metadata } })
    }
  }

  async #make({ tenant }: Session, desired: KubeObject): Promise<KubeObject | undefined> {
    try {
      return await tenant.client.create(resources.nodes, desired)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      return undefined
    }
  }

  /** Whether a pod of the tenant is on a node, or about to be bound to it. */
  #needs({ informers, tenant }: Session, node: string): boolean {
    return (
      informers.Pod.byIndex('node', node).length > 0 ||
      this.#host.ofTenant('Pod', tenant.uid).some((pod) => pod['spec'].nodeName === node)
    )
  }
}
