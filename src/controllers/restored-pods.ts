/**
 * Marks the pods that a resume, a fork or a restore has made pending again. Their second start exists only because of
 * Tenantry, so it must not wait for the tenant's webhooks, whose servers are among these pods.
 *
 * The mark is a condition, because the author of a pod can set any metadata but no status.
 */
import type { KubeObject } from '../machinery/object.ts'

/** The syncer removes the condition with the status that makes the pod ready or finished. */
export const RESTORED_CONDITION = { type: 'tenantry.dev/Restored', status: 'True' } as const

export function isRestored(pod: KubeObject): boolean {
  const { conditions = [] } = (pod['status'] ?? {}) as { conditions?: readonly { readonly type: string }[] }
  return conditions.some(({ type }) => type === RESTORED_CONDITION.type)
}
