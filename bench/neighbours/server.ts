/**
 * Runs a host cluster and its manager on durable SQLite, and prints the kubeconfigs of four tenants as one line of JSON. The
 * argument is the engine of the tenant `auto`. The commands on standard input are:
 * - `await-move` responds when that tenant is dedicated, and confined to half of the CPUs.
 * - `forward` makes the manager forward that tenant's new connections through a relay, as it does for a pod or with replicas.
 * - `adopt` makes the manager pass those connections to the child process again.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { createManager, startHost } from '../../src/manager/setup.ts'
import { findChildByTitle } from '../../test/support/process-title.ts'
import { pause } from '../report.ts'
import { at, createTenant } from './tenants.ts'

const MOVE_TIMEOUT_MS = 120_000

using dataDir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-neighbours-'))
await using cleanup = new AsyncDisposableStack()
const choice = { store: 'sqlite', dataDir: dataDir.path } as const
const runtime = cleanup.adopt(new Runtime({ log: silentLog, store: await openStore(choice) }), (one) => one.close())
const embedded = cleanup.adopt(await startHost(runtime, { nodes: 1 }), (one) => one.stop())
const host = embedded.client
const connection = parseKubeconfig(embedded.kubeconfig)
const settings = { keepsDedicated: true, usesRelays: true }
const manager = createManager({ ...choice, ...settings, runtime, log: silentLog, host, connection, embedded })
await cleanup.adopt(manager, (one) => one.stop()).start()
await host.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: at.namespace } })
const tenants = {
  packed: await createTenant(host, 'packed', 'packed'),
  auto: await createTenant(host, 'auto', process.argv[2]!),
  quiet: await createTenant(host, 'quiet', 'packed'),
  apart: await createTenant(host, 'apart', 'dedicated'),
}
const getPlane = () => manager.controlPlane(tenants.auto.uid)
const kubeconfigs = Object.entries(tenants).map(([name, { kubeconfig }]) => [name, kubeconfig])
process.stdout.write(`${JSON.stringify(Object.fromEntries(kubeconfigs))}\n`)

let adopt: unknown
for await (const command of createInterface({ input: process.stdin })) {
  if (command === 'await-move') {
    adopt = await waitForMove()
    confine(findChildByTitle('tenantry cluster tenantry/auto')!)
  } else Object.assign(getPlane()!, { adopt: command === 'adopt' ? adopt : undefined })
  process.stdout.write('done\n')
}

/** In an installation, the scheduler and the CPU requests keep the pod of a control plane from taking the manager's CPUs. */
function confine(pid: number): void {
  const cpus = `${availableParallelism() >> 1}-${availableParallelism() - 1}`
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', cpus, String(pid)])
}

/** Only a child process adopts connections. */
async function waitForMove(): Promise<unknown> {
  for (const deadline = performance.now() + MOVE_TIMEOUT_MS; performance.now() < deadline; await pause(100))
    if (getPlane()?.adopt !== undefined) return getPlane()!.adopt
  throw new Error('the manager has not moved the busy tenant')
}
