/** Virtual clusters move between replicas without a failed request. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get } from 'node:https'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { ClientGoLoad, skipWithoutClientGo } from '../support/client-go-load.ts'
import { eventually } from '../support/eventually.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { haveEqualShares, PROCESSES, ReplicaSet } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'
import { checkPromisedTime } from '../support/promised-times.ts'

const ROUNDS = Number(process.env['TENANTRY_HANDOVER_ROUNDS'] ?? 1)
const NUMBERS = [2, 3]
/** Longer than a leaving replica waits for the end of forwarded connections. */
const SLOW_START_MS = 6000

/** A TCP load balancer in front of all replicas. It uses round robin, and tries the next replica if one refuses a connection. */
async function startBalancer(port: number) {
  let turn = 0
  const forward = async (client: Socket) => {
    client.on('error', () => undefined)
    const first = turn++
    for (let i = 0; i < NUMBERS.length; i++) {
      const backend = connect({ host: `127.0.0.${NUMBERS[(first + i) % NUMBERS.length]}`, port, noDelay: true })
      if (!(await once(backend, 'connect').catch(() => undefined))) continue
      backend.on('error', () => client.destroy())
      return void client.pipe(backend).pipe(client)
    }
    client.destroy()
  }
  const server = createServer({ pauseOnConnect: true, noDelay: true }, (client) => void forward(client))
  await once(server.listen(0, '127.0.0.2'), 'listening')
  return { port: (server.address() as AddressInfo).port, [Symbol.dispose]: () => void server.close() }
}

describe('a rolling restart of two replicas', { skip: skipWithoutPostgres() || skipWithoutClientGo() }, () => {
  let server: PostgresServer
  before(async () => void (server = await PostgresServer.start()))
  after(() => server[Symbol.asyncDispose]())

  it('fails no request of client-go, and costs no controller its lease', async (t) => {
    await using cleanup = new AsyncDisposableStack()
    // A long Lease keeps a busy machine from causing an unplanned takeover.
    const set = cleanup.use(await ReplicaSet.create(server, `--lease-duration 60 --processes ${PROCESSES}`))
    await Promise.all(NUMBERS.map((n) => set.start(n)))
    await set.balanced(2)
    const loads = await Promise.all(
      NUMBERS.map(async (n) => {
        const name = await set.findName(`127.0.0.${n}`, `tenant${n}`)
        await set.host.create(name)
        await set.host.phase(name, 'Running')
        const kubeconfig = await set.readKubeconfig(name, '127.0.0.2')
        const port = /127\.0\.0\.2:(\d+)/.exec(kubeconfig)![1]!
        const balancer = cleanup.use(await startBalancer(Number(port)))
        return cleanup.use(await ClientGoLoad.start(kubeconfig.replace(`:${port}`, `:${balancer.port}`)))
      }),
    )
    const moves: [start: number, end: number][] = []
    const measure = async (change: () => Promise<unknown>) => {
      const start = Date.now()
      await change()
      moves.push([start, Date.now()])
    }
    for (let round = 0; round < ROUNDS; round++) {
      for (const n of NUMBERS) {
        await measure(async () => assert.equal(await end(set.replicas.get(`127.0.0.${n}`)!.child, 'SIGTERM'), 0))
        await set.balanced(1)
        await set.start(n)
        await measure(() => set.balanced(2))
      }
    }
    const reports = await Promise.all(loads.map((load) => load.stop()))
    const pauses = reports.flatMap(({ slow }) =>
      moves.map(([from, to]) =>
        Math.max(0, ...slow.filter(([at, ms]) => at + ms >= from && at <= to).map(([, ms]) => ms)),
      ),
    )
    const sum = (field: 'requests' | 'resumes' | 'relists') => reports.reduce((all, report) => all + report[field], 0)
    t.diagnostic(`${sum('requests')} requests; ${sum('resumes')} watches resumed, ${sum('relists')} with a new list`)
    checkPromisedTime(t, 'the pause of a handover', pauses)
    for (const { failures, leasesLost, resumes } of reports) {
      assert.deepEqual({ failures, leasesLost }, { failures: [], leasesLost: 0 })
      assert.ok(resumes >= ROUNDS, 'the virtual cluster has not moved')
    }
  })

  it('serves a connection that waits at the leaving replica for a slow successor, and logs the delay', async () => {
    await using set = await ReplicaSet.create(server, `--lease-duration 120 --processes ${PROCESSES}`)
    const [leaving, successor] = await Promise.all([set.start(2), set.start(3)])
    await set.balanced(2)
    const name = await set.findName(leaving.address, 'tenant')
    await set.host.create(name)
    await set.host.phase(name, 'Running')
    const kubeconfig = await set.readKubeconfig(name, leaving.address)
    const endpoint = { host: leaving.address, port: Number(/127\.0\.0\.2:(\d+)/.exec(kubeconfig)![1]) }

    // The successor starts no cluster until it has listed the host objects.
    successor.toHost.cut()
    const exit = end(leaving.child, 'SIGTERM')
    await eventually('the shards have moved', async () => haveEqualShares(await set.readHolders(), 1))
    // This client has neither a timeout nor a retry.
    const request = get({ ...endpoint, path: '/livez', agent: false, rejectUnauthorized: false })
    const outcome = once(request, 'response').then(([response]) => response.resume().statusCode, String)
    const warning = new RegExp(`replica ${successor.address} has not confirmed the start.*/${name}`)
    await eventually('the leaving replica warns', () => warning.test(leaving.log))
    await Promise.race([exit, delay(SLOW_START_MS)])
    successor.toHost.heal()
    assert.equal(await outcome, 200)
    assert.equal(await exit, 0)
  })
})
