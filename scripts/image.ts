/**
 * Builds the container image without a container engine. The build is reproducible: one commit yields the same bytes
 * everywhere. docs/guides/install-and-upgrade.md describes the contents.
 *
 * Usage: npm run image -- FILE.tar [--name NAME] [--platform linux/amd64|linux/arm64] [--debian URL]
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { OPTIONS } from '../src/install/options.ts'
import { ARCHITECTURES } from './image/debian.ts'
import { DATA, layers, USER } from './image/layers.ts'
import { layout } from './image/layout.ts'
import { fullName } from './image/name.ts'

const root = join(import.meta.dirname, '..')
const { version, description, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly version: string
  readonly description: string
  readonly license: string
}

async function main(): Promise<void> {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: {
      name: { type: 'string', default: OPTIONS['image.repository'].default },
      platform: { type: 'string', default: 'linux/amd64' },
      debian: { type: 'string' },
    },
  })
  const [file] = positionals
  const architecture = ARCHITECTURES.find((name) => values.platform === `linux/${name}`)
  if (file === undefined || positionals.length > 1 || architecture === undefined)
    throw new Error(
      `usage: npm run image -- FILE.tar [--name NAME] [--platform ${ARCHITECTURES.map((one) => `linux/${one}`).join('|')}] [--debian URL]`,
    )
  const { name, shortName } = fullName(values.name, version)
  const { created, revision } = commit()
  const image = layout(await layers({ architecture, mirror: values.debian }), {
    name,
    shortName,
    architecture,
    created,
    config: {
      User: `${USER}:${USER}`,
      Env: ['PATH=/usr/bin:/usr/sbin', `HOME=${DATA}`, `XDG_DATA_HOME=${DATA}`, 'XDG_CACHE_HOME=/tmp'],
      // The init process handles signals from the start and reaps orphaned processes.
      Entrypoint: ['/usr/bin/tini', '-s', '--', '/usr/bin/tenantry'],
      Cmd: ['manager'],
      Volumes: { [DATA]: {}, '/tmp': {} },
      WorkingDir: '/',
      Labels: {
        'org.opencontainers.image.title': 'tenantry',
        'org.opencontainers.image.description': description,
        'org.opencontainers.image.licenses': license,
        'org.opencontainers.image.version': version,
        ...(revision !== undefined && { 'org.opencontainers.image.revision': revision }),
      },
    },
  })
  writeFileSync(file, image.file)
  const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`
  const parts = [...image.sizes].map(([layer, size]) => `${layer} ${mib(size)}`).join(', ')
  process.stdout.write(`${shortName} ${values.platform}\n${image.digest}\n${mib(image.file.length)}: ${parts}\n`)
}

/** The build time and revision come from the commit, so that a commit always yields the same image. */
function commit(): { readonly created: number; readonly revision?: string } {
  if (!existsSync(join(root, '.git'))) return { created: Number(process.env['SOURCE_DATE_EPOCH'] ?? 0) }
  const git = (...words: string[]): string => execFileSync('git', words, { cwd: root, encoding: 'utf8' }).trim()
  const changed = git('status', '--porcelain', '--untracked-files=no') === '' ? '' : '-changed'
  const [time, hash] = git('log', '-1', '--format=%ct %H').split(' ') as [string, string]
  return { created: Number(time), revision: hash + changed }
}

try {
  await main()
} catch (error) {
  process.stderr.write(`image: ${(error as Error).stack}\n`)
  process.exitCode = 1
}
