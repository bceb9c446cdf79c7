/** Writes the folder in which envtest looks for the programs `kube-apiserver`, `etcd` and `kubectl`. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { quoteShellWord } from '../../machinery/shell-word.ts'

/** Returns the folder. Each installation of Tenantry has its own, because the scripts contain its path. */
export function writeAssets(env: NodeJS.ProcessEnv): string {
  const tenantry = [process.execPath, process.argv[1]!].map(quoteShellWord).join(' ')
  const root = resolve(env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'tenantry', 'envtest')
  const folder = join(root, createHash('sha256').update(tenantry).digest('hex').slice(0, 12))
  // The Node of a release archive may need the library path that its launcher has set.
  const libraries = env['LD_LIBRARY_PATH'] ? `export LD_LIBRARY_PATH=${quoteShellWord(env['LD_LIBRARY_PATH'])}\n` : ''
  // envtest searches the output of --help for optional flags, of which these programs have none.
  const buildScript = (program: string): string =>
    `[ "$1" = --help ] && { echo 'Tenantry as ${program}: see "tenantry help envtest".'; exit; }\n` +
    `${libraries}exec ${tenantry} envtest --program ${program} -- "$@"`
  const kubectl = (env['PATH'] ?? '')
    .split(delimiter)
    .map((directory) => resolve(directory, 'kubectl'))
    .find((path) => !path.startsWith(root) && existsSync(path))
  const scripts = {
    'kube-apiserver': buildScript('kube-apiserver'),
    etcd: buildScript('etcd'),
    kubectl:
      kubectl === undefined
        ? `echo 'kubectl was not on PATH: install it and run "tenantry envtest" again' >&2; exit 127`
        : `exec ${quoteShellWord(kubectl)} "$@"`,
  }
  mkdirSync(folder, { recursive: true })
  for (const [name, script] of Object.entries(scripts)) {
    // Another suite may be running the script, so the file is replaced and not rewritten.
    const partial = join(folder, `.${name}.${process.pid}`)
    writeFileSync(partial, `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    renameSync(partial, join(folder, name))
  }
  return folder
}
