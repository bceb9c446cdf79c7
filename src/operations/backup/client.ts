/** The client of the manager's backup server, which sends and receives backups: see manager/backup. */
import { randomBytes } from 'node:crypto'
import { request, type ClientRequest, type IncomingMessage } from 'node:http'
import { hostname } from 'node:os'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { json } from 'node:stream/consumers'
import { resources } from '../../client/resources.ts'
import { addAnnotations, replaceAnnotations } from '../../manager/api/annotations.ts'
import { getDataVersion } from '../../manager/api/kubernetes.ts'
import { sha256Hex, computeSeal, type BackupEndpoint, type VolumeOptions } from '../../manager/backup/server.ts'
import {
  BACKUP_ENDPOINT_ANNOTATION,
  KUBECONFIG_KEY,
  getTransferSecretName,
  kubeconfigSecretName,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from '../../manager/api/virtual-cluster.ts'
import { CliError, exitCodes } from '../errors.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import { getRemainingMs, waitFor, type Host } from '../virtual-clusters.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { ignoreNotFound, ignoreReasons } from '../../client/errors.ts'
import { parseFields } from '../../manager/api/earlier-messages.ts'

/** How many endpoints a transfer tries. A cluster can move several times in a row, as from its own worker to the isolated one. */
const MAX_ENDPOINTS = 5

/** A bearer token for the backup server, and the annotation that announces its hash to the manager. */
export interface Ticket {
  readonly token: string
  readonly hash: string
  readonly annotations: Readonly<Record<string, string>>
}

/** @param others annotations that the request needs */
export function createTicket(verb: 'backup' | 'restore', others: Ticket['annotations'] = {}): Ticket {
  const token = randomBytes(32).toString('base64url')
  const hash = sha256Hex(token)
  return { token, hash, annotations: { ...others, [TRANSFER_ANNOTATION]: `${verb}:${hash}` } }
}

/** Adds the namespace to suggested commands. It may come from a backup or from --all instead of the command line. */
export const scopeHints = (host: Host, namespace: string): Host => ({
  ...host,
  again: (words, without) => host.again(without ? words : `${words} --namespace ${namespace}`, 'namespace'),
})

export const isRestoreRequested = ({ metadata }: VirtualCluster): boolean =>
  metadata.annotations?.[TRANSFER_ANNOTATION]?.startsWith('restore:') === true

/** Whether the cluster has started, or the manager has accepted any backup for it. */
export const hasData = (object: VirtualCluster): boolean =>
  (getDataVersion(object) ?? object.status?.endpoint) !== undefined

/** Removes the transfer request from the VirtualCluster, unless another request has replaced it. */
export async function cancelTransfer(host: Host, object: VirtualCluster, { annotations }: Ticket): Promise<void> {
  const requested = { ...object, metadata: { ...object.metadata, annotations } }
  const changes = Object.fromEntries(
    [...Object.keys(annotations), BACKUP_ENDPOINT_ANNOTATION].map((key) => [key, null]),
  )
  await replaceAnnotations(host.client, resources.virtualclusters, requested, TRANSFER_ANNOTATION, changes)
}

export interface BackupConnection extends AsyncDisposable {
  /** Downloads a backup, which must begin within the timeout of the connection. */
  get(): Promise<IncomingMessage>
  /** Whether the manager retains the volumes that are newer than a backup. */
  readonly retainsVolumes: boolean
  /** Whether the manager rejects a backup whose cluster was more isolated, except in `acceptedFields`. */
  readonly checksIsolation: boolean
  /** @param open is called for each attempt */
  put(open: () => Readable, volumes: VolumeOptions, acceptedFields: readonly string[]): Promise<void>
}

/**
 * Requests a transfer with an annotation, and waits until the manager announces its endpoint. If the cluster moves to another
 * worker or replica before the transfer has started, the connection follows it.
 * @throws CliError
 */
export async function connectToBackupServer(
  host: Host,
  object: VirtualCluster,
  own: Ticket,
  seconds: number,
): Promise<BackupConnection> {
  const { namespace, name } = object.metadata as { namespace: string; name: string }
  const startedAt = performance.now()
  let endpoint = await openEndpoint(host, object, own, seconds, startedAt)
  const { retainsVolumes, checksIsolation } = endpoint.announced

  /** A transfer that has started is never repeated: it may have ended the process, and a repeat would earn a second strike. */
  async function send(
    method: 'GET' | 'PUT',
    headers: Readonly<Record<string, string>>,
    run: (outgoing: ClientRequest) => Promise<IncomingMessage>,
  ): Promise<IncomingMessage> {
    for (let attempt = 1; ; attempt++) {
      const outgoing = request({
        host: '127.0.0.1',
        port: endpoint.port,
        method,
        // Through a port forward, only the lack of the interim response tells a closed port from a process that has failed.
        headers: { ...endpoint.headers, ...headers, expect: '100-continue' },
        // A pooled connection would keep this process alive.
        agent: false,
      })
      let status: number | undefined
      outgoing.once('continue', () => (status = 100)).once('response', ({ statusCode }) => (status = statusCode))
      try {
        return await checkResponse(await run(outgoing))
      } catch (error) {
        outgoing.destroy()
        const hasMoved = status === 401 || (status === undefined && isBrokenConnection(error))
        if (!hasMoved || attempt === MAX_ENDPOINTS || (await checkManagerLease(host.client)) !== undefined) throw error
        await withdrawEndpoint(host, object, endpoint.announced)
        const now = await host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
        if (now.metadata.uid !== object.metadata.uid) throw error
        const stale = endpoint
        endpoint = await openEndpoint(host, now, own, seconds, startedAt)
        await stale.close()
        // The caller has relied on these, and a manager of an earlier release lacks them.
        const { announced } = endpoint
        if (announced.retainsVolumes !== retainsVolumes || announced.checksIsolation !== checksIsolation) throw error
      }
    }
  }

  return {
    get: () =>
      send('GET', {}, async (outgoing) => {
        const message = `timed out after ${seconds} s waiting for the data of virtual cluster "${name}"`
        const hint = `Raise the timeout, or see "${host.again(`status ${name}`)}".`
        const expire = (): void => void outgoing.destroy(new CliError(message, exitCodes.timeout, hint))
        using _timer = setTimeout(expire, getRemainingMs(startedAt, seconds))
        return await awaitResponse(outgoing.end())
      }),
    retainsVolumes: retainsVolumes === true,
    checksIsolation: checksIsolation === true,
    async put(open, { newVolumes, deleteNewerVolumes }, acceptedFields) {
      const headers = {
        'x-new-volumes': String(newVolumes),
        'x-delete-newer-volumes': String(deleteNewerVolumes),
        'x-accept-weaker': new URLSearchParams(acceptedFields.map((field) => ['field', field])).toString(),
      }
      const response = await send('PUT', headers, (outgoing) => upload(outgoing, open()))
      response.resume()
    },
    [Symbol.asyncDispose]: () => endpoint.close(),
  }
}

interface OpenEndpoint {
  readonly announced: BackupEndpoint
  /** The local port that reaches it. */
  readonly port: number
  /** They authorize the transfer. */
  readonly headers: Readonly<Record<string, string>>
  close(): PromiseLike<void>
}

async function openEndpoint(
  host: Host,
  object: VirtualCluster,
  own: Ticket,
  seconds: number,
  startedAt: number,
): Promise<OpenEndpoint> {
  const { namespace, name } = object.metadata as { namespace: string; name: string }
  const expected = own.annotations[TRANSFER_ANNOTATION]
  let backupEndpoint: BackupEndpoint | 'taken'
  for (let now = object; ; now = await host.client.get(resources.virtualclusters, name, { namespace })) {
    if (now.metadata.annotations?.[TRANSFER_ANNOTATION] !== expected)
      await addAnnotations(host.client, resources.virtualclusters, object, own.annotations)
    backupEndpoint = await waitFor(host, {
      namespace,
      name,
      seconds,
      startedAt,
      subject: `the manager of virtual cluster "${name}"`,
      done(seen) {
        const { [BACKUP_ENDPOINT_ANNOTATION]: announced, [TRANSFER_ANNOTATION]: requested } =
          seen?.metadata.annotations ?? {}
        const announcement = announced === undefined ? undefined : (parseJson(announced) as BackupEndpoint)
        if (announcement?.for === own.hash) return announcement
        // A concurrent request has overwritten the annotation, so the loop writes it again.
        return requested === expected ? undefined : 'taken'
      },
    })
    if (backupEndpoint !== 'taken') break
    if (getRemainingMs(startedAt, seconds) === 0)
      throw new CliError(
        `timed out after ${seconds} s, because other backups or restores of virtual cluster "${name}" keep replacing this request`,
        exitCodes.timeout,
        'Run the commands one after the other.',
      )
    await delay(Math.random() * 500)
  }
  const known = await hashKubeconfigSecret(host, object)
  if (backupEndpoint.seal !== computeSeal(backupEndpoint, known))
    throw new CliError(
      `cannot verify the backup endpoint of virtual cluster "${name}": the annotation ${BACKUP_ENDPOINT_ANNOTATION} failed its integrity check`,
      exitCodes.failed,
      'Try again. If the error persists, something else is editing the VirtualCluster object.',
    )
  const [port, close] = await openLocalPort(host, backupEndpoint)
  const headers = { authorization: `Bearer ${own.token}`, 'x-kubeconfig-hash': known }
  return { announced: backupEndpoint, port, headers, close }
}

/** Makes the process that has the cluster now announce its endpoint, unless that has happened already. */
function withdrawEndpoint(host: Host, object: VirtualCluster, stale: BackupEndpoint): Promise<void> {
  const annotations = { [BACKUP_ENDPOINT_ANNOTATION]: JSON.stringify(stale) }
  const seen = { ...object, metadata: { ...object.metadata, annotations } }
  return replaceAnnotations(host.client, resources.virtualclusters, seen, BACKUP_ENDPOINT_ANNOTATION)
}

async function upload(outgoing: ClientRequest, file: Readable): Promise<IncomingMessage> {
  const response = awaitResponse(outgoing)
  // The server may reject the request before the upload has finished.
  const sent = pipeline(file, outgoing).catch((error: unknown) => error)
  return Promise.race([
    response,
    sent.then((error) => (error === undefined ? response : Promise.race([response, rejectAfterDelay(error)]))),
  ])
}

export const isBrokenConnection = (error: unknown): boolean =>
  ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes((error as NodeJS.ErrnoException).code ?? '')

/** Delays an upload error, because a response that explains the broken connection may still arrive. */
async function rejectAfterDelay(error: unknown): Promise<never> {
  await delay(1000)
  throw error
}

function awaitResponse(outgoing: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    outgoing.once('response', resolve)
    outgoing.once('error', reject)
  })
}

/** The state of the virtual cluster allows no such transfer. */
export class TransferConflictError extends CliError {}

/** Any other rejection by the manager. */
export class TransferRejectedError extends CliError {
  /** The top-level fields of the spec that the backup does not fit. */
  readonly fields: readonly string[]

  constructor(message: string, hint: string | undefined, fields: readonly string[]) {
    super(message, exitCodes.failed, hint)
    this.fields = fields
  }
}

/** @throws CliError with the manager's message unless the status is 200 */
async function checkResponse(response: IncomingMessage): Promise<IncomingMessage> {
  if (response.statusCode === 200) return response
  const { message, hint, fields } = (await json(response)) as { message: string; hint?: string; fields?: string[] }
  if (response.statusCode === 409) throw new TransferConflictError(message, exitCodes.failed, hint)
  throw new TransferRejectedError(message, hint, fields ?? parseFields(message))
}

/** Returns a hash that proves that this user may read the kubeconfig Secret, or '' if the Secret does not exist yet. */
async function hashKubeconfigSecret({ client }: Host, { metadata }: VirtualCluster): Promise<string> {
  const read = (name: string) => client.get(resources.secrets, name, { namespace: metadata.namespace! })
  const secret =
    (await ignoreNotFound(read(kubeconfigSecretName(metadata)))) ??
    // A role may name only the kubeconfig Secret, which is enough for a restore.
    (await read(getTransferSecretName(metadata)).catch(ignoreReasons('NotFound', 'Forbidden')))
  return secret === undefined ? '' : sha256Hex((secret['data']?.[KUBECONFIG_KEY] as string | undefined) ?? '')
}

/** Returns a local port that reaches the backup server, and a function that closes it. */
async function openLocalPort(
  host: Host,
  { pod, port, machine }: BackupEndpoint,
): Promise<[number, () => PromiseLike<void>]> {
  if (pod === undefined) {
    if (machine === hostname()) return [port, async () => undefined]
    throw new CliError(
      `the manager runs on ${machine}, outside the host cluster`,
      exitCodes.unreachable,
      'Run the command there.',
    )
  }
  const { listenForward } = await import('../../client/port-forward/listen.ts')
  const [namespace = '', name = ''] = pod.split('/')
  const listener = await listenForward({
    connection: host.connection,
    resolve: async () => ({ namespace, pod: name, port }),
    notify: host.notify,
  })
  return [listener.port, () => listener[Symbol.asyncDispose]()]
}
