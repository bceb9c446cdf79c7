import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { loadAllCommands } from './commands.ts'
import { buildCompletionScript, type Shell } from './completion.ts'

const there = (shell: string) => spawnSync(shell, ['-c', 'true']).status === 0

suite('completionOf', () => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-completion-'))
  after(() => rmSync(dir, { recursive: true }))
  before(() => {
    // A stub of the CLI that lists virtual clusters.
    writeFileSync(join(dir, 'tenantry'), '#!/bin/sh\n[ "$*" = "list --output name" ] && echo team-a && echo team-b\n', {
      mode: 0o755,
    })
  })

  /** Returns the completions that a shell offers for the last word of a line. */
  async function offers(shell: Shell, line: string): Promise<string[]> {
    const file = join(dir, shell)
    writeFileSync(file, buildCompletionScript(shell, await loadAllCommands()))
    const words = line.split(' ').map((word) => `'${word}'`)
    const script =
      shell === 'fish'
        ? `source ${file}; complete -C '${line}' | string split -f1 \\t; true`
        : `${shell === 'zsh' ? `autoload -U compinit; compinit -u -d ${dir}/dump; ` : ''}source ${file}
           COMP_WORDS=(${words.join(' ')}); COMP_CWORD=${words.length - 1}
           ${shell === 'zsh' ? 'setopt KSH_ARRAYS SH_WORD_SPLIT' : ''}
           _tenantry; printf '%s\\n' "\${COMPREPLY[@]}"`
    const { stdout, stderr, status } = spawnSync(shell, ['-c', script], {
      cwd: dir,
      encoding: 'utf8',
      env: { PATH: `${dir}:${process.env['PATH']}`, HOME: dir },
    })
    assert.equal(status, 0, stderr)
    const offered = stdout.trim().split('\n').sort()
    // zsh filters the candidates by prefix itself.
    return shell === 'zsh' ? offered.filter((word) => word.startsWith(line.split(' ').at(-1)!)) : offered
  }

  for (const shell of ['bash', 'zsh', 'fish'] as const) {
    test(shell, { skip: !there(shell) && `${shell} is not there` }, async () => {
      assert.deepEqual(await offers(shell, 'tenantry cre'), ['create'])
      assert.deepEqual(await offers(shell, 'tenantry create x --engine '), ['auto', 'dedicated', 'packed'])
      assert.deepEqual(await offers(shell, 'tenantry create x --pla'), ['--placement'])
      assert.deepEqual(await offers(shell, 'tenantry delete team-a '), ['team-a', 'team-b'])
      assert.ok((await offers(shell, 'tenantry list --kubeconfig b')).includes('bash'))
    })
  }
})
