/**
 * Builds the container image without a container engine. The build is reproducible: one commit yields the same bytes
 * everywhere. docs/guides/install-and-upgrade.md describes the contents.
 *
 * Usage: npm run image -- FILE.tar [--name NAME] [--platform linux/amd64|linux/arm64] [--debian URL]
 */
import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { OPTIONS } from '../src/install/options.ts'
import { readOwnVersion } from '../src/operations/version.ts'
import { buildImage } from './image/build.ts'
import { ARCHITECTURES } from './image/debian.ts'
import { writeImage } from './image/layout.ts'
import { fullName } from './image/name.ts'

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
  const name = fullName(values.name, readOwnVersion())
  const image = await buildImage({ architecture, mirror: values.debian })
  const archive = writeImage(image, name)
  writeFileSync(file, archive)
  const mib = ({ length }: Uint8Array): string => `${(length / 2 ** 20).toFixed(1)} MiB`
  const parts = [...image.layers].map(([layer, { content }]) => `${layer} ${mib(content)}`).join(', ')
  process.stdout.write(`${name.shortName} ${values.platform}\n${image.manifest.digest}\n${mib(archive)}: ${parts}\n`)
}

try {
  await main()
} catch (error) {
  process.stderr.write(`image: ${(error as Error).stack}\n`)
  process.exitCode = 1
}
