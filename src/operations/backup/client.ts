/** The client of the manager's backup server, which sends and receives backups: see manager/backup. */
import { randomBytes } from 'node:crypto'
import { request, type IncomingMessage } from 'node:http'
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
import { getRemainingMs, waitFor, type Host } from '../virtual-clusters.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { ignoreNotFound, ignoreReasons } from '../../client/errors.ts'
import { parseFields } from '../../manager/api/earlier-messages.ts'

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
  put(file: Readable, volumes: VolumeOptions, acceptedFields: readonly string[]): Promise<void>
}

/** Requests a transfer with an annotation, and waits until the manager announces its endpoint. @throws CliError */
export async function connectToBackupServer(
  host: Host,
  object: VirtualCluster,
  own: Ticket,
  seconds: number,
): Promise<BackupConnection> {
  const { namespace, name } = object.metadata as { namespace: string; name: string }
  const expected = own.annotations[TRANSFER_ANNOTATION]
  const startedAt = performance.now()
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
  const headers = { authorization: `Bearer ${own.token}`, 'x-kubeconfig-hash': known }
  const [port, close] = await openLocalPort(host, backupEndpoint)
  // A pooled connection would keep this process alive.
  const at = { host: '127.0.0.1', port, headers, agent: false } as const
  return {
    async get() {
      const outgoing = request({ ...at, method: 'GET' }).end()
      const message = `timed out after ${seconds} s waiting for the data of virtual cluster "${name}"`
      const hint = `Raise the timeout, or see "${host.again(`status ${name}`)}".`
      const expire = (): void => void outgoing.destroy(new CliError(message, exitCodes.timeout, hint))
      using _timer = setTimeout(expire, getRemainingMs(startedAt, seconds))
      return await checkResponse(await awaitResponse(outgoing))
    },
    retainsVolumes: backupEndpoint.retainsVolumes === true,
    checksIsolation: backupEndpoint.checksIsolation === true,
    async put(file, { newVolumes, deleteNewerVolumes }, acceptedFields) {
      const accepted = new URLSearchParams(acceptedFields.map((field) => ['field', field])).toString()
      const options = { 'x-new-volumes': String(newVolumes), 'x-delete-newer-volumes': String(deleteNewerVolumes) }
      const outgoing = request({
        ...at,
        method: 'PUT',
        headers: { ...headers, ...options, 'x-accept-weaker': accepted },
      })
      const response = awaitResponse(outgoing)
      // The server may reject the request before the upload has finished.
      const sent = pipeline(file, outgoing).catch((error: unknown) => error)
      const first = await Promise.race([
        response,
        sent.then((error) => (error === undefined ? response : Promise.race([response, rejectAfterDelay(error)]))),
      ])
      ;(await checkResponse(first)).resume()
    },
    [Symbol.asyncDispose]: close,
  }
}

export const isBrokenConnection = (error: unknown): boolean =>
  ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes((error as NodeJS.ErrnoException).code ?? '')

/** Delays an upload error, because a response that explains the broken connection may still arrive. */
async function rejectAfterDelay(error: unknown): Promise<never> {
  await delay(1000)
  throw error
}

function awaitResponse(outgoing: ReturnType<typeof request>): Promise<IncomingMessage> {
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
