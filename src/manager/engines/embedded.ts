/** Applies the settings of a control plane to an embedded cluster, in the manager's process or in a dedicated one. */
import type { AuditOutput } from '../../apiserver/audit/record.ts'
import type { Cluster, ClusterFacts, ClusterOptions } from '../../cluster/contract.ts'
import type { Runtime } from '../../cluster/runtime/runtime.ts'
import { simulatedNodes } from '../../cluster/simulated.ts'
import { hostControllers, mixedControllers, virtualControllers } from '../../controllers/controller-sets.ts'
import { equalJson } from '../../machinery/equality.ts'
import { createPodGuard } from '../../syncer/resources/pod/guard.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import type { ControlPlaneSpec, StartSpec } from './engine.ts'
import type { HostAccess, SharedSettings } from './options.ts'

export interface ClusterParts {
  readonly runtime: Runtime
  readonly settings: SharedSettings
  readonly host: HostAccess
  readonly audit: AuditOutput
}

export function buildClusterOptions(spec: StartSpec, { runtime, settings, host, audit }: ClusterParts): ClusterOptions {
  return {
    ...settings,
    runtime,
    id: getKeyspaceId(spec.stateId),
    name: spec.name,
    ...(spec.seen !== undefined && { seen: spec.seen }),
    ...(spec.incoming !== undefined && { incoming: spec.incoming }),
    ...(spec.pausedAt !== undefined && { pausedAt: spec.pausedAt }),
    proxy: spec.proxy,
    names: spec.names,
    serviceAccountIssuer: spec.serviceAccountIssuer,
    credentialsVersion: spec.credentialsVersion,
    tokenGrants: spec.tokenGrants,
    ignoredClients: spec.ignoredClients,
    lazyStart: true,
    ...(spec.authentication !== undefined && { authentication: spec.authentication }),
    audit: spec.audit && { policy: spec.audit, output: audit },
    // Tenants must not reach everything that this process can reach.
    egress: settings.egress ?? {},
    ...(isOnHost(spec) ? buildHostOptions(spec, host) : buildOwnNodesOptions(runtime.now)),
    ...(spec.mixed === true && { mixed: true }),
    ...(spec.ownNodes !== undefined &&
      spec.ownNodes !== 'here' && { advertiseAddress: spec.ownNodes.host, advertisePort: spec.ownNodes.port }),
  }
}

/** Applies the settings that need no restart. */
export async function applySettings(cluster: Cluster, spec: ControlPlaneSpec, audit: AuditOutput): Promise<void> {
  cluster.setTokenGrants(spec.tokenGrants)
  cluster.setIgnoredClients(spec.ignoredClients)
  await cluster.setNames(spec.names)
  await cluster.setServiceAccountIssuer(spec.serviceAccountIssuer)
  cluster.setPodGuard(isOnHost(spec) ? createPodGuard(spec.pods) : undefined)
  cluster.setAuthentication(spec.authentication)
  cluster.setAudit(spec.audit && { policy: spec.audit, output: audit })
}

type StartSettings = Pick<ControlPlaneSpec, 'engine' | 'kubernetes' | 'pod' | 'ownNodes' | 'credentialsVersion'>

/** Whether the settings differ in a field that applies only at a start. */
export function needsRestart(started: StartSettings, next: StartSettings): boolean {
  return (
    started.engine !== next.engine ||
    !equalJson(started.kubernetes, next.kubernetes) ||
    started.pod !== next.pod ||
    JSON.stringify(started.ownNodes) !== JSON.stringify(next.ownNodes) ||
    (next.credentialsVersion !== undefined && next.credentialsVersion !== started.credentialsVersion)
  )
}

/** Whether any of the cluster's pods run on the host. */
const isOnHost = ({ ownNodes, mixed }: ControlPlaneSpec): boolean => ownNodes === undefined || mixed === true

type NodeOptions = Partial<ClusterOptions> & Pick<ClusterOptions, 'logs'>

function buildHostOptions(spec: ControlPlaneSpec, host: HostAccess): NodeOptions {
  const range = spec.serviceCidr ?? host.serviceRange
  return {
    serviceIp: spec.serviceIp,
    podGuard: createPodGuard(spec.pods),
    lazyControllers: spec.mixed === true ? mixedControllers : virtualControllers,
    vacant: host.vacant,
    services: host.connections.services,
    serviceHost: host.serviceHost,
    ownsServiceCidr: spec.serviceCidr !== undefined,
    ...(range !== undefined && { serviceCidr: range }),
    logs: host.logs,
    hostPods: host.connections,
  }
}

function buildOwnNodesOptions(now: () => number): NodeOptions {
  return {
    controllers: (facts: ClusterFacts) => hostControllers({ ...facts, nodes: 0, bootstrapSigner: true }),
    ...simulatedNodes(now),
  }
}
