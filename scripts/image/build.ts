/** Builds the image of one architecture from its layers and its configuration. */
import manifest from '../../package.json' with { type: 'json' }
import { readOwnCommit } from '../../src/operations/version.ts'
import { readCommitTime } from '../build/info.ts'
import { DATA, layers, USER, type LayerOptions } from './layers.ts'
import { assembleImage, type Image } from './layout.ts'

/** @param source the URL of the repository, by which a registry links the image to it */
export async function buildImage(options: LayerOptions, source?: string): Promise<Image> {
  const revision = readOwnCommit()
  return assembleImage(await layers(options), {
    architecture: options.architecture,
    created: readCommitTime(),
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
        'org.opencontainers.image.description': manifest.description,
        'org.opencontainers.image.licenses': manifest.license,
        'org.opencontainers.image.version': manifest.version,
        ...(revision !== undefined && { 'org.opencontainers.image.revision': revision }),
        ...(source !== undefined && { 'org.opencontainers.image.source': source }),
      },
    },
  })
}
