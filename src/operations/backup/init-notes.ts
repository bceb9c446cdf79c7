/** Describes what a restore means for `spec.init`, whose ConfigMaps and Secrets no backup holds. */
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import { getEffectiveSpec } from '../../manager/api/effective-spec.ts'
import { listInitSecretNames } from '../../manager/api/init-secret.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import type { Host } from '../virtual-clusters.ts'

/** @param isCreated whether the restore has created the VirtualCluster from the saved spec */
export async function printInitNotes(host: Host, object: VirtualCluster, isCreated: boolean): Promise<void> {
  const { init } = getEffectiveSpec(object)
  const { name = '', namespace = '' } = object.metadata
  if (init !== undefined && !isCreated)
    host.notify(
      'note: the restore keeps spec.init, so entries that were added or changed since the backup are applied to the restored data',
    )
  const deleted: string[] = []
  for (const secret of listInitSecretNames(init))
    await host.client.get(resources.secrets, secret, { namespace }).catch((error: unknown) => {
      // The condition Initialized informs a user who may not read the Secret.
      if (isReason(error, 'NotFound')) deleted.push(`"${secret}"`)
    })
  if (deleted.length > 0)
    host.notify(
      `note: spec.init refers to the deleted Secret${deleted.length > 1 ? 's' : ''} ${deleted.join(', ')}; the applied objects are restored, but to change them, pass the content to "${host.again(`create ${name} --upgrade`)}" again`,
    )
}
