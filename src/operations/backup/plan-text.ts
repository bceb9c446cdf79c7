/** Describes the plan and the result of a restore. The lines contain tenant text, which the printer escapes. Pure. */
import { formatDocsLink } from '../../build/links.ts'
import { formatBindingAdvice, type NewerVolume } from '../../cluster/backup/newer-volumes.ts'
import { formatCount } from '../plural.ts'
import type { Changes } from './contents.ts'
import type { RestorePlan } from './plan.ts'
import type { RestoreSettings } from './restore.ts'

const MAX_LISTED_OBJECTS = 10

/** Returns the details below the name of a cluster in a dry run, and before the question. */
export function describePlan(plan: RestorePlan, settings: RestoreSettings): string[] {
  const { action, changes, backup, newerVolumes } = plan
  const objects = formatCount(backup.objects, 'object')
  const lines: string[] = []
  if (action === 'copy') lines.push(`creates a copy with ${objects}, new keys and empty volumes`)
  if (action === 'create')
    lines.push(
      `creates the virtual cluster with ${objects}`,
      'warning: the saved keys, and so the kubeconfigs from the time of the backup, become valid again',
    )
  if (typeof changes === 'string')
    lines.push(`replaces all objects with the ${objects} of the backup`, describeUnknownVolumes(changes, settings))
  if (typeof changes === 'object') {
    lines.push(...describeChanges(changes))
    if (newerVolumes.length === 0) lines.push('no volume or snapshot is newer than the backup')
  }
  lines.push(...newerVolumes.map((one) => `${VERBS[one.outcome]} ${formatVolume(one)}`))
  const warnings = [describeLostClaims(plan, settings), describeKeys(plan)].filter((line) => line !== undefined)
  return [...lines, ...formatBindingAdvice(newerVolumes), ...warnings, ...plan.notes]
}

/** Returns the messages about volumes after a restore. */
export function describeResult(plan: RestorePlan, settings: RestoreSettings): string[] {
  const { changes, newerVolumes, name } = plan
  const list = (outcome: NewerVolume['outcome'], more: readonly string[] = []): string | undefined => {
    const lines = newerVolumes.filter((one) => one.outcome === outcome).map(formatVolume)
    const title = `note: the restore of "${name}" has ${outcome} the data that is newer than the backup:`
    return lines.length === 0 ? undefined : [title, ...lines, ...more].join('\n')
  }
  return [
    list('deleted'),
    list('retained', formatBindingAdvice(newerVolumes)),
    typeof changes === 'string' ? `note: the restore ${describeUnknownVolumes(changes, settings)}` : undefined,
    describeLostClaims(plan, settings),
  ].filter((line) => line !== undefined)
}

export function describeKeys({ revivedKeys, name }: RestorePlan): string | undefined {
  const subject = `virtual cluster "${name}"`
  switch (revivedKeys) {
    case 'all':
      return `warning: the backup has earlier keys than ${subject}. The kubeconfigs and tokens from the time of the backup become valid again, and the current ones stop working. If those keys have leaked, restore a copy with --as, which has new keys`
    case 'admin':
      return `warning: the revoked admin kubeconfig of ${subject} from the time of the backup becomes valid again; revoke it with "tenantry rotate-credentials"`
    case 'unknown':
      return `warning: ${subject} gets the saved keys, so the kubeconfigs from the time of the backup become valid again`
    case undefined:
      return undefined
  }
}

const VERBS = { retained: 'retains', deleted: 'deletes the data of' } as const

function formatVolume({ kind, name, owner, isReplaced, isPending, isLost }: NewerVolume): string {
  const noun = kind === 'PersistentVolume' ? 'claim' : 'snapshot'
  const remarks = [
    isReplaced && `the backup has another ${noun} of that name`,
    isPending && 'not bound yet',
    isLost && 'Lost: the host lacks its data',
  ]
  const remark = remarks.filter(Boolean).join('; ')
  return `${kind} ${name} of the ${noun} ${owner.namespace}/${owner.name}${remark && ` (${remark})`}`
}

function describeChanges({ deleted, reverted, recreated }: Changes): string[] {
  const describe = (verb: string, noun: string, keys: readonly string[]): string[] => {
    const names = keys.slice(0, MAX_LISTED_OBJECTS).map((key) => key.split('/').slice(1).filter(Boolean).join('/'))
    const more = keys.length > names.length ? ` and ${keys.length - names.length} more` : ''
    return keys.length === 0 ? [] : [`${verb} ${formatCount(keys.length, noun)}: ${names.join(', ')}${more}`]
  }
  const lines = [
    ...describe('deletes', 'newer object', deleted),
    ...describe('reverts', 'changed object', reverted),
    ...describe('recreates', 'deleted object', recreated),
  ]
  return lines.length === 0 ? ['no object has changed since the backup'] : lines
}

function describeUnknownVolumes(reason: string, { deleteNewerVolumes }: RestoreSettings): string {
  return deleteNewerVolumes === true
    ? `deletes the volumes and snapshots that are newer than the backup, which cannot be listed: ${reason}`
    : `retains the volumes and snapshots that are newer than the backup, which "kubectl get pv,volumesnapshotcontents" shows afterwards; they cannot be listed in advance: ${reason}`
}

function describeLostClaims(
  { lostClaims, name }: RestorePlan,
  { newVolumesOption = '--new-volumes' }: RestoreSettings,
): string | undefined {
  if (lostClaims === 0) return undefined
  const subject =
    lostClaims === undefined
      ? `note: the claims of "${name}" whose volumes are missing on this host are Lost`
      : `warning: "${name}" has ${formatCount(lostClaims, 'Lost claim')} after the restore, whose volumes are missing on this host`
  return `${subject}. A claim is bound again once the host's backup tool restores its host claim; see ${formatDocsLink('operations/backup-and-restore.md#recover-from-the-loss-of-the-host')}. If the data is gone, restore with ${newVolumesOption} to provision empty volumes`
}
