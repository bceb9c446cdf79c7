/** Reconcile step: reports the outcome in the VirtualCluster's status and events. */
import { KUBERNETES_VERSION } from '../../../cluster/version.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { getNonDefaultRules } from '../../../syncer/policy/host-rules.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import {
  BACKUP_ENDPOINT_ANNOTATION,
  LOST_STATE_ANNOTATION,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from '../../api/virtual-cluster.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import { describeNamespaceScope } from '../../isolation/namespace-scope.ts'
import { describeSync } from '../../quarantine/condition.ts'
import type { RecoveryRequiredError } from '../../state/recovery.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { describeDns } from '../dns.ts'
import { reportExceededQuota } from '../quota-change.ts'
import { describeRules } from '../rules-status.ts'
import { observeSharedServices } from '../shared-services-status.ts'
import type { ApiAddresses, Publication } from './expose.ts'
import type { ResolvedSettings } from './validate.ts'

/** Waits until the endpoint is published and the state is durable, then sets the phase Running. */
export async function reportRunning(
  context: ReconcileContext,
  current: Reconciliation,
  { isolation, rules, withdrawnRules, dns }: ResolvedSettings,
  { exposure }: ApiAddresses,
  plane: ControlPlane,
  { endpoint, written }: Publication,
): Promise<void> {
  const { statusWriter } = context
  const customRules = getNonDefaultRules(rules)
  const { object, state } = current
  const wasStarted = current.running === undefined
  const secret = await written.catch((error: unknown) => {
    // The retry must count as a start too, so that it records the state.
    if (wasStarted) context.tracker.running.delete(state.id)
    throw error
  })

  const { status } = statusWriter.getLatest(object)
  const wasRunning = status?.phase === 'Running'
  const hasOwnNodes = object.spec.nodes === 'own'
  const { quota } = isolation
  if (wasRunning && !hasOwnNodes && quota !== undefined && !equalJson(status.isolation?.quota, quota))
    reportExceededQuota(plane.client, quota, context.now()).then(
      (message) => message !== undefined && context.event(object, 'Warning', 'QuotaExceeded', message),
      // The control plane has stopped in the meantime.
      () => undefined,
    )

  const observed = { revision: await plane.revision(), ...(context.volatile && { volatile: true }) }
  const previous = status?.state
  const { store, findings: storeConditions } = plane.describeStore()
  const { credentialsVersion } = plane
  const fields = {
    store,
    ...(!hasOwnNodes && { isolation }),
    ...(Object.keys(customRules).length > 0 && { rules: customRules }),
    ...(withdrawnRules !== undefined && { withdrawnRules }),
    ...(dns.status !== undefined && { dns: dns.status }),
    ...(current.init?.status && { init: current.init.status }),
    endpoint,
    version: KUBERNETES_VERSION,
    kubeconfigSecret: secret.name,
    ...(credentialsVersion !== undefined && { credentialsVersion }),
    state: previous !== undefined && previous.volatile === observed.volatile ? previous : observed,
  }
  const ruleConditions = await describeRules(context, current, rules, isolation)
  const scope = describeNamespaceScope(context.host)
  const initConditions = current.init?.conditions ?? []
  const serving = `the API server is serving at ${endpoint}`
  // These writes may be concurrent, because an annotation of the VirtualCluster already names the state.
  await Promise.all([
    wasStarted ? recordState(context, current) : undefined,
    statusWriter.updateStatus(object, 'Running', fields, [
      ...(initConditions.some(([type]) => type === 'Ready') ? [] : [['Ready', 'True', 'Serving', serving] as const]),
      ...initConditions,
      ...(current.exportCondition === undefined ? [] : [current.exportCondition]),
      hasOwnNodes
        ? [
            'Synced',
            'True',
            'OwnNodes',
            'pods run on the virtual cluster\'s own nodes, which join with "tenantry node-token"',
          ]
        : describeSync(status),
      ...storeConditions,
      ...(current.podCondition === undefined ? [] : [current.podCondition]),
      ...observeSharedServices(context, current, rules),
      ...ruleConditions,
      ...describeDns(context, object, dns),
      ...context.exposures.observe(state.id, { ...statusWriter.getLatest(object), spec: object.spec }, exposure, plane),
      ...(secret.copiesEnd === undefined ? [] : [describeRenewal(secret.name, secret.copiesEnd)]),
      ...(scope === undefined ? [] : [['Limited', 'True', 'NamedNamespaces', scope.restrictions] as const]),
    ]),
  ])
  if (!wasRunning) context.event(object, 'Normal', 'Running', serving)
  if (credentialsVersion !== undefined && credentialsVersion !== status?.credentialsVersion)
    context.event(
      object,
      'Normal',
      'CredentialsRotated',
      `only the admin kubeconfig in the Secret ${secret.name} is valid`,
    )
}

/** Sets the phase Waiting. The event is recorded only when the message changes. */
export function reportWaiting(
  context: ReconcileContext,
  object: VirtualCluster,
  { reason, message }: RecoveryRequiredError,
): Promise<void> {
  const isUploading = reason === 'Restoring' && context.transfers.isRestoreRequested(object)
  if (object.status?.conditions?.find(({ type }) => type === 'Ready')?.message !== message)
    context.event(object, isUploading ? 'Normal' : 'Warning', reason, message)
  return context.statusWriter.updateStatus(object, 'Waiting', {}, [['Ready', 'False', reason, message]])
}

export function reportFailure(context: ReconcileContext, object: VirtualCluster, error: unknown): Promise<void> {
  const message = error instanceof Error ? error.message : String(error)
  const reason = error instanceof InvalidSpecError ? 'Invalid' : 'Error'
  context.event(object, 'Warning', 'Failed', message)
  return context.statusWriter.updateStatus(object, 'Failed', {}, [['Ready', 'False', reason, message]])
}

/** Binds the state to the VirtualCluster, then removes the recovery and restore annotations that the start has fulfilled. */
async function recordState(
  { states, transfers, statusWriter }: ReconcileContext,
  { object, state }: Reconciliation,
): Promise<void> {
  await states.record(object, state.id)
  await statusWriter.removeAnnotations(object, [
    LOST_STATE_ANNOTATION,
    ...(transfers.isRestoreRequested(object) ? [TRANSFER_ANNOTATION, BACKUP_ENDPOINT_ANNOTATION] : []),
  ])
}

function describeRenewal(secret: string, end: string): ConditionUpdate {
  const message = `certificates were renewed: earlier copies of the kubeconfig expire at ${end}; get the new kubeconfig from the Secret ${secret}`
  return ['Renewed', 'True', 'CopiesEnd', message]
}
