/** The user that admission and the audit log see for the writes of each controller: the one that it has in Kubernetes. */
import {
  API_SERVER_ACTOR,
  CONTROLLER_MANAGER_ACTOR,
  exemptIf,
  SCHEDULER_ACTOR,
  toControllerActor,
} from '../client/actors.ts'
import type { Actor } from '../client/contract.ts'

/** The ServiceAccount in kube-system, by the name of the controller. */
const ACCOUNTS: Readonly<Record<string, string>> = {
  'bootstrap-signer': 'bootstrap-signer',
  'certificate-approver': 'certificate-controller',
  'certificate-cleaner': 'certificate-controller',
  'certificate-signer': 'certificate-controller',
  'clusterrole-aggregation': 'clusterrole-aggregation-controller',
  cronjob: 'cronjob-controller',
  daemonset: 'daemon-set-controller',
  deployment: 'deployment-controller',
  disruption: 'disruption-controller',
  endpoints: 'endpoint-controller',
  endpointslice: 'endpointslice-controller',
  endpointslicemirroring: 'endpointslicemirroring-controller',
  'ephemeral-volume': 'ephemeral-volume-controller',
  'garbage-collector': 'generic-garbage-collector',
  horizontalpodautoscaler: 'horizontal-pod-autoscaler',
  job: 'job-controller',
  'legacy-serviceaccount-token-cleaner': 'legacy-service-account-token-cleaner',
  namespace: 'namespace-controller',
  'node-ranges': 'node-controller',
  'node-taints': 'node-controller',
  'persistentvolume-binder': 'persistent-volume-binder',
  'pod-gc': 'pod-garbage-collector',
  'pv-protection': 'pv-protection-controller',
  'pvc-protection': 'pvc-protection-controller',
  replicaset: 'replicaset-controller',
  replicationcontroller: 'replication-controller',
  'resource-claim': 'resource-claim-controller',
  resourcequota: 'resourcequota-controller',
  'root-ca': 'root-ca-cert-publisher',
  serviceaccount: 'service-account-controller',
  'silent-nodes': 'node-controller',
  'simulated-volumes': 'persistent-volume-binder',
  statefulset: 'statefulset-controller',
  'storage-version-migrator': 'storage-version-migrator-controller',
  'taint-eviction': 'node-controller',
  'token-cleaner': 'token-cleaner',
  'ttl-after-finished': 'ttl-after-finished-controller',
  'vac-protection': 'volumeattributesclass-protection-controller',
  'validatingadmissionpolicy-status': 'validatingadmissionpolicy-status-controller',
}

const CONTROLLER_ACTORS: ReadonlyMap<string, Actor> = new Map([
  ...Object.entries(ACCOUNTS).map(([name, account]) => [name, toControllerActor(account)] as const),
  ['scheduler', SCHEDULER_ACTOR],
  // The token controller has no ServiceAccount of its own.
  ['serviceaccount-token', CONTROLLER_MANAGER_ACTOR],
  ['flow-schema-status', API_SERVER_ACTOR],
  ['legacy-token-tracking', API_SERVER_ACTOR],
  // The address of the API server changes in a fork or a restored copy.
  ['kubernetes-service', exemptIf(true, API_SERVER_ACTOR)],
])

/** Simulated nodes and kubelets have no entry, because each of their writes names its node. */
export const getControllerActor = (name: string): Actor => CONTROLLER_ACTORS.get(name) ?? CONTROLLER_MANAGER_ACTOR
