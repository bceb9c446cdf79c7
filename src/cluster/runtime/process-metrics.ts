/** Registers the process metrics, under the names that the Prometheus client libraries use. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import type { Registry } from '../../apiserver/metrics/registry.ts'

export function registerProcessMetrics(registry: Registry): void {
  const gauge = (name: string, help: string, read: () => number) => void registry.gauge({ name, help }, read)
  const counter = (name: string, help: string, read: () => number) => void registry.counter({ name, help }, read)
  gauge('process_resident_memory_bytes', 'Resident memory size in bytes.', () => process.memoryUsage.rss())
  counter('process_cpu_seconds_total', 'Total user and system CPU time in seconds.', () => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1e6
  })
  const started = Date.now() / 1000 - process.uptime()
  gauge('process_start_time_seconds', 'Start time of the process in seconds since the epoch.', () => started)
  gauge('process_open_fds', 'Open file descriptors.', countOpenFiles)
  gauge('process_max_fds', 'Maximum number of open file descriptors.', () => readLimit('Max open files'))
  // The 23rd field of the line. The second field is a name in parentheses, which may contain spaces.
  gauge('process_virtual_memory_bytes', 'Virtual memory size in bytes.', () =>
    parseCount(
      read('stat')
        .replace(/^.*\) /s, '')
        .split(' ')[20],
    ),
  )
  gauge('process_virtual_memory_max_bytes', 'Maximum virtual memory size in bytes.', () =>
    readLimit('Max address space'),
  )
  counter('process_network_receive_bytes_total', 'Bytes received over the network.', () => readOctets('InOctets'))
  counter('process_network_transmit_bytes_total', 'Bytes sent over the network.', () => readOctets('OutOctets'))
}

/** Returns the content of a file in /proc/self, or '' on systems without it. */
function read(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, 'utf8')
  } catch {
    return ''
  }
}

/** Returns -1 if the system does not report the value. */
const parseCount = (text: string | undefined): number =>
  text !== undefined && /^[0-9]+$/.test(text) ? Number(text) : -1

/** Returns the soft limit. Like Kubernetes, it reports "unlimited" as the largest 64-bit number. */
function readLimit(name: string): number {
  const text = new RegExp(`^${name} +(\\S+)`, 'm').exec(read('limits'))?.[1]
  return text === 'unlimited' ? 2 ** 64 : parseCount(text)
}

function readOctets(name: string): number {
  const [names = '', values = ''] = read('net/netstat')
    .split('\n')
    .filter((line) => line.startsWith('IpExt:'))
  return parseCount(values.split(' ')[names.split(' ').indexOf(name)])
}

function countOpenFiles(): number {
  try {
    // Linux 6.2 and later report the count as the size. A listing takes long, because each cluster has a socket.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length
  } catch {
    return -1
  }
}
