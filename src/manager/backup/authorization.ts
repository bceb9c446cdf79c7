/** A backup has the cluster's keys, so the client of a transfer must prove that it may read the kubeconfig Secret. */
import { randomUUID, timingSafeEqual } from 'node:crypto'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import {
  getTransferSecretName,
  KUBECONFIG_KEY,
  kubeconfigSecretName,
  type VirtualCluster,
} from '../api/virtual-cluster.ts'
import type { IdentifiedState } from '../state/identify.ts'
import { sha256Hex, TransferError, type ExpectedTransfer } from './server.ts'

/** @param hash what the client has sent @throws TransferError */
export async function authorizeTransfer(
  host: Client,
  object: VirtualCluster,
  { state }: IdentifiedState,
  verb: ExpectedTransfer['verb'],
  hash = '',
): Promise<void> {
  const known = await readKubeconfigHash(host, object)
  // A cluster that has never run has no keys to protect, but a copy has the data of its source.
  if (known === undefined && (state !== 'kept' || (verb === 'restore' && object.status?.endpoint === undefined))) return
  const given = Buffer.from(hash)
  if (known !== undefined && known.length === given.length && timingSafeEqual(Buffer.from(known), given)) return
  const secret = `${object.metadata.namespace!}/${kubeconfigSecretName(object.metadata)}`
  const absence = known === undefined ? ', which does not exist; see the condition Ready' : ''
  throw new TransferError(403, `a backup or restore requires permission to read the Secret ${secret}${absence}`)
}

/** A copy that has never started has no kubeconfig Secret, so it gets a substitute. */
export async function ensureTransferSecret(host: Client, object: VirtualCluster): Promise<void> {
  if (object.status?.endpoint !== undefined || (await readKubeconfigHash(host, object)) !== undefined) return
  const { name = '', namespace = '', uid = '' } = object.metadata
  const ownerReferences = [{ apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', name, uid }]
  const metadata = { name: getTransferSecretName(object.metadata), ownerReferences }
  const data = { [KUBECONFIG_KEY]: btoa(randomUUID()) }
  await host.create(resources.secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data }, { namespace })
}

/** Returns the hash of the kubeconfig Secret or of its substitute, or undefined if neither exists. */
export async function readKubeconfigHash(host: Client, { metadata }: VirtualCluster): Promise<string | undefined> {
  const read = (name: string) => ignoreNotFound(host.get(resources.secrets, name, { namespace: metadata.namespace! }))
  const secret = (await read(kubeconfigSecretName(metadata))) ?? (await read(getTransferSecretName(metadata)))
  return secret && sha256Hex((secret['data']?.[KUBECONFIG_KEY] as string | undefined) ?? '')
}
