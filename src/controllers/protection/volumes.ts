/** Protects volumes that are bound to a claim: `kubernetes.io/pv-protection`. */
import type * as api from '../../machinery/types/kinds.ts'
import type { SparseObject } from '../../machinery/types/sparse.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { resources } from '../../client/resources.ts'
import { Protection } from './finalizer.ts'

type Volume = SparseObject<api.PersistentVolume>

/** Keys are names. */
export function volumeProtection(context: ControllerContext): Controller {
  const volumes = context.client.informer<Volume>(resources.persistentvolumes)
  const protection = new Protection(context.client, resources.persistentvolumes, 'kubernetes.io/pv-protection')
  return {
    name: 'pv-protection',
    start() {
      volumes.onEvent(({ type, object }) => {
        if (type !== 'delete' && protection.needsWork(object)) context.enqueue(object.metadata.name!)
      })
    },
    async reconcile(name) {
      if (!volumes.synced) await volumes.ready()
      const volume = volumes.get('', name)
      if (volume !== undefined) await protection.settle(volume, () => volume.status?.phase === 'Bound')
    },
  }
}
