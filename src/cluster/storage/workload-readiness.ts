/**
 * Resets the status of workloads whose pods start again after a pause, a restore or a fork. The API server responds before the
 * controllers have corrected that status, so `kubectl wait` and `kubectl rollout status` would succeed without a running pod.
 */
import { prefixOf } from '../../apiserver/registry/key.ts'
import type { KubeObject } from '../../machinery/object.ts'

export const WORKLOAD_PREFIXES: readonly string[] = [
  ...['replicasets', 'deployments', 'statefulsets', 'daemonsets'].map((plural) => prefixOf('apps', plural)),
  prefixOf('', 'replicationcontrollers'),
  prefixOf('batch', 'jobs'),
]

interface WorkloadStatus {
  readonly ready?: number
  readonly readyReplicas?: number
  readonly availableReplicas?: number
  readonly numberReady?: number
  readonly numberAvailable?: number
  readonly conditions?: readonly { readonly type: string }[]
}

/** Returns undefined if the workload reports no ready pod. */
export function resetReadiness(workload: KubeObject): KubeObject | undefined {
  const {
    ready = 0,
    readyReplicas = 0,
    numberReady = 0,
    availableReplicas: _replicas,
    numberAvailable: _number,
    conditions = [],
    ...rest
  } = (workload['status'] ?? {}) as WorkloadStatus
  if (ready + readyReplicas + numberReady === 0) return undefined
  const kept = conditions.filter(({ type }) => type !== 'Available')
  const status = {
    ...rest,
    // Kubernetes omits the other counts when they are 0.
    ...(workload.kind === 'StatefulSet' && { availableReplicas: 0 }),
    ...(workload.kind === 'DaemonSet' && { numberReady: 0 }),
    ...(workload.kind === 'Job' && { ready: 0 }),
    ...(kept.length > 0 && { conditions: kept }),
  }
  return { ...workload, status }
}
