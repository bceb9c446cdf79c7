/** The lookups with which the manager reaches a tenant's pods and Services on the host. */
import { isSimulated } from '../../controllers/simulation/annotations.ts'
import { isSimulatedAt, mayBeSimulated } from '../../controllers/simulation/network.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Host } from '../host/host.ts'
import { identityOf } from '../identity.ts'
import type { ObjectOf, SyncedKind } from '../resources/registry.ts'
import type { Session } from '../tenant/session.ts'

export function findHostPod(
  host: Host,
  session: Session | undefined,
  namespace: string,
  name: string,
): { readonly pod: KubeObject; readonly node: KubeObject | undefined } | undefined {
  const pod = session && findCurrent(host, session, 'Pod', namespace, name)
  return pod && { pod, node: host.nodes.get('', pod.spec.nodeName ?? '') }
}

export function findHostService(
  host: Host,
  session: Session | undefined,
  namespace: string,
  name: string,
): KubeObject | undefined {
  return session && findCurrent(host, session, 'Service', namespace, name)
}

/** Returns the host object of a tenant object, and never that of an earlier object with the same name. */
function findCurrent<Kind extends SyncedKind>(
  host: Host,
  session: Session,
  kind: Kind,
  namespace: string,
  name: string,
): ObjectOf<Kind> | undefined {
  const object = host.find(kind, session.tenant, namespace, name)
  const uid = session.get(kind, namespace, name)?.metadata.uid
  return object !== undefined && identityOf(object)!.uid === uid ? object : undefined
}

export function isSimulatedAddress(host: Host, address: string): boolean {
  return mayBeSimulated(address) && host.nodes.list().some((node) => isSimulatedAt(node, address))
}

export function hasOnlySimulatedNodes(host: Host): boolean {
  const nodes = host.nodes.list()
  return nodes.length > 0 && nodes.every(isSimulated)
}
