/** The Secret with a Cluster's kubeconfig, in the format of the Cluster API. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import { KUBECONFIG_SECRET_TYPE } from '../runtime/kubeconfigs/secret.ts'
import { CLUSTER_NAME_LABEL } from '../api/virtual-cluster.ts'
import { kinds, SECRET_KEY, SECRET_TYPE, type ControlPlane } from './contract.ts'

/** Creates or repairs the Secret. @throws Error if another Secret has the name */
export async function writeKubeconfig(host: Client, of: ControlPlane, cluster: string, text: string): Promise<void> {
  const name = `${cluster}-kubeconfig`
  const where = { namespace: of.metadata.namespace! }
  const { group, version, kind } = kinds.controlPlanes
  const owner = {
    apiVersion: `${group}/${version}`,
    kind,
    name: of.metadata.name!,
    uid: of.metadata.uid!,
    controller: true,
    blockOwnerDeletion: true,
  }
  const data = { [SECRET_KEY]: Buffer.from(text).toString('base64') }
  const metadata = { name, ...where, labels: { [CLUSTER_NAME_LABEL]: cluster }, ownerReferences: [owner] }
  const create = () =>
    host.create(resources.secrets, { apiVersion: 'v1', kind: 'Secret', metadata, type: SECRET_TYPE, data }, where)
  try {
    return void (await create())
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
  }
  const existing = await host.get(resources.secrets, name, where)
  if (existing['type'] === KUBECONFIG_SECRET_TYPE && existing.metadata.ownerReferences?.[0]?.name === cluster) {
    // The VirtualCluster was adopted. This is its old Secret; the current one has another name.
    await host.delete(resources.secrets, name, { ...where, preconditions: { uid: existing.metadata.uid! } })
    return void (await create())
  }
  const owned = existing.metadata.ownerReferences?.find(({ controller }) => controller === true)
  if (existing['type'] !== SECRET_TYPE || (owned !== undefined && owned.kind !== kind))
    throw new Error(`the Secret ${where.namespace}/${name} exists and is not this control plane's; delete or rename it`)
  if (owned?.uid === owner.uid && existing['data']?.[SECRET_KEY] === data[SECRET_KEY]) return
  const body = { metadata: { uid: existing.metadata.uid, ...metadata }, data }
  await host.patch(resources.secrets, name, { type: 'merge', body }, where)
}
