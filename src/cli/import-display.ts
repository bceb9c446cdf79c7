/** The progress display and the report of an import, as text. */
import { formatTable } from './output.ts'
import type { Finding, OnProgress, Report } from '../operations/import/contract.ts'

const BAR_WIDTH = 20
/** The number of names in a row of the report. JSON and YAML have all of them. */
const MAX_NAMES = 3
/** A log gets a line after this many objects. */
const LOG_INTERVAL_OBJECTS = 1000

/** A terminal shows one bar for each step, redrawn in place. A log gets whole lines. */
export function createProgressDisplay(stream: Pick<NodeJS.WriteStream, 'write' | 'isTTY'>): OnProgress {
  return (step, done, total) => {
    const line = `${step}: ${done}/${total}`
    if (stream.isTTY) {
      const bar = '#'.repeat(Math.floor((BAR_WIDTH * done) / Math.max(total, 1))).padEnd(BAR_WIDTH, '.')
      stream.write(`\r[${bar}] ${line}${done === total ? '\n' : ''}`)
    } else if (done === total || (done > 0 && done % LOG_INTERVAL_OBJECTS === 0)) stream.write(`${line}\n`)
  }
}

function formatFindings(title: string, findings: readonly Finding[], maxNames: number): string[] {
  if (findings.length === 0) return []
  const rows = findings
    .toSorted((a, b) => a.resource.localeCompare(b.resource))
    .map(({ resource, count, reason, objects }) => {
      const names = [...objects.slice(0, maxNames), ...(objects.length > maxNames ? ['…'] : [])].join(', ')
      return [resource, String(count ?? '-'), names === '' ? reason : `${reason} (${names})`]
    })
  return [formatTable([title, 'COUNT', 'REASON'], rows)]
}

export function formatReport({ copied, skipped, warnings, failed }: Report, dryRun: boolean): string {
  const counts = Object.entries(copied).map(([resource, count]) => [resource, String(count)])
  return [
    formatTable([dryRun ? 'TO COPY' : 'COPIED', 'COUNT'], counts),
    ...formatFindings('SKIPPED', skipped, MAX_NAMES),
    ...formatFindings('WARNINGS', warnings, MAX_NAMES),
    ...formatFindings('FAILED', failed, Infinity),
  ].join('\n')
}
