/**
 * Finds the sandboxes of pods among the processes of a node. Runtimes and kubelets differ in where they keep what, but all put
 * the processes of a pod into a control group with its uid.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { Guest, SOCKET } from './guest.ts'
import type { StringMap } from '../machinery/object.ts'
import { NetworkNamespace } from './namespace.ts'
import type { Place } from './place.ts'
import { parseJson } from '../machinery/codec/json.ts'

const POD = /pod([0-9a-f]{8}[-_][0-9a-f]{4}[-_][0-9a-f]{4}[-_][0-9a-f]{4}[-_][0-9a-f]{12})/

/** Where Kata's two runtimes have a directory for each sandbox. */
const GUESTS = ['/run/vc/sbs', '/run/kata']

/**
 * By uid of the pod. Whoever gets a place closes it.
 *
 * @param known ids of places that are not needed again
 * @param host root directory of the host
 */
export function findPlaces(
  pods: ReadonlySet<string>,
  known: ReadonlySet<string>,
  host = '/proc/1/root',
): Map<string, Place> {
  const guests = guestsOf(host)
  const candidates: PodProcess[] = []
  for (const process of readdirSync('/proc')) {
    if (!/^\d+$/.test(process)) continue
    if (guests.size > 0) nameGuest(process, guests)
    const pod = podOf(process)
    if (pod === undefined || !pods.has(pod)) continue
    candidates.push({ pod, process, started: startOf(process), network: linkOf(`/proc/${process}/ns/net`) })
  }
  const first = chooseProcesses(candidates, [linkOf('/proc/1/ns/net'), linkOf('/proc/self/ns/net')])
  const places = new Map<string, Place>()
  for (const [id, { directory, pod }] of guests) {
    if (pod === undefined || !pods.has(pod)) continue
    // On the host there is only the outside of its machine.
    first.delete(pod)
    const place = known.has(id) ? undefined : attempt(() => new Guest(id, directory, pod))
    if (place !== undefined) places.set(pod, place)
  }
  for (const [pod, { process, network: id }] of first) {
    if (known.has(id!)) continue
    const place = attempt(() => new NetworkNamespace(`/proc/${process}/ns/net`, pod))
    if (place === undefined) continue
    if (place.id === id && podOf(process) === pod) places.set(pod, place)
    else place.close()
  }
  return places
}

interface PodProcess {
  /** The uid of the pod whose control group has the process. */
  readonly pod: string
  readonly process: string
  /** In clock ticks since the machine started. */
  readonly started: number
  /** The id of its network namespace; undefined if the process has exited. */
  readonly network: string | undefined
}

/**
 * Returns, by pod, the oldest process outside the `shared` network namespaces. Younger processes may have created networks of
 * their own, and CRI-O puts conmon, which runs in the host's network, into the pod's control group.
 */
export function chooseProcesses(
  processes: readonly PodProcess[],
  shared: readonly (string | undefined)[],
): Map<string, PodProcess> {
  const oldest = new Map<string, PodProcess>()
  for (const candidate of processes) {
    const { pod, started, network } = candidate
    if (network === undefined || shared.includes(network)) continue
    if (started < (oldest.get(pod)?.started ?? Infinity)) oldest.set(pod, candidate)
  }
  return oldest
}

interface Found {
  readonly directory: string
  pod?: string
}

/** Sandboxes of Kata that take rules, by id. */
function guestsOf(host: string): Map<string, Found> {
  const found = new Map<string, Found>()
  for (const all of GUESTS) {
    let ids: string[] = []
    try {
      ids = readdirSync(host + all)
    } catch {
      // No such runtime.
    }
    for (const id of ids) {
      const directory = `${host}${all}/${id}`
      if (existsSync(`${directory}/${SOCKET}`)) found.set(id, { directory })
    }
  }
  return found
}

/**
 * A shim is started with the id of its sandbox, in the directory that says whose that is. Whoever runs in a container may give
 * himself any name, but not the host's processes for company.
 */
function nameGuest(process: string, guests: Map<string, Found>): void {
  const words = textOf(`/proc/${process}/cmdline`).split('\0')
  const guest = words[0]?.includes('containerd-shim-kata') === true && guests.get(words[words.indexOf('-id') + 1] ?? '')
  if (!guest || linkOf(`/proc/${process}/ns/pid`) !== linkOf('/proc/self/ns/pid')) return
  try {
    const { annotations } = parseJson(textOf(`/proc/${process}/cwd/config.json`)) as { annotations?: StringMap }
    guest.pod = annotations?.['io.kubernetes.cri.sandbox-uid'] ?? annotations?.['io.kubernetes.pod.uid'] ?? ''
  } catch {
    // It is being started.
  }
}

function podOf(process: string): string | undefined {
  return POD.exec(textOf(`/proc/${process}/cgroup`))?.[1]?.replaceAll('_', '-')
}

/** In ticks since the machine started. */
function startOf(process: string): number {
  const stat = textOf(`/proc/${process}/stat`)
  // The second field is a name, in which anything may be.
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? Infinity)
}

/** Sandboxes end while they are looked at. */
function attempt(open: () => Place): Place | undefined {
  try {
    return open()
  } catch {
    return undefined
  }
}

/** Processes end while they are looked at. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

function linkOf(path: string): string | undefined {
  try {
    return readlinkSync(path)
  } catch {
    return undefined
  }
}
