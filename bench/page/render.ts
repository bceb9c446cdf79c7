/** Renders docs/reference/benchmarks.md from the figures of one run. */
import { format, type Figure } from '../report.ts'
import { formatCommand, SECTIONS, type Section } from './sections.ts'
import { renderSizing } from './sizing.ts'

export interface Run {
  readonly commit: string
  readonly machine: string
  /** By the title of their section. */
  readonly figures: Readonly<Record<string, readonly Figure[]>>
}

/** Returns Tenantry's cost as a multiple of the reference's. The cost of a rate is its time per operation. */
export function getCostRatio({ value, unit, reference }: Figure): number | undefined {
  if (reference === undefined) return undefined
  return unit === '/s' ? reference / value : value / reference
}

export function renderPage({ commit, machine, figures }: Run): string {
  const head = `# Benchmarks

\`node bench/all.ts\` wrote this page from one run of commit ${commit} on ${machine}. The servers and the load share those cores.
The store is SQLite with synced commits, unless a section names another.

**Every ratio is Tenantry's cost divided by the reference's, so lower is better.** For a rate, the cost is the time per operation: 0.25 means four times the rate.
Rely on the ratios. Absolute times can differ by a factor of two between machines, and by a quarter between runs.
`
  const measured = SECTIONS.filter(({ title }) => title in figures)
  const sections = measured.map((section) => renderSection(section, figures[section.title]!))
  return [head, ...sections, renderSizing(Object.values(figures).flat())].join('\n')
}

function renderSection(section: Section, figures: readonly Figure[]): string {
  const { title, method, reference, hasPlot } = section
  const titles = reference === undefined ? ['Result'] : ['Tenantry', reference, 'Ratio']
  const rows = figures.map((figure) => {
    const amounts = [figure.value, figure.reference].map((one) =>
      one === undefined ? '' : `${format(one)} ${figure.unit}`.trim(),
    )
    return [figure.name, ...[...amounts, getCostRatio(figure)?.toFixed(2) ?? ''].slice(0, titles.length)]
  })
  const [header, ...body] = [['Measure', ...titles], ...rows].map((cells) => `| ${cells.join(' | ')} |\n`)
  const commands = section.commands.map((command) => `\`${formatCommand(command)}\``).join(' and ')
  const table = `${header!}|---|${'---:|'.repeat(titles.length)}\n${body.join('')}`
  return `## ${title}\n\n${commands}. ${method}\n\n${table}${hasPlot ? `\n${renderPlot(figures)}` : ''}`
}

/** Plots the ratios as bars, with a line at 1. */
function renderPlot(all: readonly Figure[]): string {
  const figures = all.filter(({ reference }) => reference !== undefined)
  const ratios = figures.map((figure) => getCostRatio(figure)!)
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
