/**
 * Checks the GitHub workflows with actionlint, and the release's shell scripts with shellcheck. Both come from
 * conda-forge, so it needs micromamba on PATH.
 *
 * Usage: node scripts/lint-workflows.ts
 */
import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { cacheDir } from '../test/support/kubernetes.ts'
import { downloadProgram } from './kubernetes/conda-program.ts'

const cwd = join(import.meta.dirname, '..')

function install(name: string, version: string): string {
  const program = join(cacheDir(), 'programs', `${name}-${version}`)
  downloadProgram(`${name}=${version}`, name, program)
  return program
}

function check(program: string, args: readonly string[], input?: string): void {
  if (spawnSync(program, args, { cwd, input, stdio: ['pipe', 1, 2] }).status !== 0) process.exitCode = 1
}

const shellcheck = install('shellcheck', '0.11.0')
const workflows = globSync(['.github/workflows/*', 'examples/*/.github/workflows/*'], { cwd })
check(install('actionlint', '1.7.12'), ['-shellcheck', shellcheck, ...workflows])
check(shellcheck, globSync(['install.sh', 'scripts/release/*.sh', '.ci/{as-root,readme,release}'], { cwd }))
// actionlint does not read the steps of composite actions.
for (const file of globSync(['action.yml', '.github/actions/*/action.yml'], { cwd })) {
  const { runs } = load(readFileSync(join(cwd, file), 'utf8')) as { runs: { steps: { run?: string }[] } }
  for (const { run } of runs.steps) if (run !== undefined) check(shellcheck, ['--shell=bash', '-'], run)
}
