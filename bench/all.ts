/**
 * Runs the benchmarks of docs/reference/benchmarks.md, each in a process of its own, and writes that page. It needs an idle
 * machine, the prerequisites of a real node, and several hours.
 *
 * All sections run once, and then those with ratios run again. The figures are saved in figures.json after each section, and
 * an interrupted run continues, unless the sources or the machine have changed. A run whose control fails is not saved.
 * That does not stop the other sections, but the program fails at its end. The page marks a missed goal.
 *
 * Usage: node bench/all.ts [--again] [SECTION …]     --again discards the saved figures of the sections
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus, totalmem } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Figure } from './figure.ts'
import { findFaults, isComplete, type Origin, type SectionRecord } from './page/record.ts'
import { renderPage } from './page/render.ts'
import { formatCommand, SECTIONS, type Section } from './page/sections.ts'
import { runBenchmark } from './run.ts'

/** Two runs, and one more in place of a rejected one. */
const PASSES = 3

const { values: flags, positionals: titles } = parseArgs({
  allowPositionals: true,
  options: { again: { type: 'boolean', default: false } },
})
const root = join(import.meta.dirname, '..')
const figuresFile = join(import.meta.dirname, 'figures.json')
const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim()

/** Returns nothing if a command crashed or its figures cannot be trusted. */
function measure({ commands }: Section): Figure[] | undefined {
  const all: Figure[] = []
  for (const command of commands) {
    process.stdout.write(`\n${formatCommand(command)}\n`)
    const { figures, crash } = runBenchmark(root, command.split(' '))
    const faults = crash === undefined ? findFaults(figures) : [`it ended with ${crash}`]
    for (const fault of faults) process.stderr.write(`the run of ${formatCommand(command)} is rejected: ${fault}\n`)
    if (faults.length > 0) return undefined
    all.push(...figures)
  }
  return all
}

const unknown = titles.find((title) => !SECTIONS.some((section) => section.title === title))
if (unknown !== undefined) throw new Error(`no section has the title "${unknown}"; see bench/page/sections.ts`)
if (git('status', '--porcelain', 'src') !== '') throw new Error('src has uncommitted changes; commit them first')
execFileSync(process.execPath, [join(root, 'scripts/tested.ts')])
const origin: Origin = {
  commit: git('rev-parse', '--short', 'HEAD'),
  sources: git('rev-parse', 'HEAD:src'),
  machine: `${cpus().length} cores (${cpus()[0]!.model}) with ${Math.round(totalmem() / 2 ** 30)} GiB and Node ${process.versions.node}`,
}
const sections = SECTIONS.filter(({ title }) => titles.length === 0 || titles.includes(title))
const records = JSON.parse(readFileSync(figuresFile, 'utf8')) as Record<string, SectionRecord>
const isCurrent = ({ sources, machine }: Origin): boolean => sources === origin.sources && machine === origin.machine
const current = new Map(Object.entries(records).filter(([, record]) => !flags.again && isCurrent(record)))
const isDone = ({ title }: Section): boolean => current.has(title) && isComplete(current.get(title)!)

for (let pass = 0; pass < PASSES; pass++) {
  for (const section of sections.filter((one) => !isDone(one))) {
    const run = measure(section)
    if (run === undefined) continue
    const record = { ...origin, runs: [...(current.get(section.title)?.runs ?? []), run] }
    current.set(section.title, record)
    records[section.title] = record
    writeFileSync(figuresFile, `${JSON.stringify(records, undefined, 2)}\n`)
    writeFileSync(join(root, 'docs/reference/benchmarks.md'), renderPage(records))
  }
}
for (const { title } of sections.filter((one) => !isDone(one))) {
  process.stderr.write(`the section "${title}" has too few accepted runs; run bench/all.ts again on an idle machine\n`)
  process.exitCode = 1
}
