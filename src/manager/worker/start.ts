/** The steps of a manager's start, in their order. */
import { waitForPoll } from '../../client/batches.ts'
import { createEventRecorder } from '../../client/events.ts'
import { listClusters } from '../../syncer/host/inventory.ts'
import { startAuditLogCleanup } from '../controller/audit-logs.ts'
import { HostHistory } from '../controller/expiry/host-history.ts'
import { UptimeCounter } from '../controller/expiry/uptime.ts'
import { ClusterOwnership } from '../leader-election/ownership.ts'
import { KubeconfigExports } from '../runtime/kubeconfigs/exports.ts'
import { watchKubeconfigs } from '../runtime/kubeconfigs/secret.ts'
import { Reconciler } from '../controller/reconciler.ts'
import { needsReconcile, toOwner, type RunIfHeld } from '../controller/queue.ts'
import {
  clearStaleEndpoints,
  reopenPort,
  finishDeletion,
  resumeDeletions,
  warnAboutOrphans,
} from '../controller/startup.ts'
import { StateRegistry } from '../state/registry.ts'
import { ReferencedObjects } from '../runtime/settings/referenced-objects.ts'
import { findStrayShards } from '../replicas/host-caches.ts'
import { ShardWorkload } from '../controller/workload.ts'
import { createBackupScheduler } from '../controller/scheduled-backups.ts'
import type { ReconcileContext } from '../runtime/context.ts'
import { StatusWriter } from '../runtime/status-writer.ts'
import { startLoadSampling } from '../controller/load-sampling.ts'
import { startUsageUpdates } from '../controller/usage-status.ts'
import { getUid } from '../api/ids.ts'
import { watchVirtualClusters } from '../api/informer.ts'
import { readHostId } from '../state/host-id.ts'
import { serveOrphanRequests } from '../state/orphan-requests.ts'
import { installWithJob } from '../init/helm-job.ts'
import { createLocalInstaller } from '../init/helm-local.ts'
import type { InstallChart } from '../init/helm.ts'
import { Standby } from '../ports/standby.ts'
import { ValidSpecs } from '../state/valid-specs.ts'
import { holdOwnStates, omitDepartedClusters } from './host-caches.ts'
import type { ManagerParts } from './parts.ts'

/** Events are delayed so that they do not compete with the writes that a user is waiting for. */
const EVENT_DELAY_MS = 100

/** @throws LeaseHeldError if a manager with a different data directory holds the Lease */
export async function startManager(parts: ManagerParts): Promise<void> {
  const { engines, storage, store, host, log } = parts.options
  const { coordinator, shutdown } = parts
  const { signal, step } = shutdown
  await parts.member.join(shutdown, async () => parts.options.watchdog?.start(parts.leadership.leaseDurationMs))
  const { namespace } = parts.leadership
  await step(parts.replication?.start(() => parts.enqueueAll(parts.dns.listOwners())))
  await step(
    Promise.all([
      parts.syncer.start(),
      parts.classes.start(),
      ...Object.values(engines).map((engine) => engine.open(parts.host)),
    ]),
  )
  const informer = watchVirtualClusters(parts.host)
  parts.informer = informer
  await step(Promise.all([informer.ready(), parts.services.ready(), parts.activator.slices.ready()]))
  const hostObjects = await step(parts.syncer.listAllHostObjects())
  const onHost = listClusters(hostObjects)
  const entries = coordinator.registry
  const uptime = new UptimeCounter(entries, parts.options.clock)
  const history =
    parts.options.tracksHostHistory === true
      ? new HostHistory({ ...parts.options, host: parts.host, namespace, entries, virtualClusters: informer })
      : undefined
  // This and several later steps each read all virtual clusters.
  await step(waitForPoll())
  const states = await step(
    StateRegistry.open({
      entries,
      listStoredIds: () => storage.listStoredIds(),
      virtualClusters: informer,
      onHost,
      hasHostObjects: (id) => parts.syncer.hasHostObjects(id),
      hostId: await step(readHostId(host, namespace)),
      namespaces: host.namespaces,
      hasService: (owner) => parts.services.has(owner, 'api'),
      arrived: (id) => parts.transfers.hasUpload(id),
    }),
  )
  parts.states = states
  parts.syncer.shards?.pin(findStrayShards(hostObjects, states))
  const { worker } = coordinator
  if (worker?.kind === 'dedicated') await step(holdOwnStates(parts.syncer, worker.name, hostObjects, states))
  if (worker?.kind === 'shared')
    shutdown.add('intake', omitDepartedClusters(parts.syncer, coordinator.shards, informer, states))
  await step(parts.syncer.holdShards([]))
  const ownership = new ClusterOwnership(parts.options.host, parts.leadership)
  const statusWriter = new StatusWriter({
    host: parts.host,
    ownership,
    virtualClusters: informer,
    now: () => parts.options.clock.now(),
  })
  const recordEvent = createEventSink(parts)
  const reconciler = createReconciler(parts, states, ownership, statusWriter, recordEvent)
  parts.reconciler = reconciler
  const startup = { virtualClusters: informer, states, log }
  const resume = (selects: (cluster: string) => boolean): Promise<void> => {
    const runIfSelected: RunIfHeld = (cluster, work) => (selects(cluster) ? parts.runIfHeld(cluster, work) : undefined)
    for (const deletion of resumeDeletions(startup, reconciler, parts.services, runIfSelected))
      parts.queue.trackDeletion(deletion)
    const isGone = (cluster: string): boolean =>
      selects(cluster) && !informer.get(...(cluster.split('/') as [string, string]))
    void parts.activator.deleteAbandoned(isGone, signal)
    return clearStaleEndpoints(startup, parts.services, namespace, signal, selects)
  }
  await step(waitForPoll())
  warnAboutOrphans(startup, onHost)
  await step(waitForPoll())
  shutdown.add(
    'intake',
    serveOrphanRequests({
      host: parts.host,
      namespace,
      store,
      states,
      log,
      runIfHeld: parts.runIfHeld,
      finishDeletion: async (tombstone, moving) => {
        const deletion = finishDeletion(startup, reconciler, parts.services, tombstone, moving)
        parts.queue.trackDeletion(
          deletion.then(
            (owner) => parts.enqueue(owner),
            () => undefined,
          ),
        )
        await deletion
      },
    }),
  )
  const backups = createBackupScheduler({
    store,
    host: parts.host,
    transfers: parts.transfers,
    backupDir: parts.options.backupDir,
    egress: parts.options.egress,
    runtimes: parts.runtimes,
    statusWriter,
    identity: parts.leadership.namespace,
    replica: coordinator.name,
    runIfHeld: parts.runIfHeld,
    isHeld: (cluster) => coordinator.shards.isServing(coordinator.shards.getUnit(cluster)),
    clock: parts.options.clock,
    log,
    event: recordEvent,
  })
  parts.backups = backups
  shutdown.add('work', () => backups.stop())
  await step(waitForPoll())
  let isReplaying = true
  const changes = informer.onEvent((event) => {
    statusWriter.observe(event.object)
    backups.observe(event)
    parts.transfers.awaiting.observe(event)
    if (isReplaying) return
    const stateId = parts.runtimes.findByUid(getUid(event.object))?.id
    const writer = { stateId, identity: parts.leadership.namespace, replica: coordinator.name }
    if (needsReconcile(event, writer)) parts.enqueue(toOwner(event.object))
  })
  isReplaying = false
  shutdown.add(
    'intake',
    changes,
    parts.services.onChange((owner) => {
      if (informer.get(owner.namespace, owner.name) !== undefined) parts.enqueue(owner)
    }),
    parts.activator.slices.onChange((cluster) => parts.runtimes.findByKey(cluster)?.enqueue()),
    watchKubeconfigs(parts.host, (owner, text) => {
      const object = informer.get(owner.namespace, owner.name)
      if (object !== undefined && !reconciler.isKubeconfigCurrent(object, text)) parts.enqueue(owner)
    }),
  )
  shutdown.add('intake', startAuditLogCleanup({ ...parts.options, virtualClusters: informer }))
  const leaseDurationMs = parts.leadership.leaseDurationMs
  parts.queue.start(parts.options.workers ?? 64, { reconciler, virtualClusters: informer, leaseDurationMs })
  const usage = { virtualClusters: informer, runtimes: parts.runtimes, statusWriter, syncer: parts.syncer }
  shutdown.add('intake', startUsageUpdates({ ...usage, clock: parts.options.clock, log }))
  shutdown.add('intake', startLoadSampling({ ...usage, clock: parts.options.clock, transfers: parts.transfers }))
  await step(waitForPoll())
  await coordinator.activate(
    new ShardWorkload({
      virtualClusters: informer,
      shards: coordinator.shards,
      clock: parts.options.clock,
      queue: parts.queue,
      runtimes: parts.runtimes,
      states,
      services: parts.services,
      transfers: parts.transfers,
      syncer: parts.syncer,
      reopenPort: (object) => reopenPort(object, parts.services, coordinator),
      resume,
      onHolderChange: (object) => backups.observe({ type: 'update', object }),
      startSingletons: () => parts.startSingletons(informer, uptime, history),
      stopSingletons: () => parts.stopSingletons(),
    }),
  )
}

function createEventSink({ host, options: { clock, log } }: ManagerParts): ReconcileContext['event'] {
  const recorder = createEventRecorder(host, {
    component: 'tenantry-manager',
    now: () => clock.now(),
    // Frequent sleeps must not displace a warning.
    limitsPerReason: true,
    onDrop: ({ metadata: { namespace, name } }, event) =>
      log.info(`virtual cluster ${namespace!}/${name!} has too many events, so this one is only logged`, {
        ...event,
      }),
    onError: (error) => log.debug('cannot record an event', { error: String(error) }),
  })
  return (object, type, reason, message, action) =>
    void clock.after(EVENT_DELAY_MS, () => recorder.record(object, { type, reason, message, action }))
}

function createReconciler(
  parts: ManagerParts,
  states: StateRegistry,
  ownership: ClusterOwnership,
  statusWriter: StatusWriter,
  event: ReconcileContext['event'],
): Reconciler {
  const { engines, storage, unloader, budget, egress, fairShare, log, clock, volatile } = parts.options
  let installLocally: InstallChart | undefined
  const now = () => clock.now()
  const host = parts.host
  return new Reconciler({
    clock,
    log,
    egress,
    services: parts.services,
    isolation: parts.options.isolation,
    address: parts.options.address ?? '127.0.0.1',
    dns: parts.dns,
    activator: parts.activator,
    referenced: new ReferencedObjects(host, budget.charges),
    kubeconfigs: new KubeconfigExports({
      host,
      clock,
      signal: parts.shutdown.signal,
      enqueue: (one) => parts.enqueue(one),
    }),
    classes: parts.classes,
    trials: parts.trials,
    copies: parts.copies,
    store: parts.options.store,
    storePlace: parts.options.isReplica ? 'database' : 'data directory',
    budget,
    unloader,
    runtimes: parts.runtimes,
    host,
    engines,
    storage,
    states,
    specs: new ValidSpecs(parts.coordinator.registry),
    ownership,
    statusWriter,
    transfers: parts.transfers,
    volatile,
    syncer: parts.syncer,
    now,
    signal: parts.shutdown.signal,
    coordinator: parts.coordinator,
    // Helm runs in a Job if pods can reach the API servers, and on this machine otherwise.
    installChart: parts.services.reachable
      ? installWithJob
      : (...all) => (installLocally ??= createLocalInstaller(budget.memoryLimitBytes, egress))(...all),
    createStandby(id, settings, onWake) {
      const onError = (error: unknown): void => log.error('a connection failed', { cluster: id, error: String(error) })
      return new Standby({ id, fairShare, clock, onWake, onError }, settings)
    },
    enqueue: (owner, delayMs) => (delayMs === undefined ? parts.enqueue(owner) : parts.queue.addAfter(owner, delayMs)),
    countEngineMove: parts.options.countEngineMove,
    countExit: parts.options.countExit,
    event,
  })
}
