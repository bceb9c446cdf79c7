/**
 * Checks a tenant's pod against its Pod Security Standard, and for references to the host's own objects. The syncer
 * always enforces this, because tenants do not trust each other and the host's admission may be disabled.
 */
import { evaluate } from '../../../machinery/podsecurity/evaluate.ts'
import type { Level } from '../../../machinery/podsecurity/policy.ts'
import type { Container, Pod, PodSecurityContext, SecurityContext } from '../../../machinery/types/generated/kinds.ts'
import { compileFieldCheck, type Fields } from '../../policy/fields.ts'
import { POD_FIELDS } from './fields.ts'

// prettier-ignore
const BASELINE_CAPABILITIES = new Set([
  'AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
  'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT',
])
// prettier-ignore
const SAFE_SYSCTLS = new Set([
  'kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range', 'net.ipv4.ip_unprivileged_port_start', 'net.ipv4.tcp_syncookies',
  'net.ipv4.ping_group_range', 'net.ipv4.ip_local_reserved_ports', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_fin_timeout',
  'net.ipv4.tcp_keepalive_intvl', 'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_rmem', 'net.ipv4.tcp_wmem',
  'net.ipv4.tcp_slow_start_after_idle', 'net.ipv4.tcp_notsent_lowat',
])
const SELINUX_TYPES = new Set(['', 'container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t'])
/** Fields that give access to the node. Only the `privileged` level allows them. */
// prettier-ignore
const NODE_ACCESS_FIELDS = new Set([
  'hostNetwork', 'hostPID', 'hostIPC', 'hostPath', 'hostPort', 'host', 'privileged', 'hostProcess', 'user', 'role',
])
const POD_SPEC = 'io.k8s.api.core.v1.PodSpec'
const findRejectedFields = compileFieldCheck(POD_FIELDS, POD_SPEC)
const findRejectedPrivilegedFields = compileFieldCheck(allowFields(POD_FIELDS, NODE_ACCESS_FIELDS), POD_SPEC)

/**
 * Returns the reasons why a pod may not run on the host, or an empty list. Each reason names the field.
 *
 * @param level the Pod Security Standard that the pod must meet
 */
export function findViolations(pod: Pick<Pod, 'metadata' | 'spec'>, level: Level = 'baseline'): string[] {
  const { spec } = pod
  if (level === 'privileged') return findRejectedPrivilegedFields(spec, 'spec')
  const out = findRejectedFields(spec, 'spec')
  if (spec.securityContext !== undefined) checkPodContext(spec.securityContext, out)
  for (const list of ['initContainers', 'containers', 'ephemeralContainers'] as const) {
    for (const [i, container] of (spec[list] ?? []).entries()) checkContainer(container, `spec.${list}[${i}]`, out)
  }
  for (const key of Object.keys(pod.metadata.annotations ?? {})) {
    if (
      key.startsWith('container.apparmor.security.beta.kubernetes.io/') &&
      pod.metadata.annotations![key] === 'unconfined'
    ) {
      out.push(`annotation ${key} is unconfined`)
    }
  }
  // The upstream checks have the final say: they also reject violations that the checks above do not cover.
  if (out.length === 0)
    for (const { reason, detail } of evaluate({ level, minor: Infinity }, pod)) out.push(`${reason} (${detail})`)
  return out
}

/** Returns a copy of the field table in which the named fields are allowed. */
function allowFields(fields: Fields, names: ReadonlySet<string>): Fields {
  const entries = Object.entries(fields).map(([type, columns]) => {
    const left = Object.entries(columns.rejected ?? {}).filter(([name]) => !names.has(name))
    const free = Object.keys(columns.rejected ?? {}).filter((name) => names.has(name))
    const copied = [columns.copied ?? '', ...free].join(' ').trim()
    return [type, { ...columns, copied, rejected: Object.fromEntries(left) }] as const
  })
  return Object.fromEntries(entries)
}

function checkPodContext(context: PodSecurityContext, out: string[]): void {
  checkProfiles(context, 'spec.securityContext', out)
  for (const sysctl of context.sysctls ?? [])
    if (!SAFE_SYSCTLS.has(sysctl.name)) out.push(`sysctl ${sysctl.name} is not a safe sysctl`)
}

function checkContainer(container: Container, path: string, out: string[]): void {
  const context = container.securityContext
  if (context === undefined) return
  checkProfiles(context, `${path}.securityContext`, out)
  if (context.procMount !== undefined && context.procMount !== 'Default')
    out.push(`${path}.securityContext.procMount is ${context.procMount}`)
  for (const capability of context.capabilities?.add ?? []) {
    if (!BASELINE_CAPABILITIES.has(capability)) out.push(`${path} adds capability ${capability}`)
  }
}

function checkProfiles(context: PodSecurityContext | SecurityContext, path: string, out: string[]): void {
  if (context.seccompProfile?.type === 'Unconfined') out.push(`${path}.seccompProfile is Unconfined`)
  if (context.appArmorProfile?.type === 'Unconfined') out.push(`${path}.appArmorProfile is Unconfined`)
  const type = context.seLinuxOptions?.type ?? ''
  if (!SELINUX_TYPES.has(type)) out.push(`${path}.seLinuxOptions.type is ${type}`)
}
