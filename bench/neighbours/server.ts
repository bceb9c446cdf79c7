/**
 * Runs a host cluster and its manager on durable SQLite, and prints the kubeconfigs of four tenants as one line of JSON. The
 * argument is the engine of the tenant `auto`. The commands on standard input are:
 * - `await-move` responds when that tenant is dedicated, and confined to half of the CPUs.
 * - `forward` makes the manager copy the bytes of its new connections, as it does for a pod or with replicas.
 * - `adopt` makes the manager pass those connections to the child process again.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createCluster, createVirtualCluster } from '../../src/index.ts'
import { findChildByTitle } from '../../test/support/process-title.ts'
import { pause } from '../report.ts'

const MOVE_TIMEOUT_MS = 120_000

using dataDir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-neighbours-'))
await using host = await createCluster({ store: 'sqlite', dataDir: dataDir.path, nodes: 1 })
const tenants = {
  packed: await createVirtualCluster({ host, name: 'packed', engine: 'packed' }),
  auto: await createVirtualCluster({ host, name: 'auto', engine: process.argv[2] as 'auto' }),
  quiet: await createVirtualCluster({ host, name: 'quiet', engine: 'packed' }),
  apart: await createVirtualCluster({ host, name: 'apart', engine: 'dedicated' }),
}
const manager = await host.manager()
const getPlane = () => manager.controlPlane(tenants.auto.object.metadata.uid!)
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
