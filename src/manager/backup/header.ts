/** Builds the header of a backup from a VirtualCluster, and reads the header of an uploaded file. */
import { createReadStream } from 'node:fs'
import type { BackupMetadata } from '../../cluster/backup/create.ts'
import { readBackup } from '../../cluster/backup/file.ts'
import { corruptBackupError, type BackupHeader } from '../../cluster/backup/format.ts'
import { recordOwnFields } from '../api/effective-spec.ts'
import type { StateId } from '../api/ids.ts'
import { getDataVersion } from '../api/kubernetes.ts'
import { revertUnappliedEdits } from '../api/spec-in-force.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { Surroundings } from './surroundings.ts'

interface HeaderFacts {
  readonly id: StateId
  /** See state/data-ids.ts. */
  readonly dataId: string
  readonly now: number
  readonly surroundings: Surroundings
}

export function buildHeader(object: VirtualCluster, { id, dataId, now, surroundings }: HeaderFacts): BackupMetadata {
  const { namespace = '', name = '', labels, annotations = {} } = object.metadata
  const inForce = revertUnappliedEdits(object)
  const own = [
    ...Object.entries(annotations).filter(([key]) => !key.startsWith('tenantry.dev/')),
    ...Object.entries(recordOwnFields(inForce) ?? {}),
  ]
  const virtualCluster = {
    namespace,
    name,
    ...(labels && { labels }),
    ...(own.length > 0 && { annotations: Object.fromEntries(own) }),
    spec: inForce.spec,
  }
  const kubernetesVersion = getDataVersion(object)
  return {
    id,
    ...(dataId !== id && { dataId }),
    taken: new Date(now).toISOString(),
    ...(kubernetesVersion !== undefined && { kubernetesVersion }),
    virtualCluster,
    ...surroundings,
  }
}

export async function readHeader(file: string): Promise<BackupHeader> {
  for await (const first of readBackup(createReadStream(file))) if ('head' in first) return first.head
  throw corruptBackupError('it has no header')
}
