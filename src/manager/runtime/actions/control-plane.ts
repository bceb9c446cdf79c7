/** Starts the control plane, or applies changed settings to the running one. */
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import type { ApiProxy } from '../../../cluster/contract.ts'
import { StaleStateError } from '../../../cluster/storage/revision-check.ts'
import type { EngineName } from '../../api/auto-engine.ts'
import { mayRunPacked } from '../../api/engine-name.ts'
import { fingerprintFields, IMMUTABLE_FIELDS, listFields } from '../../api/fields.ts'
import type { UpstreamServer } from '../../api/kubernetes.ts'
import { isQuarantined } from '../../api/quarantine.ts'
import { readSavedPort } from '../../backup/saved-port.ts'
import type { ControlPlaneSpec } from '../../engines/engine.ts'
import { encodeSpec } from '../../engines/remote/protocol.ts'
import { computeDigest } from '../../init/content.ts'
import { toApiServerAddress } from '../../networking/address.ts'
import { listClusterDomains } from '../../networking/dns-settings.ts'
import { findSeenRevision } from '../../state/outdated.ts'
import { addRecoveryAdvice, RecoveryRequiredError } from '../../state/recovery.ts'
import type { Running } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { listServerNames } from '../kubeconfigs/formats.ts'
import { listIssuerNames } from '../settings/issuer.ts'
import { ensureEngine } from './auto-engine.ts'
import { findPublishedPort, listHostNames, type ApiAddresses } from './expose.ts'
import { deleteControlPlanePods } from './release.ts'
import { ensureServer, type Placed } from './server.ts'

const EFFECTIVE_FIELDS = listFields('effect', 'configure', 'restart', 'resync')

interface StartInputs {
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

/** @throws RecoveryRequiredError */
export function ensureControlPlane(
  context: ReconcileContext,
  current: Reconciliation,
  inputs: StartInputs,
): Promise<Placed> {
  reportExit(context, current)
  return ensureServer(context, current, inputs.settings, (server) =>
    ensureEngine(context, current, server, (engine) => runWith(context, current, inputs, server, engine)),
  )
}

/** A quick restart does not change the status, so only this shows a crash loop. */
function reportExit(context: ReconcileContext, { object, runtime }: Reconciliation): void {
  if (runtime.unreportedExit === undefined) return
  const { engine, reason } = runtime.unreportedExit
  runtime.unreportedExit = undefined
  context.countExit(engine)
  context.event(object, 'Warning', 'ControlPlaneExited', `the ${engine} control plane is restarting: ${reason}`)
}

/** What runs now keeps running until the pod of a dedicated control plane is ready. */
async function runWith(
  context: ReconcileContext,
  current: Reconciliation,
  inputs: StartInputs,
  server: UpstreamServer | undefined,
  engine: EngineName,
): Promise<Placed> {
  const { object, runtime } = current
  let spec = buildSpec(context, current, inputs, server, engine)
  const {
    pod,
    condition: podCondition,
    hasRejectedFlags,
  } = (await context.engines.dedicated.place(spec, runtime.running?.plane)) ?? {}
  const conditions = podCondition === undefined ? [] : [podCondition]
  // A pod has the containers of one API server.
  if (pod !== undefined)
    spec = { ...spec, pod, kubernetes: pod === runtime.running?.plane.pod ? runtime.running.server : server }
  else if (podCondition !== undefined && podCondition[2] !== 'NotInstalled') {
    // A quarantined cluster must leave the manager's process at once.
    if (runtime.running?.engine !== 'packed' || isQuarantined(object)) {
      if (runtime.state === 'Serving') runtime.enter('Starting')
      await runtime.stop()
      return {
        running: undefined,
        blocker: { reason: 'WaitingForPod', message: podCondition[3] },
        conditions,
        hasRejectedFlags,
      }
    }
    spec = { ...spec, engine: 'packed', kubernetes: undefined }
  }
  const fingerprint = computeDigest(
    JSON.stringify([encodeSpec(spec), fingerprintFields(object.spec, EFFECTIVE_FIELDS)]),
  )
  const { running } = runtime
  if (
    running !== undefined &&
    (running.fingerprint === fingerprint || (await running.plane.configure(spec)) === 'applied')
  ) {
    running.fingerprint = fingerprint
    return { running, conditions }
  }
  if (running !== undefined && running.engine !== spec.engine) {
    const message = `the control plane is moving from the ${running.engine} to the ${spec.engine} engine; API requests wait until its data is loaded`
    context.event(object, 'Normal', 'EngineChanging', message)
    runtime.announcedEngine = spec.engine
  }
  if (runtime.state === 'Serving') runtime.enter('Starting')
  await runtime.stop()
  if (running?.plane.pod !== undefined && pod === undefined) await deleteControlPlanePods(context, runtime.id)
  const started = await start(context, current, inputs, spec, fingerprint)
  // With `status.engine`, the event follows from the status and has the cause: see lifecycle/events.ts.
  const isInStatus = object.spec.engine === 'auto' && object.status?.engine !== undefined
  if (runtime.announcedEngine === spec.engine && !isInStatus)
    context.event(object, 'Normal', 'EngineChanged', `the control plane is ${spec.engine}`)
  runtime.announcedEngine = undefined
  return { running: started, conditions }
}

function buildSpec(
  context: ReconcileContext,
  { object, owner, runtime }: Reconciliation,
  { settings: { access, isolation, rules, dns }, addresses }: StartInputs,
  server: UpstreamServer | undefined,
  engine: EngineName,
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
    isOptional: runtime.autoEngine !== undefined,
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
