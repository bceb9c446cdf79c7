/** Finds the objects that refer to a claim or snapshot. Only a tenant with such objects gets the indexes. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { ClaimOrSnapshot } from '../../resources/storage/objects.ts'
import type { Session } from '../../tenant/session.ts'
import type { StorageKind } from '../../types.ts'

const CLAIM_INDEX = 'mounted-claim'
const SOURCE_INDEX = 'data-source'

function listMountedClaims({ metadata, spec }: Pod): string[] {
  return (spec.volumes ?? []).flatMap(({ name, ephemeral, persistentVolumeClaim }) => {
    const claimName = ephemeral === undefined ? persistentVolumeClaim?.claimName : `${metadata.name!}-${name}`
    return claimName === undefined ? [] : `${metadata.namespace!}/${claimName}`
  })
}

function listSources({ spec }: ClaimOrSnapshot): string[] {
  const name = spec?.source?.persistentVolumeClaimName ?? (spec?.dataSourceRef ?? spec?.dataSource)?.name
  return name === undefined ? [] : [name]
}

export function listClaimUsers({ informers }: Session, namespace: string, name: string): readonly Pod[] {
  informers.Pod.addIndex(CLAIM_INDEX, listMountedClaims)
  return informers.Pod.byIndex(CLAIM_INDEX, `${namespace}/${name}`)
}

/** Returns the claims or snapshots whose source has this name, in any namespace. */
export function listSourceUsers({ informers }: Session, kind: StorageKind, name: string): readonly KubeObject[] {
  informers[kind].addIndex(SOURCE_INDEX, listSources)
  return informers[kind].byIndex(SOURCE_INDEX, name)
}
