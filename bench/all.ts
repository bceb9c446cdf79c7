/**
 * Runs the benchmarks of docs/reference/benchmarks.md, each in a process of its own, and writes that page. It needs an idle
 * machine, the prerequisites of a real node, and about an hour.
 *
 * The figures are saved in figures.json after each section. An interrupted run continues, unless the sources or the machine
 * have changed. A missed goal stops nothing, but the run fails at its end.
 *
 * Usage: node bench/all.ts [--again] [SECTION …]     --again discards the saved figures
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus, tmpdir, totalmem } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { renderPage, type Run } from './page/render.ts'
import { formatCommand, SECTIONS, type Section } from './page/sections.ts'
import { MISSED_GOAL_EXIT_CODE, type Figure } from './report.ts'

interface SavedRun extends Run {
  /** The Git tree of `src`. */
  readonly sources: string
  /** The commands that missed a goal. */
  readonly missed?: readonly string[]
}

const { values: flags, positionals: titles } = parseArgs({
  allowPositionals: true,
  options: { again: { type: 'boolean', default: false } },
})
const root = join(import.meta.dirname, '..')
const figuresFile = join(import.meta.dirname, 'figures.json')
/** Processes run the published build, because the sources need much more memory for their translation. */
const program = join(root, '.tests/program/bin/tenantry.js')
const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim()

function measure({ commands }: Section): { figures: Figure[]; missed: string[] } {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-figures-'))
  const file = join(directory.path, 'figures')
  const missed: string[] = []
  for (const command of commands) {
    process.stdout.write(`\n${formatCommand(command)}\n`)
    const { status, signal } = spawnSync(process.execPath, command.split(' '), {
      cwd: root,
      stdio: 'inherit',
      env: { ...process.env, BENCH_FIGURES: file, TENANTRY_PROGRAM: program },
    })
    if (status === MISSED_GOAL_EXIT_CODE) missed.push(formatCommand(command))
    else if (status !== 0) throw new Error(`${formatCommand(command)} ended with ${signal ?? status}`)
  }
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  return { figures: lines.map((line) => JSON.parse(line) as Figure), missed }
}

if (git('status', '--porcelain', 'src') !== '') throw new Error('src has uncommitted changes; commit them first')
execFileSync(process.execPath, [join(root, 'scripts/tested.ts')])
const fresh: SavedRun = {
  commit: git('rev-parse', '--short', 'HEAD'),
  sources: git('rev-parse', 'HEAD:src'),
  machine: `${cpus().length} cores (${cpus()[0]!.model}) with ${Math.round(totalmem() / 2 ** 30)} GiB and Node ${process.versions.node}`,
  figures: {},
}
const saved = JSON.parse(readFileSync(figuresFile, 'utf8')) as SavedRun
let run = !flags.again && saved.sources === fresh.sources && saved.machine === fresh.machine ? saved : fresh

for (const section of SECTIONS) {
  if (section.title in run.figures || (titles.length > 0 && !titles.includes(section.title))) continue
  const { figures, missed } = measure(section)
  run = { ...run, figures: { ...run.figures, [section.title]: figures }, missed: [...(run.missed ?? []), ...missed] }
  writeFileSync(figuresFile, `${JSON.stringify(run, undefined, 2)}\n`)
}
if (SECTIONS.every(({ title }) => title in run.figures))
  writeFileSync(join(root, 'docs/reference/benchmarks.md'), renderPage(run))
for (const command of run.missed ?? []) {
  process.stderr.write(`${command} missed a goal\n`)
  process.exitCode = MISSED_GOAL_EXIT_CODE
}
