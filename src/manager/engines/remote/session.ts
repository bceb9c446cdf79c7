/** The manager's side of one link. It begins with a loan of the keyspace and ends with the link. */
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { getHttp2Implementation } from '../../../apiserver/transport/http2-implementation.ts'
import { StaleStateError } from '../../../cluster/storage/revision-check.ts'
import type { Backend } from '../../../store/backend.ts'
import { memoryPressure } from '../../../store/pressure.ts'
import { serveBackend } from '../../../store/remote.ts'
import type { Account } from '../../memory/budget.ts'
import { buildGrant, followGrant } from '../../memory/grant.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import { createAuditLog } from '../audit-log.ts'
import type { StartSpec } from '../engine.ts'
import type { EngineOptions } from '../options.ts'
import { HostChannel } from './host-channel.ts'
import type { RemoteProcess } from './launcher.ts'
import { encodeSpec, type AdminCredentials, type ManagerCalls, type Started, type StartRequest } from './protocol.ts'

export interface SessionParts {
  readonly spec: StartSpec
  readonly remote: RemoteProcess
  readonly account: Account
  /** See Launcher. */
  readonly isLocal: boolean
}

export interface Session extends SessionParts {
  readonly started: Started
  readonly loan: Backend
  readonly channel: HostChannel
  readonly renewal: Renewal
}

interface Renewal {
  /** The credentials that have replaced those of the start. */
  admin?: AdminCredentials
  readonly listeners: (() => void)[]
}

/** Only catches a hung process: a large backup takes minutes to restore. */
const START_TIMEOUT_MS = 300_000
/** After this time the link is closed, and the end of the loan fences the process. */
export const STOP_TIMEOUT_MS = 5000
const BACKUP_CHUNK_BYTES = 1 << 20

/** Starts the control plane. The caller closes the link after a failure. @throws StaleStateError, RecoveryRequiredError */
export async function startSession(options: EngineOptions, parts: SessionParts): Promise<Session> {
  const { runtime, budget, settings, auditDir } = options
  const { spec, remote, account, isLocal } = parts
  const { link } = remote
  const keyspace = getKeyspaceId(spec.stateId)
  const loan = await runtime.store.lend(keyspace, keyspace)
  void link.closed.then(() => loan.close())
  serveBackend(loan, link)
  const host = options.getHostAccess(spec.stateId)
  const channel = new HostChannel(link, { ...host, ...(!isLocal && settings), now: runtime.now })
  void link.closed.then(() => channel.close())
  const renewal = serveCalls(options, parts, channel)
  const grant = buildGrant(budget, account)
  const stopGrants = followGrant(budget, account, grant, (next) =>
    isLocal ? link.notify('setGrant', next) : link.notify('limitMemory', next.maxMemoryBytes),
  )
  void link.closed.then(stopGrants)

  const { file: backupFile, done: _done, ...incoming } = spec.incoming ?? {}
  const request: StartRequest = {
    spec: encodeSpec(spec),
    settings,
    port: spec.proxy.port,
    http2: getHttp2Implementation(),
    serviceRange: host.serviceRange,
    storeLimitBytes: budget.resolveLimitBytes({}),
    maxMemoryBytes: grant.maxMemoryBytes,
    memoryLimitBytes: remote.memoryLimitBytes,
    programs: remote.programs,
    incoming: spec.incoming && (incoming as NonNullable<typeof spec.incoming>),
    ...(isLocal && { local: { grant, auditDir, backupFile } }),
  }
  const response = await link.call('start', request, START_TIMEOUT_MS)
  if (response.outcome === 'started') return { ...parts, started: response, loan, channel, renewal }
  if (response.outcome === 'stale') throw new StaleStateError(spec.seen?.revision ?? 0)
  throw new RecoveryRequiredError(
    'InsufficientMemory',
    'the data of the virtual cluster does not fit into the memory of its pod. Raise spec.controlPlaneResources.limits.memory',
    'The data is kept',
  )
}

function serveCalls(
  { runtime, auditDir }: EngineOptions,
  { spec, remote, account, isLocal }: SessionParts,
  channel: HostChannel,
): Renewal {
  const { link } = remote
  const audit = createAuditLog(runtime, auditDir, spec)
  const renewal: Renewal = { listeners: [] }
  let restore = spec.incoming
  link.serve<ManagerCalls>({
    async readBackup(start) {
      if (restore === undefined) throw new Error('no backup is being restored')
      const chunk = await buffer(createReadStream(restore.file, { start, end: start + BACKUP_CHUNK_BYTES - 1 }))
      return chunk.toString('base64')
    },
    async finishRestore() {
      const finished = restore
      restore = undefined
      await finished?.done?.()
    },
    writeAudit: (line) => void (typeof line === 'string' && audit.write(line)),
    reportUsage({ storedBytes, eventBytes, memoryBytes }) {
      if (![storedBytes, eventBytes, memoryBytes].every((bytes) => Number.isSafeInteger(bytes) && bytes >= 0)) return
      // The syncer's caches in this process grow with it.
      memoryPressure.allocated(Math.abs(storedBytes - account.storedBytes))
      // A pod that overstates its size must not take the memory of the other clusters.
      const maxBytes = isLocal ? Infinity : Math.max(account.costBytes, 2 * account.maxMemoryBytes)
      account.report({ storedBytes, eventBytes, memoryBytes: Math.min(memoryBytes, maxBytes) })
    },
    reportRenewal(admin) {
      // The next link brings a pod's credentials. The delay of that restart bounds the writes that a pod can cause on the host.
      if (!isLocal || admin === undefined)
        return void link.call('stop', undefined, STOP_TIMEOUT_MS).catch(() => undefined)
      renewal.admin = admin
      channel.retireProxy()
      for (const listener of renewal.listeners) listener()
    },
  })
  link.closed
    .then(() => audit.close())
    .catch((error: unknown) =>
      runtime.log.error('cannot close an audit log', { uid: spec.stateId, error: String(error) }),
    )
  return renewal
}
