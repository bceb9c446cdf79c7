/** Starts the control plane, or applies changed settings to the running one. */
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import type { ApiProxy } from '../../../cluster/contract.ts'
import { StaleStateError } from '../../../cluster/storage/revision-check.ts'
import { mayRunPacked } from '../../api/engine-name.ts'
import { fingerprintFields, IMMUTABLE_FIELDS, listFields } from '../../api/fields.ts'
import { readSavedPort } from '../../backup/saved-port.ts'
import type { ControlPlaneSpec } from '../../engines/engine.ts'
import { encodeSpec } from '../../engines/remote/protocol.ts'
import { computeDigest } from '../../init/content.ts'
import type { Target } from '../../lifecycle/target.ts'
import { toApiServerAddress } from '../../networking/address.ts'
import { listClusterDomains } from '../../networking/dns-settings.ts'
import { findSeenRevision } from '../../state/outdated.ts'
import { addRecoveryAdvice, RecoveryRequiredError } from '../../state/recovery.ts'
import type { ClusterRuntime, Running } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { listServerNames } from '../kubeconfigs/formats.ts'
import { listIssuerNames } from '../settings/issuer.ts'
import { findPublishedPort, listHostNames, type ApiAddresses } from './expose.ts'
import { deleteControlPlanePods } from './release.ts'

const EFFECTIVE_FIELDS = listFields('effect', 'configure', 'restart', 'resync')

export interface StartInputs {
  readonly settings: ResolvedSettings
  readonly addresses: ApiAddresses
  readonly proxy: ApiProxy
  readonly backup?: RestoreSource | undefined
}

/** Creates the keyspace of a new cluster while the host Service is being created. */
export function prewarmControlPlane({ storage, engines }: ReconcileContext, { object, state }: Reconciliation): void {
  const { from, nodes, serviceCIDR, kubernetes } = object.spec
  const isPlain = state.state === 'new' && from === undefined && nodes !== 'own' && serviceCIDR === undefined
  if (
    isPlain &&
    !kubernetes?.version &&
    engines[mayRunPacked(object, undefined) ? 'packed' : 'dedicated'].traits.startsLazily
  )
    storage.prewarm(state.id)
}

/** A cluster without a claim keeps the port that its clients know, from the host or else from its data. */
export function openPort(
  { coordinator, services, storage, now }: ReconcileContext,
  { object, owner, state, runtime }: Reconciliation,
  backup?: RestoreSource,
): Promise<ApiProxy> {
  return coordinator.ports.open(runtime.key, async () => {
    const published = findPublishedPort(services, object)
    const isNewFork = object.status?.fork !== undefined && object.status.endpoint === undefined
    if (published > 0 || state.state !== 'kept' || isNewFork || runtime.running !== undefined) return published
    if (backup !== undefined) return readSavedPort(backup)
    return (await storage.readIdentity(state.id, { name: owner.name, addresses: [], now: now() }))?.port ?? 0
  })
}

/** Applies the settings to the control plane that runs, or replaces it. @throws RecoveryRequiredError, FlagsRejectedError */
export async function runControlPlane(
  context: ReconcileContext,
  current: Reconciliation,
  inputs: StartInputs,
  spec: ControlPlaneSpec,
): Promise<Running> {
  const { object, runtime } = current
  const fingerprint = computeDigest(
    JSON.stringify([encodeSpec(spec), fingerprintFields(object.spec, EFFECTIVE_FIELDS)]),
  )
  const { running } = runtime
  if (
    running !== undefined &&
    (running.fingerprint === fingerprint || (await running.plane.configure(spec)) === 'applied')
  ) {
    running.fingerprint = fingerprint
    return running
  }
  if (running !== undefined && running.engine !== spec.engine) {
    const message = `the control plane is moving from the ${running.engine} to the ${spec.engine} engine; API requests wait until its data is loaded`
    context.event(object, 'Normal', 'EngineChanging', message)
    runtime.target.announceMove(spec.engine)
  }
  await stopForStart(runtime)
  if (running?.plane.pod !== undefined && spec.pod === undefined) await deleteControlPlanePods(context, runtime.id)
  const started = await start(context, current, inputs, spec, fingerprint)
  // With `status.engine`, the event follows from the status and has the cause: see lifecycle/events.ts.
  const isInStatus = object.spec.engine === 'auto' && object.status?.engine !== undefined
  if (runtime.target.finishMove(spec.engine) && !isInStatus)
    context.event(object, 'Normal', 'EngineChanged', `the control plane is ${spec.engine}`)
  return started
}

export function stopForStart(runtime: ClusterRuntime): Promise<void> {
  if (runtime.state === 'Serving') runtime.enter('Starting')
  return runtime.stop()
}

export function buildSpec(
  context: ReconcileContext,
  { object, owner, runtime }: Reconciliation,
  { settings: { access, isolation, rules, dns }, addresses }: StartInputs,
  { engine, server }: Target,
): ControlPlaneSpec {
  const { nodes, storeLimit, credentialsVersion } = object.spec
  const mixed = nodes === 'mixed'
  return {
    stateId: runtime.id,
    ...owner,
    engine,
    kubernetes: server,
    names: [
      ...listHostNames(context, addresses),
      ...(runtime.running?.exposure.listAddresses() ?? []),
      ...listServerNames(object.spec.kubeconfigSecrets, owner),
      ...listIssuerNames(access.serviceAccountIssuer),
      ...listClusterDomains(dns.status).map((domain) => `kubernetes.default.svc.${domain}`),
    ],
    credentialsVersion,
    serviceIp: addresses.service.addresses[0],
    serviceCidr: object.spec.serviceCIDR,
    storeLimit,
    ignoredClients: object.spec.sleep?.ignoreClients,
    resources: object.spec.controlPlaneResources,
    ...((nodes === 'own' || mixed) && { ownNodes: toApiServerAddress(addresses.exposure?.endpoint), mixed }),
    pods: { isolation, rules, ...(isolation.quota !== undefined && { overheads: context.syncer.overheads }) },
    ...access,
  }
}

/** Starts a control plane, unless its state is older than a revision that the status or the host objects record. */
async function start(
  { engines, syncer, copies, transfers, volatile, storePlace }: ReconcileContext,
  { object, runtime, plan, state, signal }: Reconciliation,
  { proxy, backup }: StartInputs,
  spec: ControlPlaneSpec,
  fingerprint: string,
): Promise<Running> {
  const { engine, credentialsVersion } = spec
  const revision = findSeenRevision(syncer, object, runtime.id)
  // An in-memory state starts empty in every process, which is not a data loss.
  const mayBeOlder = backup !== undefined || volatile || state.state === 'lost' || plan.decision === 'apply'
  const stop = plan.state === 'Draining' || object.spec.nodes === 'own' ? undefined : plan.stop
  const complete = {
    ...spec,
    proxy,
    isOptional: runtime.target.autoChoice !== undefined,
    isBusy: runtime.target.autoChoice?.reason === 'Busy',
    ...(revision > 0 && { seen: { revision, older: mayBeOlder ? 'accept' : 'refuse' } as const }),
    // An API server that has failed to start may have consumed the upload before the previous one starts.
    ...(backup && transfers.hasUpload(runtime.id) && { incoming: backup }),
    ...(stop && { pausedAt: Date.parse(stop.since) }),
  }
  const applied = {
    engine,
    server: spec.kubernetes,
    fingerprint,
    immutableFingerprint: fingerprintFields(object.spec, IMMUTABLE_FIELDS),
  }
  const running = await runtime
    .start(() => engines[engine].start(complete, signal), applied)
    .catch((error: unknown) => {
      if (!(error instanceof StaleStateError)) throw error
      throw new RecoveryRequiredError('StateOutdated', addRecoveryAdvice(error.message, storePlace))
    })
  copies.release(runtime.id)
  if (credentialsVersion === undefined || credentialsVersion === running.plane.credentialsVersion) return running
  await runtime.stop()
  throw new Error("spec.credentialsVersion: the control plane's pod is too old to apply it; upgrade the installation")
}
