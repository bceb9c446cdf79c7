/** Renders docs/reference/benchmarks.md from the recorded figures. */
import { getCostRatio, getCostRatios, getMedian, isComparison, type Comparison, type Figure } from '../figure.ts'
import { format } from '../report.ts'
import { countMisses, isComplete, joinRuns, TOLERANCE, type Records, type SectionRecord } from './record.ts'
import { formatCommand, SECTIONS, type Section } from './sections.ts'
import { renderSizing } from './sizing.ts'

const TOLERANCE_TEXT = `${TOLERANCE * 100} %`
/** By the number of the two runs that have missed the goal. */
const WITHHELD_VERDICTS = ['', ' (goal missed in one)', ' (**goal missed** in both)']

export function renderPage(records: Records): string {
  const complete = Object.values(records).filter(isComplete)
  const machines = [...new Set(complete.map(({ machine }) => machine))]
  const head = `# Benchmarks

\`node bench/all.ts\` wrote this page on ${machines.join(' or on ')}. The servers and the load share those cores.
The store is SQLite with synced commits, unless a section names another. Absolute times can differ by a factor of two between machines.

**Every ratio is Tenantry's cost divided by the reference's, so lower is better.** For a rate, the cost is the time per operation: 0.25 means four times the rate.
Both sides take turns for at least three rounds, in each of two runs. A table gives the median and the range of the rounds' ratios, and only if the medians of the two runs agree within ${TOLERANCE_TEXT}.
A run is discarded if a control fails, which is a ratio whose bounds are known in advance.
`
  const sections = SECTIONS.map((section) => renderSection(section, records[section.title], machines.length > 1))
  return [head, ...sections, renderSizing(complete.flatMap((one) => joinRuns(one).published))].join('\n')
}

function renderSection(section: Section, record: SectionRecord | undefined, namesMachine: boolean): string {
  const { title, method, hasPlot } = section
  const commands = section.commands.map((command) => `\`${formatCommand(command)}\``).join(' and ')
  if (record === undefined || !isComplete(record))
    return `## ${title}\n\n${commands}. ${method}\n\nThis section has no confirmed figures.\n`
  const { published, withheld } = joinRuns(record)
  const names = withheld.map((name) => `"${name}"${WITHHELD_VERDICTS[countMisses(record, name)]!}`)
  const comparisons = published.filter(isComparison)
  return [
    `## ${title}\n\n${commands} on commit ${record.commit}${namesMachine ? `, on ${record.machine}` : ''}. ${method}\n`,
    ...(published.length > 0 ? [renderTable(section, record, published)] : []),
    ...(withheld.length > 0
      ? [`Not published, because the runs differ by more than ${TOLERANCE_TEXT}: ${names.join(', ')}.\n`]
      : []),
    ...(hasPlot && comparisons.length > 0 ? [renderPlot(comparisons)] : []),
  ].join('\n')
}

function renderTable({ reference = 'Reference' }: Section, record: SectionRecord, figures: readonly Figure[]): string {
  const hasGoals = figures.some(({ goal }) => goal !== undefined)
  const columns = figures.some(isComparison) ? ['Tenantry', reference, 'Ratio', 'Range'] : ['Result']
  const titles = [...columns, ...(hasGoals ? ['Goal'] : [])]
  const rows = figures.map((figure) => {
    const cells = formatCells(figure)
    return [
      figure.name,
      ...columns.map((_, column) => cells[column] ?? ''),
      ...(hasGoals ? [formatGoal(record, figure)] : []),
    ]
  })
  const [header, ...body] = [['Measure', ...titles], ...rows].map((cells) => `| ${cells.join(' | ')} |\n`)
  return `${header!}|---|${'---:|'.repeat(titles.length)}\n${body.join('')}`
}

function formatCells(figure: Figure): string[] {
  const formatAmount = (values: readonly number[]): string => `${format(getMedian(values))} ${figure.unit}`.trim()
  if (!isComparison(figure)) return [formatAmount(figure.values)]
  const [ratios, ratio] = [getCostRatios(figure), getCostRatio(figure)]
  return [
    formatAmount(figure.values),
    formatAmount(figure.references),
    ratio.toFixed(2),
    `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`,
  ]
}

function formatGoal(record: SectionRecord, figure: Figure): string {
  const { goal, unit, name } = figure
  if (goal === undefined) return ''
  const misses = countMisses(record, name)
  const verdict = misses === 0 ? 'met' : misses === record.runs.length ? 'missed' : 'missed in one run'
  return `${isComparison(figure) ? goal.toFixed(2) : `${format(goal)} ${unit}`}, ${verdict}`
}

/** Plots the ratios as bars, with a line at 1. */
function renderPlot(figures: readonly Comparison[]): string {
  const ratios = figures.map(getCostRatio)
  return `\`\`\`mermaid
---
config: { xyChart: { width: 900, height: ${80 + 30 * figures.length} }, themeVariables: { xyChart: { plotColorPalette: "#326ce5, #888888" } } }
---
xychart-beta horizontal
  x-axis [${figures.map(({ name }) => `"${name}"`).join(', ')}]
  y-axis "Cost ratio (lower is better)" 0 --> ${(Math.max(1, ...ratios) * 1.1).toFixed(1)}
  bar [${ratios.map((ratio) => ratio.toFixed(2)).join(', ')}]
  line [${ratios.map(() => 1).join(', ')}]
\`\`\`
`
}
