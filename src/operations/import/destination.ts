/** Predicts the settings of the virtual cluster that an import would create, and rejects those that prevent an import. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import { createClassFilter } from '../../syncer/from-host/classes.ts'
import { defaultRules } from '../../syncer/policy/host-rules.ts'
import { CliError, exitCodes } from '../errors.ts'
import { checkSpec, predictClass, predictSpec } from '../prediction.ts'

export interface Destination {
  /** Includes the defaults of the class. */
  readonly spec: VirtualClusterSpec
  /** The manager's own rules, which a user cannot read, may offer fewer. */
  readonly storageClasses: readonly string[]
}

/** Only reads. @throws CliError if the class or the spec prevents an import, StatusError, ConnectionError */
export async function predictDestination(host: Client, object: VirtualCluster): Promise<Destination> {
  const found = await predictClass(host, object)
  const spec = predictSpec(object, found)
  if (found?.defaults.from !== undefined) throw createForkingClassError(found.name)
  checkImportable(spec)
  checkSpec(object, spec)
  if (spec.nodes === 'own') return { spec, storageClasses: [] }
  const isOffered = createClassFilter({ ...defaultRules, ...spec.rules }, 'storageClasses')
  const { items } = await host.list(resources.storageclasses)
  return { spec, storageClasses: items.filter(isOffered).map(({ metadata }) => metadata.name!) }
}

/** @throws CliError */
export function checkImportable({ paused, from }: VirtualClusterSpec): void {
  if (paused === true)
    throw new CliError(
      'spec.paused: a paused virtual cluster accepts no objects',
      exitCodes.usage,
      'Import with --set paused=false, and pause it afterwards.',
    )
  if (from !== undefined)
    throw new CliError(
      'spec.from: an import needs an empty virtual cluster, and a fork has the objects of its source',
      exitCodes.usage,
      'Remove the field.',
    )
}

export const createForkingClassError = (className: string): CliError =>
  new CliError(
    `an import needs an empty virtual cluster, and the class "${className}" forks one with defaults.from`,
    exitCodes.usage,
    'Choose another class with --class.',
  )
