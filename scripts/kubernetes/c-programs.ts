/** Builds the C programs that the images of a real node need. */
import { spawnSync } from 'node:child_process'
import { copyFileSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** The first process of every pod. `module` is a Go module that requires Kubernetes. */
export function buildPause(module: string, out: string): boolean {
  const where = ['list', '-m', '-f', '{{.Dir}}', 'k8s.io/kubernetes']
  const { stdout } = spawnSync('go', where, { cwd: module, encoding: 'utf8' })
  return run('cc', ['-Os', '-static', '-o', out, join(stdout.trim(), 'build/pause/linux/pause.c')])
}

/** The URL of the sources in Debian's archive. */
const SOURCES = `Types: deb-src
URIs: http://deb.debian.org/debian
Suites: bookworm
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
`

/** The busybox configuration that builds only the shell. */
const SHELL = [
  ...[
    'SHELL_ASH',
    'ASH',
    'SH_IS_ASH',
    'BASH_IS_NONE',
    'ASH_INTERNAL_GLOB',
    'ASH_BASH_COMPAT',
    'ASH_JOB_CONTROL',
    'ASH_ALIAS',
    'ASH_RANDOM_SUPPORT',
    'ASH_ECHO',
    'ASH_PRINTF',
    'ASH_TEST',
    'ASH_GETOPTS',
    'ASH_CMDCMD',
    'FEATURE_SH_MATH',
    'FEATURE_SH_MATH_64',
    'FEATURE_SH_READ_FRAC',
    'LFS',
    'LONG_OPTS',
  ].map((option) => `CONFIG_${option}=y`),
  '',
].join('\n')

/**
 * Builds the unpatched upstream shell that containers usually have. Debian's drops environment variables whose names
 * are not identifiers, which is common for ConfigMap keys.
 */
export function buildShell(out: string): boolean {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-shell-'))
  try {
    const file = (name: string, text: string): string => {
      writeFileSync(join(dir, name), text)
      return join(dir, name)
    }
    const lists = join(dir, 'lists')
    mkdirSync(join(lists, 'partial'), { recursive: true })
    const apt = [
      '-qq',
      '-o',
      `Dir::Etc::SourceList=${file('debian.sources', SOURCES)}`,
      '-o',
      'Dir::Etc::SourceParts=-',
      '-o',
      `Dir::State::Lists=${lists}`,
      '-o',
      'APT::Sandbox::User=root',
    ]
    if (!run('apt-get', [...apt, 'update'], dir)) return false
    if (!run('apt-get', [...apt, 'source', '--download-only', 'busybox'], dir)) return false
    const [archive] = globSync('busybox_*.orig.tar.*', { cwd: dir })
    const source = join(dir, 'source')
    mkdirSync(source)
    if (archive === undefined || !run('tar', ['-xf', archive, '-C', source, '--strip-components=1'], dir)) return false
    const built =
      run('make', ['-s', 'allnoconfig', `KCONFIG_ALLCONFIG=${file('config', SHELL)}`], source) &&
      run('make', ['-s', '-j2', 'busybox'], source)
    if (built) copyFileSync(join(source, 'busybox'), out)
    return built
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

function run(program: string, args: readonly string[], cwd?: string): boolean {
  return spawnSync(program, args, { cwd, stdio: ['ignore', 2, 2] }).status === 0
}
