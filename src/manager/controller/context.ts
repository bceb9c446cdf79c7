import type { ClusterOwnership } from '../leader-election/ownership.ts'
import type { ReconcileContext } from '../runtime/context.ts'
import type { ClassCatalog } from './classes/catalog.ts'

/** What the reconciler needs besides the inputs of the actions. */
export interface ControllerContext extends ReconcileContext {
  readonly classes: ClassCatalog
  readonly ownership: ClusterOwnership
}
