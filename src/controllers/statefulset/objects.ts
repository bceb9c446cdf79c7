/** The parts of StatefulSets that their controller reads and writes. */
import type { KubeObject } from '../../machinery/object.ts'
import type * as api from '../../machinery/types/kinds.ts'
import type { Sparse } from '../../machinery/types/sparse.ts'

export interface Claim extends KubeObject {
  spec?: object
}

export type StatefulSet = KubeObject & {
  spec: Sparse<Omit<api.StatefulSetSpec, 'volumeClaimTemplates'>> & { volumeClaimTemplates?: Claim[] }
  status?: StatefulSetStatus
}
export type StatefulSetStatus = Sparse<api.StatefulSetStatus>
