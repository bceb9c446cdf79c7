/** Reads what a virtual cluster has now, for the plan of a restore. Nothing here changes its data or wakes it. */
import { ignoreReasons } from '../../client/errors.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import { readBackup } from '../../cluster/backup/file.ts'
import type { NewerVolume } from '../../cluster/backup/newer-volumes.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { readKubeconfigSecret } from '../../manager/api/admin-kubeconfigs.ts'
import { readIncident } from '../../manager/api/lifecycle.ts'
import { isQuarantined } from '../../manager/api/quarantine.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { identityOf, labels } from '../../syncer/identity.ts'
import { isBound } from '../../syncer/resources/storage/claim.ts'
import { getVolumeName, isRetained, STORAGE_KINDS } from '../../syncer/resources/storage/host-storage.ts'
import { volumeSnapshots } from '../../syncer/resources/storage/snapshot-api.ts'
import { toCliError } from '../errors.ts'
import { checkManagerLease, findLeaseExpiry } from '../manager-liveness.ts'
import type { Host } from '../virtual-clusters.ts'
import { cancelTransfer, connectToBackupServer, createTicket, hasData } from './client.ts'
import { Contents } from './contents.ts'
import { describeKeys, type Keys } from './keys.ts'

/** The data may be the reason for the restore, so the wait for it is short. */
const MAX_WAIT_SECONDS = 30

export interface CurrentData {
  readonly contents: Contents
  /** A restore keeps the cluster's keys if the backup has the same seed. */
  readonly seed: string
  readonly retainsVolumes: boolean
}

/** Downloads a backup without storing it. Returns the reason if that is impossible. */
export async function readCurrentData(
  host: Host,
  object: VirtualCluster,
  timeoutSeconds: number,
): Promise<CurrentData | string> {
  const incident = readIncident(object.status)
  if (incident !== undefined) return `the virtual cluster reports ${incident}`
  if (!hasData(object)) return 'the virtual cluster has not started yet'
  // A failure during the download would earn another strike.
  if (isQuarantined(object)) return 'the virtual cluster is quarantined'
  if ((await checkManagerLease(host.client)) !== undefined) return 'no manager is running'
  const own = createTicket('backup')
  try {
    await using server = await connectToBackupServer(host, object, own, Math.min(timeoutSeconds, MAX_WAIT_SECONDS))
    const contents = new Contents()
    let seed = ''
    for await (const part of readBackup(await server.get())) {
      if ('head' in part) seed = part.head.state.seed
      if ('item' in part) contents.add(part.item)
    }
    return { contents, seed, retainsVolumes: server.retainsVolumes }
  } catch (error) {
    return (await findLeaseExpiry(host.client)) ?? toCliError(error).message
  } finally {
    await cancelTransfer(host, object, own).catch(() => undefined)
  }
}

/** The kubeconfig Secret outlives the loss of the data. Returns undefined if the Secret is missing or unreadable. */
export async function readPublishedKeys({ client }: Host, object: VirtualCluster): Promise<Keys | undefined> {
  try {
    const { text, direct = text } = await readKubeconfigSecret(client, object)
    const { ca, clientCertificate } = parseKubeconfig(direct)
    return describeKeys(ca!, clientCertificate!)
  } catch {
    return undefined
  }
}

/**
 * Counts the claims of a backup whose volumes the host does not have.
 * @param current stands in for the host's claims if the user may not list them
 * @returns undefined if neither can be read
 */
export async function countLostClaims(
  { client }: Host,
  stateId: string,
  saved: Contents,
  current?: Contents,
): Promise<number | undefined> {
  const select = (from: Contents, kind: string): KubeObject[] =>
    [...from.storage.values()].filter((one) => one.kind === kind)
  const tenantVolumes = select(saved, 'PersistentVolume').filter((one) => !isMirroredFromHost(one))
  const tenantNames = new Set(tenantVolumes.map(({ metadata }) => metadata.name))
  const needed = select(saved, 'PersistentVolumeClaim')
    .filter(isBound)
    .map(({ spec, metadata }): string => spec?.volumeName ?? `pvc-${metadata.uid}`)
    .filter((name) => !tenantNames.has(name))
  if (needed.length === 0) return 0
  const onHost = await client
    .list(resources.persistentvolumeclaims, { labelSelector: `${labels.cluster}=${stateId}` })
    .catch(ignoreReasons('Forbidden', 'BadRequest'))
  const names =
    onHost?.items.map((claim) => getVolumeName('PersistentVolumeClaim', claim)) ??
    (current &&
      select(current, 'PersistentVolumeClaim')
        .filter(({ status }) => status?.phase === 'Bound')
        .map(({ spec }): string => spec.volumeName))
  if (names === undefined) return undefined
  const present = new Set(names)
  return needed.filter((name) => !present.has(name)).length
}

/** Lists the host claims and host snapshots of a state that its backup lacks, as far as the user may list them. */
export async function listNewerOnHost({ client }: Host, stateId: string, saved: Contents): Promise<NewerVolume[]> {
  const objects = [...saved.storage.values()]
  const uids = new Set(objects.map(({ metadata }) => metadata.uid))
  const paths = new Set(objects.map(({ kind, metadata }) => `${kind}/${metadata.namespace ?? ''}/${metadata.name}`))
  const found = new Map<string, NewerVolume>()
  for (const ownerKind of STORAGE_KINDS) {
    const [resource, kind] =
      ownerKind === 'VolumeSnapshot'
        ? ([volumeSnapshots, 'VolumeSnapshotContent'] as const)
        : ([resources.persistentvolumeclaims, 'PersistentVolume'] as const)
    const onHost = await client
      .list(resource, { labelSelector: `${labels.cluster}=${stateId}` })
      .catch(ignoreReasons('Forbidden', 'BadRequest', 'NotFound'))
    for (const object of onHost?.items ?? []) {
      const identity = identityOf(object)
      const name = getVolumeName(ownerKind, object)
      if (identity === undefined || object.metadata.deletionTimestamp !== undefined) continue
      if (uids.has(identity.uid) || paths.has(`${kind}//${name}`)) continue
      const owner = { namespace: identity.namespace, name: isRetained(object) ? name : identity.name }
      const isReplaced = paths.has(`${ownerKind}/${owner.namespace}/${owner.name}`)
      found.set(name, { kind, name, owner, isReplaced, isPending: false, outcome: 'retained' })
    }
  }
  return [...found.values()]
}
