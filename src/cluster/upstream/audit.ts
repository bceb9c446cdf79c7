/** Adds the bodies of forwarded requests to their audit events. The annotations of kube-apiserver's admission are missing. */
import type { AuditRecord } from '../../apiserver/audit/record.ts'
import type { Catalog } from '../../apiserver/contract.ts'
import { decodePatch, patchType } from '../../apiserver/http/body.ts'
import { decodeObject } from '../../apiserver/http/object.ts'
import type { Reply } from '../../apiserver/http/reply.ts'
import type { RequestInfo } from '../../apiserver/http/request.ts'
import { MAX_BODY_BYTES } from '../../apiserver/http/verbs.ts'
import { mayHaveManyMembers } from '../../apiserver/large/offload.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { isObject } from '../../machinery/json-value.ts'

/** Returns the body if the audit event needs it. At every level, the object's name and uid come from the body. @throws StatusError 413, 429 */
export async function recordRequest(catalog: Catalog, info: RequestInfo, reply: Reply): Promise<Buffer | undefined> {
  const { audit, exchange } = reply
  if (audit === undefined || info.resource === undefined) return undefined
  if (info.verb !== 'create' && info.verb !== 'update' && !(info.verb === 'patch' && audit.wantsRequest))
    return undefined
  const { group, version, resource: plural, subresource, namespace, name } = info.resource
  const resource = catalog.find(group, version, plural)
  if (resource === undefined) return undefined
  const target = { resource, namespace, name, ...(subresource !== '' && { subresource }) }
  const mediaType = exchange.headers['content-type'] ?? ''
  const bytes = await exchange.body(MAX_BODY_BYTES)
  await reply.holdBody(bytes.length)
  try {
    if (mayHaveManyMembers(bytes, mediaType)) audit.tooLarge()
    else if (info.verb === 'patch') audit.requestPatch(decodePatch(bytes, patchType(mediaType, target)).value)
    else audit.requestObject(decodeObject(bytes, mediaType, target, false).object)
  } catch {
    // kube-apiserver reports the malformed body.
  }
  return bytes
}

/** Records an error's Status, and other bodies if the policy needs them. Other encodings than JSON count as truncated. */
export function recordResponse(audit: AuditRecord, code: number, headers: Record<string, string>, body: Buffer): void {
  if (code < 400 && !audit.wantsResponse) return
  const type = headers['content-type'] ?? ''
  if (!type.startsWith('application/json') || headers['content-encoding'] !== undefined) {
    if (audit.wantsResponse && body.length > 0) audit.tooLarge()
    return
  }
  try {
    // The text of an aggregated server must not reach the log unparsed.
    const value = parseJson(body.toString())
    if (!isObject(value)) return
    if (code >= 400) audit.responseObject(value)
    else audit.responseBytes(Buffer.from(JSON.stringify(value)))
  } catch {
    audit.tooLarge()
  }
}
