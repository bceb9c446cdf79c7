/** Records the writes of an in-process client in the audit log, as the HTTP requests that they stand for. */
import { randomUUID } from 'node:crypto'
import { resourcePath } from '../../client/path.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import type { Auditor } from '../audit/auditor.ts'
import type { AuditRecord } from '../audit/record.ts'
import type { Call, Target } from '../contract.ts'

export type WriteVerb = 'create' | 'update' | 'patch' | 'delete' | 'deletecollection'

/** What the audit log needs of a verb's result. */
export interface Written {
  readonly object?: KubeObject | undefined
  readonly created?: boolean
}

export interface AuditedWrite {
  readonly verb: WriteVerb
  readonly target: Target
  /** The object, the patch or the options of a deletion. */
  readonly body: unknown
}

export async function auditWrite<T extends Written>(
  auditor: Auditor,
  call: Call,
  write: AuditedWrite,
  run: (call: Call) => Promise<T>,
): Promise<T> {
  const audit = startRecord(auditor, call, write)
  if (audit === undefined) return run(call)
  audit.stage('RequestReceived')
  const { verb, body } = write
  if (verb === 'patch') audit.requestPatch(body)
  else if (verb === 'create' || verb === 'update') audit.requestObject(body as object)
  else audit.requestObject({ ...(body as object), kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/__internal' })
  try {
    const written = await run({ ...call, audit })
    if (written.object !== undefined) audit.responseObject(written.object)
    audit.code(written.created === true ? 201 : 200)
    return written
  } catch (error) {
    audit.responseObject((error instanceof StatusError ? error : errors.unknown(String(error))).status)
    throw error
  } finally {
    audit.stage('ResponseComplete')
  }
}

function startRecord(auditor: Auditor, call: Call, { verb, target }: AuditedWrite): AuditRecord | undefined {
  const { info } = target.resource
  const { group, version, resource } = info
  const { name, subresource = '' } = target
  // Requests for a Namespace object use its name as their namespace, as in RequestInfo.
  const namespace = target.resource.prefix === 'core/namespaces/' ? name : target.namespace
  const request = {
    path: resourcePath(info, target.namespace, name === '' ? undefined : name, subresource),
    query: call.dryRun === true ? 'dryRun=All' : '',
    headers: { 'user-agent': 'tenantry' },
    remoteAddress: '127.0.0.1',
  }
  const user = call.actor ?? call.user
  const attributes = { user, verb, group, version, resource, subresource, namespace, name }
  return auditor.start(request, randomUUID(), attributes, true)
}
