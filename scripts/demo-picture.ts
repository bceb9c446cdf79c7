/**
 * Runs the demo, and writes its output as the README's picture. test/house/readme.test.ts compares the two.
 *
 * Usage: node scripts/demo-picture.ts
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { renderTerminal, selectLines } from './demo-picture/terminal.ts'

const root = join(import.meta.dirname, '..')

// The demo registers its host for other commands, which must not affect a "tenantry up" of the user.
using home = mkdtempDisposableSync(join(tmpdir(), 'tenantry-picture-'))
const output = execFileSync(process.execPath, [join(root, 'bin/tenantry.js'), 'demo', '--once'], {
  encoding: 'utf8',
  env: { ...process.env, XDG_DATA_HOME: home.path, XDG_STATE_HOME: home.path },
})
writeFileSync(join(root, 'docs/images/demo.svg'), renderTerminal(selectLines(output)))
