/**
 * Compares the CPU time to create a virtual cluster and serve its first request with that of an earlier commit.
 *
 * Each round starts a new process for each commit. The process (creation/subject.ts) runs that commit's sources: a manager
 * on durable SQLite and its embedded host, as `tenantry up` does. It creates all VirtualClusters at once, and this process
 * then sends each cluster one GET on a new TLS connection. The GETs alternate between the commits, so that changes in the
 * machine's speed affect both alike.
 *
 * The figure is the CPU time of all threads of that process. It includes the host's share, because each write to the host
 * is a cost of the creation wherever the host runs, and it excludes the client. Each phase ends only when the process has
 * been at rest for a second, so that work after the response counts too. A first batch warms up the compiled code and is
 * reported separately. A second GET to each cluster, again on a new connection, shows what TLS and a request cost
 * without any start. The results are medians of the rounds.
 *
 * Usage: node bench/creation.ts [CLUSTERS] [ROUNDS] [COMMIT]
 */
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import { extractCommit } from '../test/support/earlier-commit.ts'
import type { Command } from './creation/subject.ts'
import { percentile, publish, report } from './report.ts'

const COUNT = Number(process.argv[2] ?? 300)
const ROUNDS = Number(process.argv[3] ?? 3)
const EARLIER = process.argv[4] ?? 'e858158'

/** CPU milliseconds per virtual cluster. */
interface Cost {
  readonly creation: number
  readonly firstRequest: number
  readonly laterRequest: number
  /** Creation and first request in the first batch of a process. */
  readonly cold: number
}

class Subject implements AsyncDisposable {
  readonly started: Promise<unknown>
  readonly #process: ChildProcess
  readonly #exit: Promise<unknown>
  /** The CPU milliseconds of each phase so far, per virtual cluster. */
  readonly phases: number[] = []
  #cpuMs = 0

  constructor(tree: string, dataDir: string) {
    this.#process = fork(join(import.meta.dirname, 'creation/subject.ts'), [tree, dataDir])
    this.#exit = once(this.#process, 'exit')
    this.started = this.#receive()
  }

  run<T>(command: Command): Promise<T> {
    this.#process.send(command)
    return this.#receive()
  }

  async endPhase(): Promise<void> {
    const before = this.#cpuMs
    this.#cpuMs = await this.run<number>({ type: 'rest' })
    this.phases.push((this.#cpuMs - before) / COUNT)
  }

  async #receive<T>(): Promise<T> {
    const failure = this.#exit.then(() => Promise.reject(new Error('a measured process has exited')))
    return (await Promise.race([once(this.#process, 'message'), failure]))[0] as T
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill()
    await this.#exit
  }
}

const current: Cost[] = []
const earlier: Cost[] = []
const directory = mkdtempSync(join(tmpdir(), 'tenantry-bench-'))
try {
  const earlierTree = extractCommit(EARLIER, join(directory, 'tree'))
  for (let round = 0; round < ROUNDS; round++) {
    await using one = new Subject(join(import.meta.dirname, '..'), mkdtempSync(join(directory, 'data-')))
    await using other = new Subject(earlierTree, mkdtempSync(join(directory, 'data-')))
    await runPhases(round % 2 === 0 ? [one, other] : [other, one])
    current.push(toCost(one.phases))
    earlier.push(toCost(other.phases))
  }
} finally {
  rmSync(directory, { recursive: true, force: true })
}

const total = ({ creation, firstRequest }: Cost): number => creation + firstRequest
const FIGURES: Readonly<Record<string, (cost: Cost) => number>> = {
  'CPU to create a cluster and serve its first request': total,
  'Of that, the creation': (cost) => cost.creation,
  'Of that, the first request': (cost) => cost.firstRequest,
  'CPU for a later request on a new connection': (cost) => cost.laterRequest,
  'CPU to create and first use a cluster in a new process': (cost) => cost.cold,
}
for (const [name, read] of Object.entries(FIGURES))
  publish({
    name,
    value: percentile(current.map(read), 0.5),
    unit: 'ms',
    comparison: `against ${percentile(earlier.map(read), 0.5).toFixed(1)} ms`,
  })
const ratios = current.map((cost, round) => total(cost) / total(earlier[round]!))
report({
  name: `CPU to create a virtual cluster and serve its first request, this commit / ${EARLIER}`,
  value: percentile(ratios, 0.5),
  unit: 'ratio',
  goal: { sign: '<=', value: 0.5 },
  comparison: `${ROUNDS} rounds of ${COUNT} clusters: ${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`,
})

async function runPhases(subjects: readonly Subject[]): Promise<void> {
  const endPhase = () => Promise.all(subjects.map((subject) => subject.endPhase()))
  const create = async (prefix: string): Promise<void> => {
    for (const subject of subjects) await subject.run({ type: 'create', prefix, count: COUNT })
    await endPhase()
  }
  const request = async (prefix: string): Promise<void> => {
    const lists = await Promise.all(
      subjects.map((one) => one.run<string[]>({ type: 'kubeconfigs', prefix, count: COUNT })),
    )
    for (let i = 0; i < COUNT; i++) for (const kubeconfigs of lists) await getNamespace(kubeconfigs[i]!)
    await endPhase()
  }
  await Promise.all(subjects.map(({ started }) => started))
  await endPhase()
  await create('cold')
  await request('cold')
  await create('warm')
  await request('warm')
  await request('warm')
}

/** @param phases in the order of `runPhases` */
function toCost(phases: readonly number[]): Cost {
  const [, coldCreation = NaN, coldRequest = NaN, creation = NaN, firstRequest = NaN, laterRequest = NaN] = phases
  return { cold: coldCreation + coldRequest, creation, firstRequest, laterRequest }
}

async function getNamespace(kubeconfig: string): Promise<void> {
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  await client.get(resources.namespaces, 'default')
  await client.close()
}
