/** Apply conflicts: fields that an applier would change and that another manager owns. */
import { errors } from '../status.ts'
import type { StatusCause, StatusError } from '../status.ts'
import { pathText } from './element.ts'
import type { FieldSet } from './fieldset/fieldset.ts'
import { goQuote } from '../quote.ts'
import { compareText } from './go-format.ts'
import type { Manager } from './managed.ts'

/** The fields of one manager that an apply would change. */
export interface Conflict {
  /** The manager's ID. */
  readonly id: string
  readonly manager: Manager
  readonly fields: FieldSet
}

/** Thrown within an apply. Callers receive {@link conflictStatus}. */
export class ApplyConflictError extends Error {
  readonly conflicts: readonly Conflict[]

  constructor(conflicts: readonly Conflict[]) {
    super('conflicts')
    this.name = 'ApplyConflict'
    this.conflicts = [...conflicts].sort((a, b) => compareText(a.id, b.id))
  }
}

/** More fields than this are counted but not listed. */
const MAX_LISTED = 1000

/** Builds the 409 error with a cause for each field, with the messages that kubectl shows. */
export function conflictStatus(conflicts: readonly Conflict[]): StatusError {
  let count = 0
  const causes: StatusCause[] = []
  const lines: string[] = []
  let single = ''
  for (const { manager, fields } of conflicts) {
    const managerName = managerText(manager)
    lines.push(`conflicts with ${managerName}:`)
    for (const path of fields.paths()) {
      if (++count > MAX_LISTED) continue
      const field = pathText(path)
      causes.push({ reason: 'FieldManagerConflict', message: `conflict with ${managerName}`, field })
      lines.push(`- ${field}`)
      single = `conflict with ${managerName}: ${field}`
    }
  }
  const message = count === 1 ? `1 conflict: ${single}` : `${count} conflicts: ${lines.join('\n')}`
  return errors.applyConflict(`Apply failed with ${message}`, causes)
}

/** Upstream never prints a time here, because manager IDs have none. */
function managerText({ manager, operation, apiVersion, subresource }: Manager): string {
  const name = goQuote(manager) + (subresource === '' ? '' : ` with subresource ${goQuote(subresource)}`)
  return operation === 'Update' ? `${name} using ${apiVersion}` : name
}

/** The conflicts without some fields. */
export function conflictsWithout(conflicts: readonly Conflict[], allowed: FieldSet): readonly Conflict[] {
  return conflicts.flatMap((conflict) => {
    const fields = conflict.fields.difference(allowed)
    return fields.isEmpty ? [] : [{ ...conflict, fields }]
  })
}
