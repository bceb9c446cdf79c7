/** Applies the objects of manifests with server-side apply. */
import { pause, type Clock } from '../../client/clock.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { queryString, resourcePath } from '../../client/path.ts'
import { retryTransient } from '../../client/retry.ts'
import type { Call, Wire } from '../../client/transport.ts'
import type { JobReservations } from '../../cluster/jobs/reservations.ts'
import { decodeJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'
import { InitError, type ManifestEntry } from './content.ts'
import { CRD_KIND, describeObject, type EncodedObject } from './tasks.ts'

export const FIELD_MANAGER = 'tenantry-init'
const METADATA_OR_JSON = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json'
const ESTABLISH_POLL_MS = 50
const ESTABLISH_POLLS = 200

export interface Target {
  /** Has the identity of the tenant's administrator. */
  readonly client: Client
  /** The transport of `client`. */
  readonly wire: Wire
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly jobs: JobReservations
  /** Counts memory in the manager's budget until the attempt ends. @throws Error if the budget has no room */
  reserve(bytes: number): void
}

/** Returns the objects whose kind or namespace does not exist yet, and the message for the first. @throws InitError */
export async function applyObjects(
  target: Target,
  { field, isSecret }: ManifestEntry,
  objects: readonly EncodedObject[],
  keepsExisting: boolean,
): Promise<{ postponed: EncodedObject[]; message: string | undefined }> {
  const postponed: EncodedObject[] = []
  let message: string | undefined
  const known = new Map<string, Resource>()
  for (const object of objects) {
    const explain = (cause: string): string => `${field}: ${describeObject(object)}: ${cause}`
    const postpone = (cause: string): void => {
      postponed.push(object)
      message ??= explain(cause)
    }
    const type = `${object.kind} in ${object.apiVersion}`
    try {
      const resource = known.get(type) ?? (await retryTransient(() => findResource(target, object)))
      if (resource === undefined) postpone(`the virtual cluster has no kind ${type}`)
      else {
        known.set(type, resource)
        await applyObject(target, resource, object, keepsExisting)
      }
    } catch (error) {
      target.signal.throwIfAborted()
      if (error instanceof StatusError && error.code === 404) postpone(error.message)
      else
        throw new InitError(
          explain(isSecret && error instanceof StatusError ? redact(error) : (error as Error).message),
        )
    }
  }
  return { postponed, message }
}

/** A validation message quotes values, and more users may read a status than a Secret. */
function redact({ status: { reason, code, details } }: StatusError): string {
  const fields = (details?.causes ?? []).flatMap(({ field }) => field ?? []).join(', ')
  return `rejected with ${reason || code}${fields && ` in ${fields}`}; apply the object with kubectl to see the message, which may quote the Secret`
}

async function findResource(
  { client, signal }: Target,
  { apiVersion, kind }: EncodedObject,
): Promise<Resource | undefined> {
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  const path = `${group === '' ? '/api' : '/apis'}/${apiVersion}`
  const text = await ignoreNotFound(client.raw('GET', path, undefined, signal))
  const list = decodeJson(text ?? '{}').value as { resources?: { name: string; kind: string; namespaced: boolean }[] }
  const found = list.resources?.find((one) => one.kind === kind && !one.name.includes('/'))
  return found && { group, version, resource: found.name, kind: found.kind, namespaced: found.namespaced }
}

async function applyObject(
  { client, wire, clock, signal }: Target,
  resource: Resource,
  { namespace, name, json }: EncodedObject,
  keepsExisting: boolean,
): Promise<void> {
  const path = resourcePath(resource, resource.namespaced ? namespace || 'default' : '', name)
  const call: Call = {
    method: 'PATCH',
    path: path + queryString({ fieldManager: FIELD_MANAGER, force: true }),
    body: json,
    contentType: 'application/apply-patch+yaml',
    accept: METADATA_OR_JSON,
    repeatable: true,
    signal,
  }
  const read: Call = { method: 'GET', path, accept: METADATA_OR_JSON, repeatable: true, signal }
  const isKept = keepsExisting && (await ignoreNotFound(retryTransient(() => wire.call(read)))) !== undefined
  if (!isKept) await retryTransient(() => wire.call(call))
  if (resource.kind !== CRD_KIND) return
  for (let polls = 0; !isEstablished(await client.get(resource, name, { signal })); polls++) {
    if (polls === ESTABLISH_POLLS) throw new Error('it is not established; see its conditions')
    await pause(clock, ESTABLISH_POLL_MS, signal)
  }
}

function isEstablished(crd: KubeObject): boolean {
  const conditions = (crd['status']?.conditions ?? []) as { type: string; status: string }[]
  return conditions.some(({ type, status }) => type === 'Established' && status === 'True')
}
