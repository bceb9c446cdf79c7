/**
 * The control groups that a node's pods live in: one directory of the same name in every hierarchy of this machine, of
 * cgroup version 1 or 2.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Hierarchies {
  readonly version: 1 | 2
  /** The mount points. */
  readonly dirs: readonly string[]
  /** A v2 hierarchy mounted alongside v1. It has no controllers, but runc creates cgroups in it too. */
  readonly others: readonly string[]
}

/** Finds a machine's effective cgroup hierarchies. Mounted v1 hierarchies own their controllers. */
export function parseHierarchies(mountinfo: string): Hierarchies {
  const found = { cgroup: new Set<string>(), cgroup2: new Set<string>() }
  for (const line of mountinfo.split('\n')) {
    const [before, after] = line.split(' - ')
    const type = after?.split(' ')[0]
    if (type === 'cgroup' || type === 'cgroup2') found[type].add(before!.split(' ')[4]!)
  }
  return found.cgroup.size > 0
    ? { version: 1, dirs: [...found.cgroup], others: [...found.cgroup2] }
    : { version: 2, dirs: [...found.cgroup2], others: [] }
}

function hierarchies(): Hierarchies {
  return parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'))
}

/** @throws Error when this machine has no control groups that may be written */
export function makeCgroups(name: string): void {
  const { version, dirs } = hierarchies()
  if (dirs.length === 0) throw new Error('no cgroups are mounted here, but a kubelet needs them')
  for (const dir of dirs) {
    if (version === 2) delegate(dir)
    mkdirSync(join(dir, name))
    if (version === 2) delegate(join(dir, name))
    // A cgroup v1 cpuset accepts no process until it has CPUs and memory nodes.
    else
      for (const file of ['cpuset.cpus', 'cpuset.mems'])
        if (existsSync(join(dir, file))) writeFileSync(join(dir, name, file), readFileSync(join(dir, file)))
  }
}

/** Enables all controllers of a cgroup for its children. */
function delegate(dir: string): void {
  const words = (file: string) => readFileSync(join(dir, file), 'utf8').trim().split(/\s+/).filter(Boolean)
  const given = new Set(words('cgroup.subtree_control'))
  const wanted = words('cgroup.controllers').filter((controller) => !given.has(controller))
  if (wanted.length === 0) return
  try {
    writeFileSync(join(dir, 'cgroup.subtree_control'), wanted.map((controller) => `+${controller}`).join(' '))
  } catch (cause) {
    const reason =
      (cause as NodeJS.ErrnoException).code === 'EBUSY'
        ? 'it has processes of its own: move them into a group below it, as containers that run containers do'
        : 'it must be writable'
    throw new Error(`${dir} cannot give its controllers (${wanted.join(', ')}) to groups in it; ${reason}`, { cause })
  }
}

/** Removes the cgroups recursively once their processes have exited. */
export async function removeCgroups(name: string): Promise<void> {
  const { dirs, others } = hierarchies()
  for (const dir of [...dirs, ...others]) await remove(join(dir, name))
}

async function remove(dir: string): Promise<void> {
  if (!existsSync(dir)) return
  for (const entry of readdirSync(dir, { withFileTypes: true }))
    if (entry.isDirectory()) await remove(join(dir, entry.name))
  // The kernel releases a cgroup shortly after its last process exits.
  for (let tries = 100; ; tries--) {
    try {
      rmdirSync(dir)
      return
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
      if (tries === 0) throw error
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }
}
