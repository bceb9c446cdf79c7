import type { ObjectMeta } from '../../machinery/object.ts'
import type { NodeSpec, NodeStatus } from '../../machinery/types/generated/kinds.ts'

/**
 * An object of the generated type `T` that may lack any top-level field but its metadata. A `KubeObject` is assignable to it
 * without a cast, and unlike with a `KubeObject`, reading a misspelt field does not compile.
 */
export type PartialObject<T> = { metadata: ObjectMeta } & Partial<Omit<T, 'metadata'>>

/** A host node, or one that the syncer builds with only a part of the status. */
export type NodeObject = PartialObject<{
  apiVersion: string
  kind: string
  spec: NodeSpec
  status: Partial<NodeStatus>
}>
