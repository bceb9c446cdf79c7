/** Reduces the host objects of other replicas, so that a replica never holds them whole. */
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { annotations, labels } from '../identity.ts'

const LABEL_KEYS = [labels.managedBy, labels.cluster, labels.shard]
const ANNOTATION_KEYS = [annotations.cluster, annotations.namespace, annotations.name, annotations.uid]

function pickKeys(map: StringMap | undefined, keys: readonly string[]): StringMap {
  const picked: StringMap = {}
  for (const key of keys) if (map?.[key] !== undefined) picked[key] = map[key]
  return picked
}

export function keepIdentity({ metadata }: KubeObject): KubeObject {
  const { namespace, name, uid, resourceVersion, deletionTimestamp } = metadata
  return {
    metadata: {
      name: name!,
      uid: uid!,
      resourceVersion: resourceVersion!,
      labels: pickKeys(metadata.labels, LABEL_KEYS),
      annotations: pickKeys(metadata.annotations, ANNOTATION_KEYS),
      ...(namespace !== undefined && { namespace }),
      ...(deletionTimestamp !== undefined && { deletionTimestamp }),
    },
  }
}
