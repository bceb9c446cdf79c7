/** The {@link Actor} of each Kubernetes component that Tenantry stands in for, and the headers that transmit one. */
import type { Actor } from './contract.ts'

export const ACTOR_HEADER = 'tenantry-actor'
export const EXEMPT_HEADER = 'tenantry-exempt'

export const API_SERVER_ACTOR: Actor = { user: 'system:apiserver' }
export const CONTROLLER_MANAGER_ACTOR: Actor = { user: 'system:kube-controller-manager' }
export const SCHEDULER_ACTOR: Actor = { user: 'system:kube-scheduler' }
/** For a write that has no counterpart in Kubernetes. */
export const EXEMPT_ACTOR: Actor = { isExempt: true }

/** @param account the ServiceAccount that kube-controller-manager uses with `--use-service-account-credentials` */
export const toControllerActor = (account: string): Actor => ({ user: `system:serviceaccount:kube-system:${account}` })

export const toNodeActor = (node: string): Actor => ({ user: `system:node:${node}` })

export const exemptIf = (isExempt: boolean, actor: Actor = {}): Actor => (isExempt ? { ...actor, isExempt } : actor)

/** Returns alternating names and values. */
export const toActorHeaders = ({ user, isExempt }: Actor): string[] => [
  ...(user === undefined ? [] : [ACTOR_HEADER, user]),
  ...(isExempt === true ? [EXEMPT_HEADER, 'true'] : []),
]

export function parseActorHeaders(headers: Readonly<Record<string, string>>): Actor {
  const user = headers[ACTOR_HEADER]
  return exemptIf(headers[EXEMPT_HEADER] === 'true', user === undefined ? {} : { user })
}
