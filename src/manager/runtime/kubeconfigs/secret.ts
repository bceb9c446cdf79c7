/** The Secret that holds a virtual cluster's kubeconfig, in the namespace of the VirtualCluster. */
import { X509Certificate } from 'node:crypto'
import type { Client } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { follow } from '../../../client/follow.ts'
import { parseKubeconfig } from '../../../client/kubeconfig.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { AdminKubeconfigs } from '../../api/admin-kubeconfigs.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import {
  DIRECT_KUBECONFIG_KEY,
  KUBECONFIG_KEY,
  kubeconfigSecretName,
  type VirtualCluster,
} from '../../api/virtual-cluster.ts'
import { timestamp } from '../../../machinery/codec/times.ts'

export const KUBECONFIG_SECRET_TYPE = 'tenantry.dev/kubeconfig'
/** Records when kubeconfigs issued before the last certificate renewal expire. */
const COPIES_END_ANNOTATION = 'tenantry.dev/copies-end'

export interface KubeconfigSecret {
  readonly name: string
  /** When kubeconfigs issued before the last renewal expire. Absent if there was no renewal or they have expired. */
  readonly copiesEnd?: string
}

/** Lets a proxy verify the API server. Ingress controllers expect this key. */
const CA_KEY = 'ca.crt'

const encode = (text: string): string => Buffer.from(text).toString('base64')

/** The Secret of an earlier VirtualCluster with the same name is adopted. @throws InvalidSpecError for any other Secret */
export function checkSecretOwner(secret: KubeObject, object: VirtualCluster): void {
  const { namespace, name, ownerReferences } = secret.metadata
  const isEarlier = secret['type'] === KUBECONFIG_SECRET_TYPE && ownerReferences?.[0]?.name === object.metadata.name
  if (!isOwnedBy(secret, object) && !isEarlier)
    throw new InvalidSpecError(
      `the Secret ${namespace!}/${name!} exists and is not this virtual cluster's; delete or rename it`,
    )
}

/** Creates or repairs the Secret, which the VirtualCluster owns. @throws InvalidSpecError if another Secret has the name */
export async function writeKubeconfig(
  host: Client,
  object: VirtualCluster,
  { text, direct }: AdminKubeconfigs,
  now: number,
): Promise<KubeconfigSecret> {
  const name = kubeconfigSecretName(object.metadata)
  const where = { namespace: object.metadata.namespace! }
  const data = {
    [KUBECONFIG_KEY]: encode(text),
    ...(direct !== undefined && {
      [DIRECT_KUBECONFIG_KEY]: encode(direct),
      [CA_KEY]: encode(parseKubeconfig(direct).ca!),
    }),
  }
  const owner = {
    apiVersion: 'tenantry.dev/v1alpha1',
    kind: 'VirtualCluster',
    name: object.metadata.name!,
    uid: object.metadata.uid!,
    controller: true,
    blockOwnerDeletion: true,
  }
  const metadata = { name, namespace: where.namespace, ownerReferences: [owner] }
  // A cluster that has run before has its Secret, and a get costs the host less than a rejected create.
  let existing =
    object.status?.kubeconfigSecret === undefined
      ? undefined
      : await ignoreNotFound(host.get(resources.secrets, name, where))
  if (existing === undefined) {
    try {
      await host.create(
        resources.secrets,
        { apiVersion: 'v1', kind: 'Secret', metadata, type: KUBECONFIG_SECRET_TYPE, data },
        where,
      )
      return { name }
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
    }
    existing = await host.get(resources.secrets, name, where)
  }
  checkSecretOwner(existing, object)
  const stored = (existing['data'] ?? {}) as StringMap
  const old = stored[DIRECT_KUBECONFIG_KEY] ?? stored[KUBECONFIG_KEY]
  // Another client may have added a CA to the Secret of a cluster without a proxy.
  const wanted = DIRECT_KUBECONFIG_KEY in stored ? { [DIRECT_KUBECONFIG_KEY]: null, [CA_KEY]: null, ...data } : data
  let copiesEnd = existing.metadata.annotations?.[COPIES_END_ANNOTATION]
  if (Object.entries(wanted).some(([key, value]) => (stored[key] ?? null) !== value) || !isOwnedBy(existing, object)) {
    const { credentialsVersion } = object.spec
    // After a rotation, no earlier copy is valid.
    const isRotated = credentialsVersion !== undefined && credentialsVersion !== object.status?.credentialsVersion
    const previous =
      old === undefined ? undefined : getPreviousExpiry(Buffer.from(old, 'base64').toString(), direct ?? text, now)
    const expiry = isRotated ? null : previous
    if (expiry !== undefined) copiesEnd = expiry ?? undefined
    const annotations = expiry !== undefined && { annotations: { [COPIES_END_ANNOTATION]: expiry } }
    const body = { metadata: { uid: existing.metadata.uid, ownerReferences: [owner], ...annotations }, data: wanted }
    await host.patch(resources.secrets, name, { type: 'merge', body }, where)
  }
  return copiesEnd !== undefined && Date.parse(copiesEnd) > now ? { name, copiesEnd } : { name }
}

/** Returns when the old kubeconfig expires: undefined if its certificate is unchanged or has never been valid, null if it is for another cluster. */
function getPreviousExpiry(old: string, text: string, now: number): string | null | undefined {
  try {
    const [before, after] = [parseKubeconfig(old), parseKubeconfig(text)]
    if (before.clientCertificate === after.clientCertificate) return undefined
    const [certificate, ca] = [before.clientCertificate!, before.ca!].map((pem) => new X509Certificate(pem))
    const renewed = new X509Certificate(after.ca!).publicKey
    if (!ca!.publicKey.equals(renewed)) return null
    if (now < certificate!.validFromDate.getTime()) return undefined
    const end = Math.min(certificate!.validToDate.getTime(), ca!.validToDate.getTime())
    return timestamp(end)
  } catch {
    // The Secret was overwritten with something other than a kubeconfig.
    return null
  }
}

/**
 * Calls `onChange` with the owner and the current content whenever a kubeconfig Secret is written or deleted. Returns a
 * function that stops the watch.
 */
export function watchKubeconfigs(
  host: Client,
  onChange: (owner: { readonly namespace: string; readonly name: string }, text: string | undefined) => void,
): () => void {
  const notify = ({ metadata }: KubeObject, data?: string): void => {
    const name = metadata.ownerReferences?.find(({ kind }) => kind === 'VirtualCluster')?.name
    if (name === undefined) return
    onChange(
      { namespace: metadata.namespace!, name },
      data === undefined ? undefined : Buffer.from(data, 'base64').toString(),
    )
  }
  const put = (secret: KubeObject): void =>
    notify(secret, (secret['data']?.[KUBECONFIG_KEY] as string | undefined) ?? '')
  return follow(host, resources.secrets, { fieldSelector: `type=${KUBECONFIG_SECRET_TYPE}` }, put, {
    onDelete: (secret) => notify(secret),
  })
}

/** Deletes the Secret only if the VirtualCluster owns it. */
export async function deleteKubeconfig(host: Client, object: VirtualCluster): Promise<void> {
  const name = kubeconfigSecretName(object.metadata)
  const where = { namespace: object.metadata.namespace! }
  try {
    const existing = await host.get(resources.secrets, name, where)
    if (!isOwnedBy(existing, object)) return
    await host.delete(resources.secrets, name, { ...where, preconditions: { uid: existing.metadata.uid! } })
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error
  }
}

function isOwnedBy(secret: KubeObject, by: VirtualCluster): boolean {
  return secret.metadata.ownerReferences?.some((o) => o.uid === by.metadata.uid) === true
}
