/** The two servers of a comparison of sequences, each with its controllers and an audit log. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AuditPolicy } from '../../../src/apiserver/audit/policy.ts'
import { virtualControllers } from '../../../src/controllers/controller-sets.ts'
import { startControlPlane } from '../../support/control-plane.ts'
import type { JsonObject } from '../case.ts'
import { startMemoryCluster } from '../servers.ts'

export interface AuditedServer extends AsyncDisposable {
  readonly kubeconfig: string
  /** Returns all audit events so far. */
  readAudit(): AuditEvent[]
  /** Expires every resourceVersion before the current one. Open watches may end. */
  expireHistory(): Promise<void>
}

export type AuditEvent = JsonObject & {
  readonly auditID: string
  readonly stage: string
  readonly verb: string
  readonly user: JsonObject
  readonly userAgent?: string
  readonly objectRef?: { resource: string; subresource?: string; namespace?: string; name?: string }
  readonly responseStatus?: { code: number }
}

/** The user of both kubeconfigs. */
export const ADMIN = 'kubernetes-admin'

const POLICY: AuditPolicy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  omitManagedFields: true,
  rules: [
    { level: 'Request', users: [ADMIN] },
    { level: 'Metadata', verbs: ['create', 'update', 'patch', 'delete', 'deletecollection'] },
  ],
}

export async function startRealWithControllers(programs: string): Promise<AuditedServer> {
  await using stack = new AsyncDisposableStack()
  const dir = stack.adopt(mkdtempSync(join(tmpdir(), 'tenantry-audit-')), (path) => rmSync(path, { recursive: true }))
  const [policy, log] = [join(dir, 'policy.json'), join(dir, 'audit.log')]
  writeFileSync(policy, JSON.stringify(POLICY))
  const apiserver = [`--audit-policy-file=${policy}`, `--audit-log-path=${log}`, '--audit-log-maxsize=10000']
  const plane = stack.use(await startControlPlane({ programs, frontProxy: true, apiserver }))
  const callEtcd = async (method: string, body: object): Promise<{ header: { revision: string } }> => {
    const response = await fetch(`${plane.etcd}/v3/kv/${method}`, { method: 'POST', body: JSON.stringify(body) })
    if (!response.ok) throw new Error(`etcd rejected ${method}: ${await response.text()}`)
    return (await response.json()) as { header: { revision: string } }
  }
  const events: AuditEvent[] = []
  let readBytes = 0
  const owned = stack.move()
  return {
    kubeconfig: plane.kubeconfig,
    readAudit() {
      const bytes = readFileSync(log)
      // The last line may be incomplete.
      const end = bytes.lastIndexOf('\n') + 1
      for (const line of bytes.toString('utf8', readBytes, end).split('\n').slice(0, -1))
        events.push(JSON.parse(line) as AuditEvent)
      readBytes = end
      return events
    },
    async expireHistory() {
      const { header } = await callEtcd('range', { key: btoa('any') })
      await callEtcd('compaction', { revision: header.revision, physical: true })
      // The watch cache has a history of its own.
      await plane.restart()
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

export async function startEmbeddedWithControllers(): Promise<AuditedServer> {
  const events: AuditEvent[] = []
  const { cluster, range, stop } = await startMemoryCluster({
    lazyControllers: virtualControllers,
    audit: { policy: POLICY, output: { write: (line) => void events.push(JSON.parse(line) as AuditEvent) } },
  })
  return {
    kubeconfig: cluster.kubeconfig,
    readAudit: () => events,
    expireHistory: async () => range.compact(range.revision),
    [Symbol.asyncDispose]: stop,
  }
}
