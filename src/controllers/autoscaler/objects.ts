/** The fields of an autoscaling/v2 HorizontalPodAutoscaler that the controller reads and writes. */
import type { Condition } from '../../machinery/conditions.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { LabelSelectorObject } from '../../machinery/selector/labels.ts'
import type * as api from '../../machinery/types/kinds.ts'
import type { SparseObject } from '../../machinery/types/sparse.ts'

export interface ObjectRef {
  readonly apiVersion?: string
  readonly kind: string
  readonly name: string
}

export interface MetricIdentifier {
  readonly name: string
  readonly selector?: LabelSelectorObject | null
}

/** Quantities are strings. */
export interface MetricTarget {
  readonly type?: string
  readonly value?: string
  readonly averageValue?: string
  /** Percent of the pods' requests. */
  readonly averageUtilization?: number
}

export interface MetricSpec {
  readonly type: string
  readonly resource?: { readonly name: string; readonly target: MetricTarget }
  readonly containerResource?: { readonly name: string; readonly container: string; readonly target: MetricTarget }
  readonly pods?: { readonly metric: MetricIdentifier; readonly target: MetricTarget }
  readonly object?: {
    readonly describedObject: ObjectRef
    readonly metric: MetricIdentifier
    readonly target: MetricTarget
  }
  readonly external?: { readonly metric: MetricIdentifier; readonly target: MetricTarget }
}

/** `type`, and the measured value under the name of the source. */
export type MetricStatus = { readonly type: string } & Readonly<Record<string, unknown>>

export interface ScalingRules {
  /** Seconds. */
  readonly stabilizationWindowSeconds?: number
  readonly selectPolicy?: string
  readonly policies?: readonly { readonly type: string; readonly value: number; readonly periodSeconds: number }[]
  readonly tolerance?: string
}

export interface AutoscalerStatus {
  observedGeneration?: number
  lastScaleTime?: string
  currentReplicas?: number
  desiredReplicas: number
  currentMetrics?: readonly MetricStatus[] | null
  conditions?: readonly Condition[]
}

export interface Autoscaler extends KubeObject {
  spec: {
    scaleTargetRef: ObjectRef
    minReplicas?: number
    maxReplicas: number
    metrics?: readonly MetricSpec[]
    behavior?: { readonly scaleUp?: ScalingRules; readonly scaleDown?: ScalingRules }
  }
  status?: AutoscalerStatus
}

/** autoscaling/v1 Scale. */
export type Scale = SparseObject<api.Scale>
