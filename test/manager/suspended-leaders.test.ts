/** A manager process that was suspended beyond its Lease writes nothing to the host. */
import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { cpSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { isReason } from '../../src/machinery/status.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, web, type AuditEvent } from '../support/managers.ts'
import { Random } from '../e2e/storms/random.ts'
import { readSeed } from '../support/seed.ts'

const random = new Random(readSeed(1))
const rounds = Number(process.env['TENANTRY_PAUSE_ROUNDS'] ?? 4)

let host: ManagedHost
before(async () => {
  host = await ManagedHost.start()
})
after(() => host[Symbol.asyncDispose]())

test(`leaders are suspended and resumed at random, ${rounds} times: a resumed former leader writes nothing`, async (t) => {
  const seconds = 4
  const kubeconfig = join(host.path('.'), 'host.kubeconfig')
  writeFileSync(kubeconfig, host.kubeconfig)
  await host.create('held')
  {
    await using first = await host.manager('a')
    const { uid } = (await host.phase('held', 'Running')).metadata
    await deploy(first.manager.controlPlane(uid!)!.admin)
  }
  const names = ['a', 'b', 'c']
  for (const copy of names.slice(1)) cpSync(host.path('a'), host.path(copy), { recursive: true })
  const judge = new Judge()
  host.audit((event) => judge.hear(event))

  const children = new Map<string, ChildProcess>()
  let over = false
  const start = (name: string): void => {
    const log = openSync(host.path(`${name}.log`), 'a')
    const script = join(import.meta.dirname, 'holders/manager.ts')
    const child = spawn(process.execPath, [script, name, kubeconfig, host.path(name), String(seconds)], {
      stdio: ['ignore', log, log],
    })
    children.set(name, child)
    // A manager that loses leadership exits and waits to acquire it again.
    child.once('exit', (code, signal) => {
      if (over) return
      judge.ended.push(`${name}: ${signal ?? code}`)
      start(name)
    })
  }
  for (const name of names) start(name)
  const busy = keepBusy(() => over)
  try {
    // On a busy machine some rounds are too short to prove anything.
    for (let round = 0; round < rounds || (round < 5 * rounds && !judge.hasEnoughWrites); round++) {
      await eventually('one manager leads', () => judge.lately > ENOUGH)
      await delay(random.next() * 1000)
      const before = judge.takeovers
      const holder = judge.holder!
      const child = children.get(holder)!
      child.kill('SIGSTOP')
      // Sometimes the manager resumes before its Lease expires.
      const short = round % 3 === 2
      if (short) await delay(random.next() * seconds * 1000)
      else await eventually('another manager has taken over', () => judge.takeovers > before)
      await delay(random.next() * 500)
      judge.wakes(holder)
      child.kill('SIGCONT')
      await delay(500 + random.next() * 1000)
    }
    await eventually('the last manager leads', () => judge.lately > ENOUGH)
  } finally {
    over = true
    judge.end()
    await busy
    for (const child of children.values()) {
      child.kill('SIGCONT')
      child.kill('SIGKILL')
    }
  }
  t.diagnostic(
    `${judge.takeovers} takeovers; writes ${JSON.stringify([...judge.writes])}; ended ${judge.ended.join(', ')}`,
  )
  assert.deepEqual(judge.wrong, [])
  assert.ok(judge.takeovers > rounds / 2)
  assert.ok(judge.hasEnoughWrites, 'too few writes to prove anything')
})

/**
 * Keeps changing the tenant's workload on whichever manager serves it, and lets each leader continue with its own
 * state.
 */
async function keepBusy(over: () => boolean): Promise<void> {
  for (let replicas = 0; !over(); replicas = (replicas + 1) % 4) {
    await delay(50)
    try {
      const { status } = await host.get('held')
      if (status?.phase === 'Waiting') {
        const body = { metadata: { annotations: { 'tenantry.dev/lost-state': 'discard' } } }
        await host.client.patch(resources.virtualclusters, 'held', { type: 'merge', body }, at)
      }
      const secret = await host.client.get(resources.secrets, 'held-kubeconfig', at)
      const text = Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()
      const tenant = new HttpsClient(parseKubeconfig(text), { timeout: 2000, retries: 0 })
      try {
        const body = { spec: { replicas } }
        await tenant.patch(resources.deployments, 'web', { type: 'merge', body }, { namespace: 'default' })
      } catch (error) {
        if (!isReason(error, 'NotFound')) throw error
        await tenant.create(resources.deployments, web, { namespace: 'default' })
      } finally {
        await tenant.close()
      }
    } catch {
      // The serving manager is suspended or has exited.
    }
  }
}

/** The number of writes by a holder that a conclusive round needs. */
const ENOUGH = 10
/**
 * Milliseconds that a write may be in flight. This is shorter than the final part of a Lease, in which the leader sends
 * no writes.
 */
const IN_FLIGHT_MS = 500

/** Observes all host writes in the order of their responses. */
class Judge {
  /** When the host last stalled. The order of requests that were sent during a stall is unknown. */
  #still = 0
  #checkedAt = Date.now()
  readonly #looking = setInterval(() => {
    const now = Date.now()
    if (now - this.#checkedAt > IN_FLIGHT_MS) this.#still = now
    this.#checkedAt = now
  }, 20)

  /** The Lease holder, and the time at which its acquisition was confirmed. */
  #since = 0
  holder: string | undefined
  takeovers = 0
  /** Writes of the holder. */
  lately = 0
  /** Its first write may be one that was already queued for the socket. */
  #woken: string | undefined
  readonly writes = new Map<string, number>()

  get hasEnoughWrites(): boolean {
    return [...this.writes.values()].every((count) => count > ENOUGH)
  }

  /**
   * A manager that may have lost the Lease resumes. It may have been suspended between its last Lease check and the
   * socket write, so that single write is sent now.
   */
  wakes(writer: string): void {
    this.#woken = writer
  }

  end(): void {
    clearInterval(this.#looking)
  }

  readonly wrong: string[] = []
  readonly ended: string[] = []

  hear({
    verb,
    userAgent = '',
    objectRef,
    requestReceivedTimestamp,
    stageTimestamp,
    responseObject,
    responseStatus,
  }: AuditEvent): void {
    const writer = userAgent.split(' ')[0]!
    if (!['a', 'b', 'c'].includes(writer)) return
    const { resource, namespace, name } = objectRef ?? {}
    if (resource === 'leases') {
      const got = responseStatus!.code < 300 && (responseObject?.['spec'].holderIdentity ?? null) !== null
      if (!got || writer === this.holder) return
      this.holder = writer
      this.#since = Date.parse(stageTimestamp)
      this.takeovers++
      this.lately = 0
      return
    }
    this.writes.set(writer, (this.writes.get(writer) ?? 0) + 1)
    if (writer === this.holder) this.lately++
    // A write received before the Lease changed hands is valid.
    const received = Date.parse(requestReceivedTimestamp)
    if (writer === this.holder || received <= this.#since || received - this.#still <= IN_FLIGHT_MS) return
    if (writer === this.#woken) this.#woken = undefined
    else
      this.wrong.push(
        `${writer} wrote while ${this.holder} held: ${verb} ${resource} ${namespace}/${name} at ${requestReceivedTimestamp}`,
      )
  }
}
