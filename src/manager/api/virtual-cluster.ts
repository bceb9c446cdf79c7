/** The VirtualCluster resource of the host: `tenantry.dev/v1alpha1`. */
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import type { Walls } from '../../syncer/policy/isolation.ts'

/** A key of an object in the namespace of the virtual cluster. */
export interface KeyReference {
  readonly name: string
  readonly key: string
}

/** Where a text is: exactly one. */
export interface TextSource {
  readonly configMapKeyRef?: KeyReference
  readonly secretKeyRef?: KeyReference
}

export interface VirtualClusterSpec {
  /** `packed`: in the manager's process. `dedicated`: in a process of its own. Immutable. */
  readonly engine: 'packed' | 'dedicated'
  /** Where namespaced objects live on the host. Immutable. */
  readonly placement: 'namespaces' | 'single'
  /** Where its pods run: on those of the host, on nodes that join its own API server, or on both. Immutable. @default 'shared' */
  readonly nodes?: 'shared' | 'own' | 'mixed'
  /** Which host nodes the tenant sees: those that run its pods, or all. Immutable. */
  readonly nodeView: 'needed' | 'all'
  /** Share of the syncer's work beside other tenants, 1 to 100. */
  readonly weight: number
  /** How much data the virtual cluster may store, as a quantity. @default the manager's `--store-limit` */
  readonly storeLimit?: string
  /** Stops the pods and then the API server. All objects and volumes are kept. @default false */
  readonly paused?: boolean
  /** apiserver.config.k8s.io/v1 AuthenticationConfiguration without kind and version: identity tokens, anonymous. */
  readonly authentication?: object
  /** Where an AuthenticationConfiguration stands as text, with kind and version; instead of `authentication`. */
  readonly authenticationFrom?: TextSource
  readonly audit?: {
    /** audit.k8s.io/v1 Policy; kind and version may be left out. */
    readonly policy: object
  }
  /** What its pods are kept behind: a profile, and parts of it by themselves. */
  readonly isolation?: Partial<Walls> & {
    /** @default the manager's, which is `shared` */
    readonly profile?: 'shared' | 'sandboxed' | 'dedicated' | 'trusted'
  }
  /** How it is reached from outside of the host: one way at most. */
  readonly expose?: {
    readonly loadBalancer?: {
      readonly class?: string
      readonly annotations?: StringMap
      readonly sourceRanges?: readonly string[]
      /** @default 443 */
      readonly port?: number
      /** A name that leads to it. @default the address that it gets */
      readonly host?: string
    }
    readonly nodePort?: {
      /** @default a free one */
      readonly port?: number
      /** A name or address of the nodes. @default the address of one of them */
      readonly host?: string
    }
    readonly ingress?: {
      readonly host: string
      readonly class?: string
      readonly annotations?: StringMap
      /** Where the controller listens. @default 443 */
      readonly port?: number
    }
    readonly gateway?: {
      readonly host: string
      readonly name: string
      readonly namespace?: string
      readonly section?: string
      /** Where the gateway listens. @default 443 */
      readonly port?: number
    }
    /** More names for the certificate. */
    readonly names?: readonly string[]
  }
}

export interface Condition {
  /**
   * `Limited`: the manager's rights leave something out, and the message says what. `Renewed`: kubeconfigs that were
   * taken before end, and the message says when.
   */
  readonly type: 'Ready' | 'Synced' | 'Exposed' | 'Limited' | 'Renewed' | 'StorePressure'
  readonly status: 'True' | 'False' | 'Unknown'
  readonly reason: string
  readonly message: string
  readonly lastTransitionTime: string
  readonly observedGeneration: number
}

/** `Waiting`: for a decision of the host's operator, see LOST_STATE. */
export type Phase = 'Pending' | 'Running' | 'Pausing' | 'Paused' | 'Waiting' | 'Failed' | 'Terminating'

export interface VirtualClusterStatus {
  readonly phase: Phase
  /** `https://127.0.0.1:40123` */
  readonly endpoint?: string
  /** Of Kubernetes, `v1.37.1`. */
  readonly version?: string
  /** The Secret beside the object that holds a kubeconfig under the key `kubeconfig`. */
  readonly kubeconfigSecret?: string
  readonly state?: {
    /** A revision that the state had: an older one is a copy from before. */
    readonly revision: number
    /** Whether it is kept in memory alone, and goes with the manager's process. */
    readonly volatile?: boolean
  }
  /** What is in force. */
  readonly isolation?: Walls
  /** What it uses of `isolation.quota`. */
  readonly used?: StringMap
  /** Stored data and its limit, as quantities. */
  readonly store?: { readonly used: string; readonly limit: string }
  /** Pods that run and could not be made today: the operator has tightened what they are kept behind. @default 0 */
  readonly outdatedPods?: number
  /** That its last changes waited until the host was told, on average; less than twice or half as much is not told anew. */
  readonly waitMilliseconds?: number
  /** Rules of its manager that are not the default ones. */
  readonly rules?: Partial<HostRules>
  readonly observedGeneration?: number
  readonly conditions?: readonly Condition[]
}

export interface VirtualCluster extends KubeObject {
  spec: VirtualClusterSpec
  status?: VirtualClusterStatus
}

export const FINALIZER = 'tenantry.dev/virtual-cluster'

/** Annotation: the id of the virtual cluster's state, by which it is found when the object is made again. */
export const STATE = 'tenantry.dev/state'

/** Annotation: what to do about a state that is lost, or only there as it was before. Taken off when it is done. */
export const LOST_STATE = 'tenantry.dev/lost-state'

/** `discard`: go on with what is there, and delete what the host has besides. */
export const DECISIONS = ['discard'] as const
export type Decision = (typeof DECISIONS)[number]

/** Annotation: the namespace of the Lease of the manager that works on it. Taken off, it is anybody's. */
export const MANAGER = 'tenantry.dev/manager'

/**
 * Annotation: somebody wants to save or restore it, `backup:HASH` or `restore:HASH`. Who knows the token that the SHA-256 hash
 * is of is let in at the door that is told by DOOR.
 */
export const TRANSFER = 'tenantry.dev/transfer'

/** Annotation: where its manager listens for that, as JSON: see Door. */
export const DOOR = 'tenantry.dev/transfer-door'

/** Annotation that says whose an object is: the namespace of the installation. */
export const INSTALLATION = 'tenantry.dev/installation'

/** The name must leave room for host names made from it. */
export const MAX_NAME = 40

/** The key of the kubeconfig in its Secret. */
export const KUBECONFIG_KEY = 'kubeconfig'

/** Label: the Cluster of the Cluster API that it is the control plane of. */
export const CLUSTER_NAME = 'cluster.x-k8s.io/cluster-name'

/** The Cluster API has a Secret of its own under the usual name. */
export function kubeconfigSecretName({ name, labels }: KubeObject['metadata']): string {
  return labels?.[CLUSTER_NAME] === undefined ? `${name!}-kubeconfig` : `${name!}.kubeconfig`
}
