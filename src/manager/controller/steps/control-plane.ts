/** Reconcile step: starts the control plane, or applies changed settings to the running one. */
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import { StaleStateError } from '../../../cluster/storage/revision-check.ts'
import { getEngineName } from '../../api/engine-name.ts'
import type { ControlPlane, ControlPlaneSpec } from '../../engines/engine.ts'
import { computeDigest } from '../../init/content.ts'
import { toApiServerAddress } from '../../networking/address.ts'
import { listClusterDomains } from '../../networking/dns-settings.ts'
import { addRecoveryAdvice, getRecoveryDecision, RecoveryRequiredError } from '../../state/recovery.ts'
import { keyOf } from '../../state/registry.ts'
import { resolveAuthenticationAndAudit } from '../authentication-audit.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { listIssuerNames, resolveIssuer } from '../issuer.ts'
import { listServerNames } from '../kubeconfig-formats.ts'
import { getPauseStart } from '../pause-status.ts'
import type { RunningCluster } from '../tracker.ts'
import { findPublishedPort, listHostNames, type ApiAddresses } from './expose.ts'
import { placeControlPlane } from './place.ts'
import type { ResolvedSettings } from './validate.ts'
import { findSeenRevision } from '../../state/outdated.ts'

export type ConfiguredControlPlane = Pick<RunningCluster, 'plane' | 'controlPlaneFingerprint'>

/** Lets the engine create the storage of a new cluster while the host Service is being created. */
export function prewarmControlPlane({ engine }: ReconcileContext, { object, state, running }: Reconciliation): void {
  if (
    running === undefined &&
    state.state === 'new' &&
    object.spec.from === undefined &&
    object.spec.nodes !== 'own' &&
    object.spec.serviceCIDR === undefined &&
    getEngineName(object) === 'packed'
  )
    engine.prewarm(state.id)
}

/** @throws InvalidSpecError, RecoveryRequiredError */
export async function ensureControlPlane(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings,
  addresses: ApiAddresses,
  backup: RestoreSource | undefined,
): Promise<ConfiguredControlPlane> {
  const { object, state, running } = current
  const spec = await placeControlPlane(context, current, buildSpec(context, current, settings, addresses))
  const controlPlaneFingerprint = JSON.stringify([
    spec.engine,
    spec.pod,
    object.spec.authentication,
    settings.authenticationText && computeDigest(settings.authenticationText),
    object.spec.audit,
    spec.names,
    spec.serviceAccountIssuer,
    spec.pods,
    spec.ownNodes,
    spec.storeLimit,
  ])
  if (running !== undefined && running.controlPlaneFingerprint !== controlPlaneFingerprint) {
    const isStillRunning = await context.engine.configure(spec)
    if (isStillRunning) running.controlPlaneFingerprint = controlPlaneFingerprint
    else {
      context.tracker.detach(state.id)
      current.running = undefined
    }
  }
  const plane =
    current.running?.plane ?? (await start(context, current, { ...spec, ...(backup && { incoming: backup }) }))
  return { plane: await rotateCredentials(context, current, spec, plane), controlPlaneFingerprint }
}

/** A restart applies a new version. It also ends the watches and streams that were opened with the old certificate. */
async function rotateCredentials(
  context: ReconcileContext,
  current: Reconciliation,
  spec: ControlPlaneSpec,
  plane: ControlPlane,
): Promise<ControlPlane> {
  const version = spec.credentialsVersion
  if (version === undefined || version === plane.credentialsVersion) return plane
  await context.tracker.stop(spec.stateId, 'restart')
  current.running = undefined
  const restarted = await start(context, current, spec)
  if (restarted.credentialsVersion === version) return restarted
  throw new Error("spec.credentialsVersion: the control plane's pod is too old to apply it; upgrade the installation")
}

function buildSpec(
  context: ReconcileContext,
  { object, owner, state }: Reconciliation,
  { authenticationText, isolation, rules, dns }: ResolvedSettings,
  { service, exposure }: ApiAddresses,
): ControlPlaneSpec {
  const { exposures, syncer, statusWriter } = context
  const { nodes, storeLimit } = object.spec
  const mixed = nodes === 'mixed'
  const serviceAccountIssuer = resolveIssuer(object)
  return {
    stateId: state.id,
    ...owner,
    engine: getEngineName(statusWriter.getLatest(object)),
    names: [
      ...listHostNames(context, { service, exposure }),
      ...exposures.listAddresses(state.id),
      ...listServerNames(object.spec.kubeconfigSecrets, owner),
      ...listIssuerNames(serviceAccountIssuer),
      ...listClusterDomains(dns.status).map((domain) => `kubernetes.default.svc.${domain}`),
    ],
    serviceAccountIssuer,
    credentialsVersion: object.spec.credentialsVersion,
    serviceIp: service.addresses[0],
    serviceCidr: object.spec.serviceCIDR,
    storeLimit,
    resources: object.spec.controlPlaneResources,
    ...((nodes === 'own' || mixed) && { ownNodes: toApiServerAddress(exposure?.endpoint), mixed }),
    pods: {
      isolation,
      rules,
      ...(isolation.quota !== undefined && { overheads: syncer.overheads }),
    },
    ...resolveAuthenticationAndAudit(object.spec, authenticationText, serviceAccountIssuer),
  }
}

/** Starts a control plane, unless its state is older than a revision that the status or the host objects record. */
async function start(
  { engine, syncer, statusWriter, volatile, storePlace, coordinator, services, now }: ReconcileContext,
  { object, owner, state: { id, state } }: Reconciliation,
  spec: ControlPlaneSpec,
): Promise<ControlPlane> {
  const revision = findSeenRevision(syncer, object, id)
  // An in-memory state starts empty in every process, which is not a data loss.
  const mayBeOlder =
    spec.incoming !== undefined || volatile || state === 'lost' || getRecoveryDecision(object) !== undefined
  const older = mayBeOlder ? 'accept' : 'refuse'
  const pausedAt = object.spec.nodes === 'own' ? undefined : getPauseStart(statusWriter.getLatest(object))
  const proxy = await coordinator.ports.open(keyOf(object), async () => {
    const published = findPublishedPort(services, object)
    if (published > 0 || state !== 'kept' || spec.incoming !== undefined) return published
    return (await engine.readIdentity(id, { name: owner.name, addresses: [], now: now() }))?.port ?? 0
  })
  try {
    const seen = revision > 0 && { seen: { revision, older } as const }
    return await engine.ensure({
      ...spec,
      ...seen,
      proxy,
      ...(pausedAt !== undefined && { pausedAt }),
    })
  } catch (error) {
    if (!(error instanceof StaleStateError)) throw error
    throw new RecoveryRequiredError('StateOutdated', addRecoveryAdvice(error.message, storePlace))
  }
}
