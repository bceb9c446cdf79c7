/** Protects VolumeAttributesClasses that a claim or a volume references: `kubernetes.io/vac-protection`. */
import type { InformerEvent } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type * as api from '../../machinery/types/kinds.ts'
import type { SparseObject } from '../../machinery/types/sparse.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { resources } from '../../client/resources.ts'
import { Protection } from './finalizer.ts'

type Volume = SparseObject<api.PersistentVolume>

interface Claim extends Volume {
  readonly status?: {
    readonly currentVolumeAttributesClassName?: string
    readonly modifyVolumeStatus?: { readonly targetVolumeAttributesClassName?: string }
  }
}

const BY_CLASS = 'class'

const named = (...names: readonly (string | undefined)[]): string[] => [
  ...new Set(names.filter((name): name is string => name !== undefined && name !== '')),
]
const ofVolume = ({ spec }: Volume): string[] => named(spec?.volumeAttributesClassName)

/** The requested class, the current class, and the target class of a modification. */
const ofClaim = ({ spec, status }: Claim): string[] =>
  named(
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  )

/** Keys are names. */
export function attributesClassProtection(context: ControllerContext): Controller {
  const { client } = context
  const classes = client.informer<KubeObject>(resources.volumeattributesclasses)
  const claims = client.informer<Claim>(resources.persistentvolumeclaims)
  const volumes = client.informer<Volume>(resources.persistentvolumes)
  claims.addIndex(BY_CLASS, ofClaim)
  volumes.addIndex(BY_CLASS, ofVolume)
  const protection = new Protection(client, resources.volumeattributesclasses, 'kubernetes.io/vac-protection')
  const isUsed = (name: string): boolean =>
    claims.byIndex(BY_CLASS, name).length > 0 || volumes.byIndex(BY_CLASS, name).length > 0
  const leave = <T extends KubeObject>(event: InformerEvent<T>, of: (object: T) => string[]): void => {
    if (event.type === 'add') return
    const kept = event.type === 'update' ? of(event.object) : []
    for (const name of of(event.type === 'update' ? event.old : event.object)) {
      if (!kept.includes(name)) context.enqueue(name)
    }
  }
  return {
    name: 'vac-protection',
    findSubject: (key) => ({ resource: resources.volumeattributesclasses, key }),
    start() {
      classes.onEvent(({ type, object }) => {
        if (type !== 'delete' && protection.needsWork(object)) context.enqueue(object.metadata.name!)
      })
      // The object that stopped using a class may have been its last user.
      claims.onEvent((event) => leave(event, ofClaim))
      volumes.onEvent((event) => leave(event, ofVolume))
    },
    async reconcile(name) {
      for (const informer of [classes, claims, volumes]) if (!informer.synced) await informer.ready()
      const found = classes.get('', name)
      if (found !== undefined) await protection.settle(found, () => isUsed(name))
    },
  }
}
