/** Formats the plan of a restore: a table of the clusters, and the details of each. */
import { describePlan } from '../operations/backup/plan-text.ts'
import type { Step } from '../operations/backup/restore-all.ts'
import type { RestoreSettings } from '../operations/backup/restore.ts'
import type { SavedCluster } from '../operations/backup/source.ts'
import { formatTable } from './output.ts'
import { escapeForTerminal } from './terminal-text.ts'

const formatRow = ({ namespace, name }: SavedCluster, taken: string, action: string): string[] => [
  `${namespace}/${name}`,
  taken.replace(/\.\d+Z$/, 'Z'),
  action,
]
const HEADER = ['CLUSTER', 'TAKEN', 'ACTION']

/** The table without a host. */
export const formatClusters = (clusters: readonly SavedCluster[]): string =>
  formatTable(
    HEADER,
    clusters.map((saved) => formatRow(saved, saved.taken, 'unknown')),
  )

export function formatPlan(steps: readonly Step[], settings: RestoreSettings): string {
  const parts = steps.map((step) => ({ step, ...describeStep(step, settings) }))
  const rows = parts.map(({ step, action }) => formatRow(step.saved, step.taken, action))
  const details = parts.map(({ step, lines }) =>
    [`${step.target}:`, ...lines].map((line) => escapeForTerminal(line)).join('\n  '),
  )
  return `${formatTable(HEADER, rows)}\n${details.join('\n')}\n`
}

function describeStep(step: Step, settings: RestoreSettings): { action: string; lines: readonly string[] } {
  if ('skip' in step) return { action: 'skip', lines: [`${step.skip}; to roll it back, name it in the command`] }
  if ('restore' in step) {
    const { action } = step.restore
    return {
      action: action === 'copy' ? `copy to ${step.target}` : action,
      lines: describePlan(step.restore, settings),
    }
  }
  const { message, hint } = step.error
  return { action: 'fail', lines: [...message.split('\n'), ...(hint === undefined ? [] : [hint])] }
}
