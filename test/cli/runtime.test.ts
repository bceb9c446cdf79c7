/** The launcher of the npm package, on a Node that is too old for the program. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Tenantry } from '../support/tenantry.ts'

const AS_NODE_20 = "data:text/javascript,Object.defineProperty(process.versions,'node',{value:'20.0.0'})"
const LOADER_ERROR = 'error while loading shared libraries: libatomic.so.1: cannot open shared object file'

test('the launcher says what to install if the downloaded Node cannot start', () => {
  using user = new Tenantry()
  const name = `node-${process.platform}-${process.arch}`
  cpSync(join(import.meta.dirname, '../../bin'), join(user.home, 'bin'), { recursive: true })
  writeFileSync(join(user.home, 'package.json'), JSON.stringify({ type: 'module', runtime: { [name]: '26.0.0' } }))
  const downloaded = join(user.home, '.cache/tenantry/node/26.0.0/node_modules', name, 'bin')
  mkdirSync(downloaded, { recursive: true })
  for (const [script, advice] of [
    [
      `#!/bin/sh\necho '${LOADER_ERROR}' >&2; exit 127`,
      /cannot start: .*libatomic\.so\.1.*\nInstall the package libatomic1/,
    ],
    // A system with musl lacks the loader that the binary names.
    ['#!/absent/ld-linux.so', /cannot start: .*ENOENT\n.*glibc 2\.28/],
  ]) {
    writeFileSync(join(downloaded, 'node'), script, { mode: 0o755 })
    const args = ['--import', AS_NODE_20, join(user.home, 'bin/tenantry.js'), '--version']
    const { status, stderr } = spawnSync(process.execPath, args, {
      env: { HOME: user.home, PATH: '' },
      cwd: user.home,
      encoding: 'utf8',
    })
    assert.equal(status, 1)
    assert.match(stderr, advice)
  }
})
