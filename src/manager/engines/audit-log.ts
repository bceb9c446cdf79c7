/** The audit log of a virtual cluster, which is the same file in every engine. */
import { join } from 'node:path'
import { AuditLog } from '../../apiserver/audit/log.ts'
import type { Runtime } from '../../cluster/runtime/runtime.ts'
import type { ControlPlaneSpec } from './engine.ts'

/** The file is opened when the first event is written. */
export function createAuditLog(
  { log, now }: Pick<Runtime, 'log' | 'now'>,
  directory: string,
  { namespace, name }: Pick<ControlPlaneSpec, 'namespace' | 'name'>,
): AuditLog {
  const path = join(directory, `${namespace}.${name}.log`)
  const onError = (error: unknown): void => log.error('cannot write an audit log', { path, error: String(error) })
  return new AuditLog({ path, maxBackup: 10, onError, now })
}
