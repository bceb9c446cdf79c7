/** The kinds of objects in an installation. Never remove a kind: upgrades must find the objects of earlier versions. */
import type { Resource } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { workloads } from '../controllers/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { DELETION_POLICY_NAME } from '../manager/escalation/deletion-policy.ts'
import { FORK_POLICY_NAME } from '../manager/escalation/fork-policy.ts'
import { BINDINGS, POLICIES, POLICY_NAME } from '../manager/escalation/policy.ts'

export interface InstalledKind {
  readonly resource: Resource
  /** The data that deleting such an object would destroy. It is deleted only on explicit request. */
  readonly holds?: string
  /** Whether the installation also creates such objects outside its own namespace. */
  readonly anywhere?: true
}

const servicemonitors: Resource = {
  group: 'monitoring.coreos.com',
  version: 'v1',
  resource: 'servicemonitors',
  kind: 'ServiceMonitor',
  namespaced: true,
}

/** In deletion order: workloads first, and the objects that they depend on last. */
export const INSTALLED_KINDS: readonly InstalledKind[] = [
  { resource: servicemonitors },
  { resource: { ...servicemonitors, resource: 'prometheusrules', kind: 'PrometheusRule' } },
  { resource: workloads.statefulsets },
  { resource: resources.deployments },
  { resource: workloads.daemonsets },
  { resource: resources.podtemplates },
  { resource: resources.networkpolicies },
  { resource: resources.poddisruptionbudgets },
  { resource: resources.resourcequotas },
  { resource: resources.services },
  { resource: resources.clusterrolebindings },
  { resource: resources.clusterroles },
  { resource: resources.rolebindings, anywhere: true },
  { resource: resources.roles, anywhere: true },
  { resource: resources.serviceaccounts },
  { resource: resources.secrets },
  { resource: resources.configmaps },
  { resource: resources.priorityclasses },
  { resource: resources.persistentvolumeclaims, holds: 'the state of all virtual clusters' },
  { resource: resources.customresourcedefinitions, holds: 'all objects of its kind' },
  { resource: BINDINGS },
  { resource: POLICIES },
]

/** @throws Error for a kind that is not in the table */
export function getInstalledKind(object: KubeObject): InstalledKind {
  const found = INSTALLED_KINDS.find(({ resource }) => resource.kind === object.kind)
  if (found === undefined) throw new Error(`${object.kind} is missing from the table of installed kinds`)
  return found
}

/** Reports whether an object is one of the policies and bindings that are installed and kept with the CRD. */
export function isEscalationPolicy({ kind, metadata }: KubeObject): boolean {
  return (
    (kind === POLICIES.kind || kind === BINDINGS.kind) &&
    [POLICY_NAME, FORK_POLICY_NAME, DELETION_POLICY_NAME].includes(metadata.name!)
  )
}

/** Formats an object for messages: `StatefulSet tenantry/tenantry`. */
export function formatObjectRef({ kind, metadata: { namespace, name } }: KubeObject): string {
  return `${kind!} ${namespace === undefined ? '' : `${namespace}/`}${name!}`
}
