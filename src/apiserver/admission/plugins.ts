/** The chain of an embedded cluster, in upstream's order. */
import { randomUUID } from 'node:crypto'
import type { RuleSource } from '../authz/rbac.ts'
import {
  certificateApproval,
  certificateRequester,
  certificateSigning,
  certificateSubjectRestriction,
  podCertificateSigning,
  clusterTrustBundleAttest,
} from './certificates.ts'
import type { QuotaLedger } from '../cluster-quota/ledger.ts'
import { clusterQuotaPlugin } from '../cluster-quota/plugin.ts'
import type { Dialer } from '../dial/contract.ts'
import { runsOnOwnNodes } from '../mixed-nodes.ts'
import type { AdmissionPlugin } from './contract.ts'
import { defaultIngressClass } from './defaults/ingress-class.ts'
import { defaultStorageClass } from './defaults/storage-class.ts'
import { defaultTolerationSeconds } from './defaults/toleration-seconds.ts'
import { limitRanger } from './limit-ranger.ts'
import { mirroredObjects } from './mirrored/plugin.ts'
import { namespaceLifecycle } from './namespace-lifecycle.ts'
import { nodeDeclaredFeatureValidator } from './node-declared-features.ts'
import { nodeRestriction } from './node-restriction/plugin.ts'
import { deviceAdminAccess } from './device-admin-access.ts'
import { deviceStatus } from './device-status.ts'
import { podGuard, type PodGuard } from './pod-guard.ts'
import { podResizeValidator } from './pod-resize.ts'
import { podTopologyLabels } from './pod-topology-labels.ts'
import { persistentVolumeClaimResize } from './pvc-resize.ts'
import { mutatingAdmissionPolicy } from './policies/mutating-plugin.ts'
import { policyReadAccess } from './policies/read-access.ts'
import { validatingAdmissionPolicy } from './policies/validating-plugin.ts'
import { podSecurity } from './pod-security.ts'
import { priority } from './priority.ts'
import { rbacEscalation } from './rbac-escalation.ts'
import { resourceQuota } from './resource-quota.ts'
import { runtimeClass } from './runtime-class.ts'
import { serviceAccount } from './service-account.ts'
import { storageObjectInUseProtection } from './storage-protection.ts'
import { ownNodes } from './own-nodes.ts'
import { taintNodesByCondition } from './taint-nodes.ts'
import { WebhookCaller } from './webhooks/call.ts'
import { mutatingWebhooks } from './webhooks/mutating.ts'
import { validatingWebhooks } from './webhooks/validating.ts'

export interface PluginOptions {
  /** Resolves the rules of roles for the escalation check. @default no check: only for clusters without RBAC */
  readonly rules?: RuleSource
  /** Whether the controller that removes storage finalizers is running. @default false */
  readonly storageProtection?: boolean
  /** The dialer for webhook calls. @default webhooks are not called */
  readonly dialer?: Dialer
  /** Pod restrictions that override the cluster's own policies. @default only the cluster's policies apply */
  readonly podGuard?: () => PodGuard | undefined
  /** The cluster-wide quota. @default only the cluster's ResourceQuotas apply */
  readonly ledger?: QuotaLedger
  /** Whether the cluster has its own nodes in addition to the host's, see ../mixed-nodes.ts. @default false */
  readonly mixed?: boolean
  /** Milliseconds since the epoch. @default the system's clock */
  readonly now?: () => number
}

export function defaultPlugins(options: PluginOptions): readonly AdmissionPlugin[] {
  const { rules, storageProtection = false, dialer, podGuard: guard, ledger, mixed = false, now = Date.now } = options
  const caller = dialer === undefined ? undefined : new WebhookCaller({ dialer, uuid: randomUUID })
  return [
    namespaceLifecycle,
    limitRanger((object) => (mixed && runsOnOwnNodes(object) ? undefined : ledger?.limits)),
    serviceAccount,
    nodeRestriction,
    taintNodesByCondition,
    ...(mixed ? [ownNodes] : []),
    ...(guard === undefined ? [] : [podGuard(guard), mirroredObjects]),
    podSecurity,
    priority,
    defaultTolerationSeconds,
    defaultStorageClass,
    ...(storageProtection ? [storageObjectInUseProtection] : []),
    persistentVolumeClaimResize,
    runtimeClass,
    certificateRequester,
    certificateApproval,
    certificateSigning,
    podCertificateSigning,
    clusterTrustBundleAttest,
    certificateSubjectRestriction,
    defaultIngressClass,
    podTopologyLabels,
    nodeDeclaredFeatureValidator,
    podResizeValidator,
    mutatingAdmissionPolicy,
    ...(caller === undefined ? [] : [mutatingWebhooks(caller)]),
    ...(rules === undefined ? [] : [rbacEscalation(rules)]),
    policyReadAccess,
    deviceAdminAccess,
    deviceStatus,
    validatingAdmissionPolicy,
    ...(caller === undefined ? [] : [validatingWebhooks(caller)]),
    resourceQuota(now),
    ...(ledger === undefined ? [] : [clusterQuotaPlugin(ledger)]),
  ]
}
