/** The audit flags of commands that run a cluster. They have the same names as kube-apiserver's. */
import { readFileSync } from 'node:fs'
import type { AuditLog } from '../../apiserver/audit/log.ts'
import type { AuditPolicy } from '../../apiserver/audit/policy.ts'
import type { Log } from '../../controllers/contract.ts'
import { readInteger, readSeconds, readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

const DAY_SECONDS = 86_400
const MAX_AGE_RANGE = {
  least: 0,
  most: 100_000 * DAY_SECONDS,
  defaultUnit: 'd',
  expected: 'of at most 100000 days, such as 30d or 12h',
} as const

export const auditOptions: Command['options'] = {
  'audit-policy-file': {
    type: 'string',
    value: 'FILE',
    description: 'audit policy that selects the requests to log (audit.k8s.io/v1)',
  },
  'audit-log-path': { type: 'string', value: 'FILE', description: 'audit log file, or - for standard output' },
  'audit-log-maxsize': {
    type: 'string',
    value: 'MIB',
    description: 'size at which the audit log is rotated; 0 turns rotation off',
    default: '100',
  },
  'audit-log-maxage': {
    type: 'string',
    value: 'TIME',
    description: 'how long to keep rotated audit logs; a number without a unit counts days',
    default: 'no limit',
  },
  'audit-log-maxbackup': {
    type: 'string',
    value: 'N',
    description: 'number of rotated audit logs to keep',
    default: 'all',
  },
}

/** Returns the audit policy and log from the flags, or undefined if auditing is off. @throws CliError */
export async function readAuditFlags(
  input: Input,
  log: Log,
): Promise<{ readonly policy: AuditPolicy; readonly output: AuditLog } | undefined> {
  const file = readString(input, 'audit-policy-file')
  const path = readString(input, 'audit-log-path')
  if (file === undefined && path === undefined) return undefined
  if (file === undefined || path === undefined)
    throw new CliError(
      '--audit-policy-file and --audit-log-path must be used together',
      exitCodes.usage,
      'Set both flags.',
    )
  const [{ readAuditPolicy, unknownIn, AuditPolicyError }, { AuditLog }, { printMessage }] = await Promise.all([
    import('../../apiserver/audit/policy.ts'),
    import('../../apiserver/audit/log.ts'),
    import('../output.ts'),
  ])
  const maxSize = readInteger(input, 'audit-log-maxsize', 0, 1_000_000)
  const maxAgeSeconds = readSeconds(input, 'audit-log-maxage', MAX_AGE_RANGE)
  const maxBackup = readInteger(input, 'audit-log-maxbackup', 0, 100_000)
  try {
    const policy = readAuditPolicy(readFileSync(file))
    const unknown = unknownIn(policy)
    if (unknown.length > 0) printMessage(`${file}: ignoring unknown fields: ${unknown.join(', ')}`)
    const output = new AuditLog({
      path,
      ...(maxSize !== undefined && { maxSize }),
      ...(maxAgeSeconds !== undefined && { maxAge: maxAgeSeconds / DAY_SECONDS }),
      ...(maxBackup !== undefined && { maxBackup }),
      onError: (error) => log.error('cannot write the audit log', { path, error: String(error) }),
    })
    return { policy, output }
  } catch (error) {
    if (!(error instanceof AuditPolicyError) && (error as NodeJS.ErrnoException).code === undefined) throw error
    throw new CliError(`cannot read the audit policy ${file}: ${(error as Error).message}`, exitCodes.usage)
  }
}
