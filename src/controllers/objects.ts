/** The built-in objects as the controllers read and write them. */
import type * as api from '../machinery/types/kinds.ts'
import type { KubeObject } from '../machinery/object.ts'
import type { Sparse, SparseObject } from '../machinery/types/sparse.ts'

export type Toleration = Sparse<api.Toleration>
export type Taint = Sparse<api.Taint>
export type NodeSelectorTerm = Sparse<api.NodeSelectorTerm>
export type NodeRequirement = Sparse<api.NodeSelectorRequirement>
export type PodAffinityTerm = Sparse<api.PodAffinityTerm>
export type TopologySpreadConstraint = Sparse<api.TopologySpreadConstraint>
export type Container = Sparse<api.Container>
export type PodVolume = Sparse<api.Volume>
export type PodResourceClaim = Sparse<api.PodResourceClaim>
export type PodSpec = Sparse<api.PodSpec>
export type ContainerState = Sparse<api.ContainerState>
export type ContainerStatus = Sparse<api.ContainerStatus>
export type PodStatus = Sparse<api.PodStatus>
export type Pod = SparseObject<api.Pod>
export type PodTemplate = Sparse<api.PodTemplateSpec>
export type Node = KubeObject & Sparse<Pick<api.Node, 'spec'>> & { status?: Partial<Sparse<api.NodeStatus>> }
export type ReplicaSet = SparseObject<api.ReplicaSet>
export type ReplicaSetStatus = Sparse<api.ReplicaSetStatus>
export type Deployment = SparseObject<api.Deployment>
export type DeploymentStatus = Sparse<api.DeploymentStatus>
export type ServicePort = Sparse<api.ServicePort>
export type Service = SparseObject<api.Service>
export type Namespace = SparseObject<api.Namespace>
