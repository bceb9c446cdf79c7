/** Runs one benchmark in a process of its own, and collects the figures that it publishes. */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Figure } from './figure.ts'

export interface Run {
  readonly figures: readonly Figure[]
  /** The signal or the exit code of a benchmark that did not finish. */
  readonly crash: string | undefined
}

/** @param tree a checkout in which scripts/tested.ts has run @param args the arguments of `node` */
export function runBenchmark(tree: string, args: readonly string[]): Run {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-figures-'))
  const file = join(directory.path, 'figures')
  writeFileSync(file, '')
  const { status, signal } = spawnSync(process.execPath, args, {
    cwd: tree,
    stdio: 'inherit',
    // Processes run the published build, because the sources need much more memory for their translation.
    env: { ...process.env, BENCH_FIGURES: file, TENANTRY_PROGRAM: join(tree, '.tests/program/bin/tenantry.js') },
  })
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean)
  return {
    figures: lines.map((line) => JSON.parse(line) as Figure),
    crash: status === 0 ? undefined : String(signal ?? status),
  }
}
