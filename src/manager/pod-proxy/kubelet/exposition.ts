/** Filters the Prometheus text format of `/metrics/cadvisor` and `/metrics/resource`, line by line. */
import { hash } from 'node:crypto'
import type { OwnedPod, Owners, ResponseFilter } from './contract.ts'

/** The families that describe one pod or container. */
const POD_FAMILY = /^(?:container|pod)_/
/** Other file system families describe the node's disk, which all tenants fill. */
const OWN_FS_FAMILY = /^container_fs_(?:usage_bytes|(?:reads|writes)(?:_bytes)?_total)$/
/** Labels whose values name nothing on the host. Values of unknown labels are hashed, which keeps their series distinct. */
// prettier-ignore
const PLAIN_LABELS: ReadonlySet<string> = new Set([
  'container', 'image', 'cpu', 'interface', 'major', 'minor', 'operation', 'failure_type', 'scope', 'state', 'ulimit', 'le',
])
/** Values that are kept for these labels. Others can contain host names, such as mount paths and CRI-O's container names. */
const PLAIN_VALUES: ReadonlyMap<string, RegExp> = new Map([
  ['device', /^\/dev\/[a-z0-9-]+$/],
  ['name', /^[0-9a-f]{64}$/],
])
const LABEL = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)",?/y
/** A value and an optional timestamp. */
const SAMPLE_END = /^\} [-+.\w]+(?: -?\d+)?$/
const HEADER = /^# (?:HELP|TYPE) (\w+) /

interface Output {
  readonly lines: string[]
  /** The family whose header was written last. */
  family: string
}

export class ExpositionFilter implements ResponseFilter {
  readonly maxBytes = 64 << 20
  readonly #owners: Owners
  readonly #outputs = new Map<string, Output>()
  /** The incomplete last line. */
  #rest = ''
  #family = ''
  #header = ''

  constructor(owners: Owners) {
    this.#owners = owners
  }

  write(text: string): void {
    const lines = text.split('\n')
    lines[0] = this.#rest + lines[0]!
    this.#rest = lines.pop()!
    for (const line of lines) {
      if (line.startsWith('#')) this.#readHeader(line)
      else this.#readSample(line)
    }
  }

  end(): ReadonlyMap<string, string> {
    if (this.#rest !== '') throw new Error('the last line is incomplete')
    return new Map(this.#outputs.entries().map(([tenant, { lines }]) => [tenant, lines.join('')]))
  }

  #readHeader(line: string): void {
    const family = HEADER.exec(line)?.[1]
    if (family === undefined) return
    this.#header = `${family === this.#family ? this.#header : ''}${line}\n`
    this.#family = family
  }

  #readSample(line: string): void {
    const brace = line.indexOf('{')
    const metric = line.slice(0, Math.max(brace, 0))
    if (!POD_FAMILY.test(metric) || (metric.startsWith('container_fs_') && !OWN_FS_FAMILY.test(metric))) return
    const labels = new Map<string, string>()
    let end = (LABEL.lastIndex = brace + 1)
    for (let match = LABEL.exec(line); match !== null; match = LABEL.exec(line)) {
      labels.set(match[1]!, match[2]!)
      end = LABEL.lastIndex
    }
    const pod = this.#owners.findPod(labels.get('namespace') ?? '', labels.get('pod') ?? '')
    const value = line.slice(end)
    if (pod === undefined || !SAMPLE_END.test(value)) return
    if (pod.usesHostNetwork && metric.startsWith('container_network_')) return
    let output = this.#outputs.get(pod.tenant)
    if (output === undefined) this.#outputs.set(pod.tenant, (output = { lines: [], family: '' }))
    if (output.family !== this.#family) output.lines.push(this.#header)
    output.family = this.#family
    const pairs = Array.from(labels, ([key, text]) => `${key}="${translateLabel(key, text, pod)}"`)
    output.lines.push(`${metric}{${pairs.join()}${value}\n`)
  }
}

/** Values stay escaped as in the input. */
function translateLabel(key: string, value: string, pod: OwnedPod): string {
  if (key === 'namespace') return pod.namespace
  if (key === 'pod') return pod.name
  if (value === '' || PLAIN_LABELS.has(key) || PLAIN_VALUES.get(key)?.test(value) === true) return value
  if (key !== 'id') return digest(value)
  // The systemd cgroup driver writes the uid with underscores.
  const isPodCgroup = value.slice(value.lastIndexOf('/')).replaceAll('_', '-').includes(pod.hostUid)
  return `/kubepods/pod${pod.uid}${isPodCgroup ? '' : `/${digest(value)}`}`
}

const digest = (text: string): string => hash('sha256', text, 'hex').slice(0, 16)
