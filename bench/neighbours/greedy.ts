/** Measures how much a tenant that starts 2,000 pods delays the pods of nine quiet tenants, and what yielding costs it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { resources, type Client, type TestVirtualCluster } from '../../src/index.ts'
import { deploy, PodTarget } from '../pod-target.ts'
import { compare, compareWithItself, mean, pause } from '../report.ts'
import { interleave } from '../rounds.ts'

const BUSY_PODS = 2000
export const QUIET_TENANTS = 9
/** The pods that each quiet tenant creates one after another. All of them start within one burst. */
const SEQUENCE_PODS = 20
/** The pause between two lone pods. */
const PACE_MS = 100
/** How long lone pods are created without a burst. */
const ALONE_MS = 4000
/** A burst has time for only about 50 lone pods, and their start times have a long tail. */
const LONE_ROUNDS = 5
/** The pause for the events and deletions of the previous case. */
const SETTLE_MS = 500

export interface GreedySetup {
  readonly host: Client
  readonly quiet: readonly Client[]
  readonly createTenant: () => Promise<TestVirtualCluster>
}

/** What one case has measured in one round. Times are means from create to Running. */
interface Round {
  readonly tenantMs?: number
  readonly directMs?: number
  /** Of the busy tenant. */
  readonly podsPerSecond?: number
}

type StartPods = (tenant: TestVirtualCluster) => Promise<unknown>

const startDeployment: StartPods = ({ client }) => deploy(client, BUSY_PODS)

/** 64 requests at once, from another process. */
const createOverTls: StartPods = ({ kubeconfig }) => {
  const child = spawn(process.execPath, [join(import.meta.dirname, '../greedy-client.ts'), String(BUSY_PODS), '64'], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })
  child.stdin.end(kubeconfig)
  return once(child, 'exit')
}

/** By the argument of `pods.ts` that selects the part. */
export const GREEDY_PARTS: Readonly<Record<string, (setup: GreedySetup) => Promise<void>>> = {
  'greedy-client': (setup) => compareSequences(setup, '2,000 pod creates', createOverTls),
  'greedy-deployment': (setup) => compareSequences(setup, 'a Deployment of 2,000', startDeployment),
  'greedy-paced': compareLonePods,
}

async function compareSequences(setup: GreedySetup, load: string, startPods: StartPods): Promise<void> {
  const measure = (): Promise<Round> => measureSequences(setup.quiet)
  await runBurst(setup, startPods, measure)
  const { alone, beside } = await interleave({
    alone: measure,
    beside: () => runBurst(setup, startPods, measure),
  })
  compare({
    name: `Pod start in nine tenants, beside ${load}`,
    unit: 'ms',
    values: beside.map(({ tenantMs }) => tenantMs!),
    references: alone.map(({ tenantMs }) => tenantMs!),
    goal: 1.3,
    // Load only adds work.
    control: { min: 0.85 },
  })
}

async function compareLonePods(setup: GreedySetup): Promise<void> {
  // The pods stay until the end, because a tenant's first pod is slower: it also creates the host namespace.
  const tenants = setup.quiet.map((client) => new PodTarget(client))
  const direct = new PodTarget(setup.host)
  const measureUntil = (end: Promise<unknown>): Promise<Round> => measureLonePods(tenants, direct, end)
  const measureAlone = (): Promise<Round> => measureUntil(pause(ALONE_MS))
  const measureBeside = (): Promise<Round> => runBurst(setup, startDeployment, measureUntil)
  const undisturbed = (): Promise<Round> => runBurst(setup, startDeployment, () => Promise.resolve({}))
  await measureBeside()
  const rounds = await interleave(
    { alone: measureAlone, beside: measureBeside, undisturbed, again: measureAlone },
    LONE_ROUNDS,
  )
  await Promise.all([direct, ...tenants].map((target) => target.clear()))
  const select = (key: keyof Round, subject: keyof typeof rounds, reference: keyof typeof rounds) => ({
    unit: key === 'podsPerSecond' ? '/s' : 'ms',
    values: rounds[subject].map((round) => round[key]!),
    references: rounds[reference].map((round) => round[key]!),
  })
  const load = 'beside a Deployment of 2,000'
  compare({ name: `Start of a lone pod, ${load}`, ...select('tenantMs', 'beside', 'alone'), goal: 2 })
  compare({ name: `Start of a lone pod directly on the host, ${load}`, ...select('directMs', 'beside', 'alone') })
  compare({
    name: 'Pods of that Deployment, beside the lone pods',
    ...select('podsPerSecond', 'beside', 'undisturbed'),
  })
  const { values, references } = select('tenantMs', 'again', 'alone')
  compareWithItself('start of a lone pod', 'ms', values, references)
}

/** Runs `measure` while a new tenant starts its pods. `burst` resolves when all of them run. */
async function runBurst(
  { createTenant }: GreedySetup,
  startPods: StartPods,
  measure: (burst: Promise<unknown>) => Promise<Round>,
): Promise<Round> {
  const tenant = await createTenant()
  const [first, last] = [Promise.withResolvers<void>(), Promise.withResolvers<number>()]
  const running = new Set<string>()
  tenant.client.informer(resources.pods, { namespace: 'default' }).onEvent(({ object }) => {
    first.resolve()
    if (object['status']?.phase === 'Running' && running.add(object.metadata.name!).size === BUSY_PODS)
      last.resolve(performance.now())
  })
  const started = startPods(tenant)
  await first.promise
  const startedAt = performance.now()
  const result = await measure(last.promise)
  const [endedAt] = await Promise.all([last.promise, started])
  await tenant[Symbol.asyncDispose]()
  await pause(SETTLE_MS)
  return { ...result, podsPerSecond: (BUSY_PODS * 1000) / (endedAt - startedAt) }
}

/** Returns the milliseconds until the pod runs. */
async function runPod(target: PodTarget, since?: number): Promise<number> {
  const count = target.latencies.length + 1
  await target.create(`quiet-${count}`, since)
  await target.seen(count)
  return target.latencies.at(-1)!
}

/** Each tenant creates its next pod as soon as the previous one runs. */
async function measureSequences(quiet: readonly Client[]): Promise<Round> {
  const targets = quiet.map((client) => new PodTarget(client))
  await Promise.all(
    targets.map(async (target) => {
      for (let i = 0; i < SEQUENCE_PODS; i++) await runPod(target)
    }),
  )
  await Promise.all(targets.map((target) => target.clear()))
  await pause(SETTLE_MS)
  return { tenantMs: mean(targets.flatMap(({ latencies }) => latencies)) }
}

/**
 * Creates one pod at a time, alternately in the next quiet tenant and directly on the host. A pod's time starts when it
 * is due, because the timer of this process is delayed by the same work as a request from outside.
 */
async function measureLonePods(
  tenants: readonly PodTarget[],
  direct: PodTarget,
  until: Promise<unknown>,
): Promise<Round> {
  const [inTenants, onHost]: [number[], number[]] = [[], []]
  const ended = until.then(() => true)
  for (;;) {
    const dueAt = performance.now() + PACE_MS
    if (await Promise.race([ended, pause(PACE_MS)])) return { tenantMs: mean(inTenants), directMs: mean(onHost) }
    if (onHost.length < inTenants.length) onHost.push(await runPod(direct, dueAt))
    else inTenants.push(await runPod(tenants[inTenants.length % tenants.length]!, dueAt))
  }
}
