/** Deletes a VirtualCluster that a failed command has created, so that the command can be repeated. */
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { hasAdoptedState } from './orphans.ts'
import type { Host } from './virtual-clusters.ts'

/** The manager writes the object several times during a start. */
const MAX_ATTEMPTS = 10

/**
 * Returns whether the object is deleted. It stays if it has adopted earlier data, which its deletion would destroy.
 * @param isInUse also keeps it, for another command
 */
export async function undoCreation(
  { client }: Host,
  { metadata }: VirtualCluster,
  isInUse?: (object: VirtualCluster) => boolean,
): Promise<boolean> {
  const { name = '', namespace = '', uid = '' } = metadata
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++)
    try {
      let object = await client.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
      if (object.metadata.uid !== uid) return true
      if (hasAdoptedState(object) || isInUse?.(object) === true) return false
      // The status may not show the protection of the class yet.
      if (object.spec.deletionProtection ?? object.spec.className) {
        const { resourceVersion } = object.metadata
        const body = { metadata: { uid, resourceVersion }, spec: { deletionProtection: false } }
        object = await client
          .patch<VirtualCluster>(resources.virtualclusters, name, { type: 'merge', body }, { namespace })
          .catch((error: unknown) => {
            // A user who may only create and delete can still delete an unprotected cluster.
            if (isReason(error, 'Forbidden')) return object
            throw error
          })
      }
      const preconditions = { uid, resourceVersion: object.metadata.resourceVersion! }
      await client.delete(resources.virtualclusters, name, { namespace, preconditions })
      return true
    } catch (error) {
      if (!isReason(error, 'Conflict')) return isReason(error, 'NotFound')
    }
  return false
}
