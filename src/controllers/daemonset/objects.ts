/** The parts of DaemonSets that their controller reads and writes. */
import type * as api from '../../machinery/types/kinds.ts'
import type { SparseObject, Sparse } from '../../machinery/types/sparse.ts'

export type DaemonSet = SparseObject<api.DaemonSet>
export type DaemonSetStatus = Sparse<api.DaemonSetStatus>
