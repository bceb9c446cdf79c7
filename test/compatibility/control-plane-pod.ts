/** Both ends of the link to a dedicated control plane's pod, as today's code runs them, with one recorded Secret. */
import { randomInt } from 'node:crypto'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { ControlPlaneServer } from '../../src/serving/control-plane-server.ts'
import { systemClock } from '../../src/client/clock.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { toStateId } from '../../src/manager/api/ids.ts'
import { Link } from '../../src/manager/engines/remote/link.ts'
import { RemoteEngine } from '../../src/manager/engines/remote/engine.ts'
import { StoredStates } from '../../src/manager/engines/stored-states.ts'
import { createBudget } from '../../src/manager/memory/setup.ts'
import { memoryStore } from '../../src/store/memory.ts'

export const STATE = toStateId('0b5e3a52-6f0e-4c1b-9d6a-3f1f4f6f7a10')
export const SERVICE_IP = '10.96.0.77'

/** Starts the pod's server with the keys that the pod mounts, and returns its address. */
export async function startPod(cleanup: AsyncDisposableStack, secret): Promise<string> {
  const identityDir = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-identity-'))).path
  for (const key of ['ca.crt', 'tls.crt', 'tls.key']) writeFileSync(join(identityDir, key), atob(secret.data[key]))
  // The ports are fixed, so concurrent runs need different addresses.
  const address = `127.251.${randomInt(255)}.${randomInt(1, 255)}`
  const server = await ControlPlaneServer.listen({ stateId: STATE, identityDir, address, log: silentLog })
  cleanup.defer(() => server.close(0))
  return address
}

/** Starts the manager's end. `plane` resolves when the pod has replied to `start`. */
export function startManager(cleanup: AsyncDisposableStack, socket: Duplex, spec, podIP: string) {
  const store = memoryStore()
  const runtime = new Runtime({ log: silentLog, store })
  const budget = createBudget(runtime, { storeLimitBytes: undefined, memoryLimitBytes: 1 << 30 }, () => undefined)
  const link = new Link(socket, systemClock)
  cleanup.defer(async () => {
    link.destroy('the test has ended')
    await link.closed
    budget.close()
    await runtime.close()
  })
  const allocate = async ({ service }) => ({
    spec: { ...service.spec, clusterIP: SERVICE_IP, clusterIPs: [SERVICE_IP], ipFamilies: ['IPv4'] },
    warnings: [],
    end: () => undefined,
  })
  const dataDir = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-audit-'))).path
  const options = {
    runtime,
    budget,
    states: new StoredStates({ store, kind: 'memory', dataDir, budget }),
    settings: {},
    auditDir: dataDir,
    getHostAccess: () => ({ logs: {}, connections: {}, serviceHost: { allocate }, serviceRange: '10.96.0.0/12' }),
  }
  const remote = {
    link,
    host: podIP,
    ended: link.closed,
    memoryLimitBytes: 1 << 30,
    onStarted() {},
    async [Symbol.asyncDispose]() {},
  }
  const engine = new RemoteEngine(options, { isLocal: false, maxConcurrentStarts: 1, connect: async () => remote })
  const plane = engine.start({ ...spec, proxy: { port: 20_443, mayServe: () => true } }, new AbortController().signal)
  return { store, link, plane }
}
