/** Provides Helm to the code under test, which finds it on the PATH of this process. */
import { mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { skipWithout } from './kubernetes.ts'
import { goProgram } from './programs.ts'

/** Returns the option `skip` for the tests that need Helm. */
export function putHelmOnPath(cleanup: AsyncDisposableStack): string | false {
  const helm = goProgram('helm4')
  if (helm !== undefined) {
    const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-helm-path-')))
    symlinkSync(helm, join(path, 'helm'))
    const { PATH = '' } = process.env
    process.env['PATH'] = `${path}:${PATH}`
    cleanup.defer(() => void (process.env['PATH'] = PATH))
  }
  return skipWithout(helm, 'helm')
}
