/** Finds out what a restore would do to one virtual cluster. Nothing here changes data or wakes a cluster. */
import { listNewerVolumes, type NewerVolume } from '../../cluster/backup/newer-volumes.ts'
import { getEffectiveSpec } from '../../manager/api/effective-spec.ts'
import { STATE_ANNOTATION, type VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import type { Host } from '../virtual-clusters.ts'
import { createTicket, scopeHints } from './client.ts'
import { compareContents, type Changes, type Contents } from './contents.ts'
import {
  countLostClaims,
  listNewerOnHost,
  readCurrentData,
  readPublishedKeys,
  type CurrentData,
} from './current-data.ts'
import { findRevivedKeys } from './keys.ts'
import { createEarlierManagerError, resolveTarget, type RestoreSettings, type SelectedBackup } from './restore.ts'
import { checkTarget } from './target.ts'

/** What the checks of a restore have found, without the current data. */
export interface CheckedRestore {
  readonly backup: SelectedBackup
  readonly namespace: string
  readonly name: string
  readonly action: 'create' | 'copy' | 'replace'
  /** The VirtualCluster whose data the restore replaces. */
  readonly replaced: VirtualCluster | undefined
  /** Lines for the user, which the restore itself prints too. */
  readonly notes: readonly string[]
}

export interface RestorePlan extends CheckedRestore {
  /** For the action `replace`: the changes of objects, or the reason why they are unknown. */
  readonly changes: Changes | string | undefined
  readonly newerVolumes: readonly NewerVolume[]
  /** Undefined if the user may not list the host's claims. */
  readonly lostClaims: number | undefined
  /** `unknown` if the current keys cannot be read. */
  readonly revivedKeys: 'all' | 'admin' | 'unknown' | undefined
}

/** @throws CliError, StatusError if the restore would fail */
export async function checkRestore(
  unscoped: Host,
  backup: SelectedBackup,
  settings: RestoreSettings,
): Promise<CheckedRestore> {
  const { head } = backup
  const { namespace, name, copy } = resolveTarget(head.virtualCluster, settings)
  const notes: string[] = []
  const host = { ...scopeHints(unscoped, namespace), notify: (line: string) => void notes.push(line) }
  const request = {
    ...settings,
    namespace,
    name,
    copy,
    head,
    own: createTicket('restore'),
    changeSpec: settings.changeSpec,
  }
  const replaced = await checkTarget(host, request)
  return { backup, namespace, name, action: copy ? 'copy' : replaced ? 'replace' : 'create', replaced, notes }
}

/** Compares the backup with the current data. @throws CliError, StatusError if the restore would fail */
export async function planRestore(
  host: Host,
  checked: CheckedRestore,
  settings: RestoreSettings,
): Promise<RestorePlan> {
  const { backup, replaced, action, namespace } = checked
  const found = replaced && (await readCurrentData(scopeHints(host, namespace), replaced, settings.timeoutSeconds))
  const current = typeof found === 'object' ? found : undefined
  if (current?.retainsVolumes === false && settings.deleteNewerVolumes !== true) throw createEarlierManagerError()
  const saved: Contents = backup.contents
  const { annotations, uid } = replaced?.metadata ?? {}
  const stateId = annotations?.[STATE_ANNOTATION] ?? uid ?? backup.head.state.id
  const hasNewVolumes = action === 'copy' || settings.newVolumes === true
  // With the flag, the outcome depends on whether the manager has kept data of the state, which only the restore finds out.
  const onHost =
    action === 'create' && settings.deleteNewerVolumes !== true ? await listNewerOnHost(host, stateId, saved) : []
  return {
    ...checked,
    changes: typeof found === 'object' ? compareContents(found.contents, saved) : found,
    newerVolumes: current === undefined ? onHost : listNewerVolumes(current.contents.storage, saved.storage, settings),
    lostClaims: hasNewVolumes ? 0 : await countLostClaims(host, stateId, saved, current?.contents),
    revivedKeys: replaced && (await compareKeys(host, replaced, current, backup)),
  }
}

async function compareKeys(
  host: Host,
  object: VirtualCluster,
  current: CurrentData | undefined,
  { head, contents: { keys: saved } }: SelectedBackup,
): Promise<RestorePlan['revivedKeys']> {
  if (saved === undefined || current?.seed === head.state.seed) return undefined
  const keys = current?.contents.keys ?? (await readPublishedKeys(host, object))
  return keys === undefined ? 'unknown' : findRevivedKeys(keys, saved, getEffectiveSpec(object).credentialsVersion)
}
