/** The two control planes of bench/upstream.ts. Both have kube-controller-manager, and neither has a scheduler. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { waitFor } from '../../src/operations/virtual-clusters.ts'
import { startControlPlane } from '../../test/support/control-plane.ts'
import { KUBERNETES_VERSION, kubernetesDir } from '../../test/support/kubernetes.ts'
import { findChildByTitle } from '../../test/support/process-title.ts'
import { end, Tenantry } from '../../test/support/tenantry.ts'
import { Client } from '../server/client.ts'

export interface ControlPlane extends AsyncDisposable {
  readonly kubeconfig: string
  /** The processes that exist for this cluster alone, by name. */
  readonly pids: Readonly<Record<string, number>>
  /** Processes that work for the cluster and would serve others too. */
  readonly sharedPids: readonly number[]
  /** Returns the milliseconds until a new kube-apiserver is ready: on an empty etcd, or in a fork that serves `path`. */
  measureStart(path: string): Promise<number>
}

const at = { namespace: 'tenantry' }

export async function startOnEtcd(): Promise<ControlPlane> {
  const plane = await startControlPlane({ programs: kubernetesDir(), scheduler: false })
  return { ...plane, sharedPids: [], measureStart: () => Promise.resolve(plane.readyAfter) }
}

/** A virtual cluster of `tenantry up`, on SQLite. */
export async function startOnTenantry(): Promise<ControlPlane> {
  await using parts = new AsyncDisposableStack()
  const cli = parts.use(new Tenantry())
  const { child } = await cli.start(
    `up --data-dir ${join(cli.home, 'up')} --kubernetes-dir ${dirname(kubernetesDir())}`,
  )
  parts.defer(async () => void (await end(child, 'SIGTERM')))
  const host = new HttpsClient(parseKubeconfig(readFileSync(join(cli.home, 'up/host.kubeconfig'), 'utf8')))
  parts.defer(() => host.close())

  async function run(words: string): Promise<void> {
    const { code, stderr } = await cli.run(`${words} --timeout 600`)
    if (code !== 0) throw new Error(`tenantry ${words}: ${stderr}`)
  }
  const readKubeconfig = async (name: string): Promise<string> =>
    atob((await host.get(resources.secrets, `${name}-kubeconfig`, at))['data'].kubeconfig as string)

  async function measureStart(path: string): Promise<number> {
    const name = 'fork'
    const startedAt = performance.now()
    const spec = { from: { name: 'source' }, kubernetes: { version: KUBERNETES_VERSION } }
    await host.create(resources.virtualclusters, { metadata: { name }, spec }, at)
    await waitFor(
      { client: host, again: String, notify: console.error },
      { ...at, name, seconds: 600, subject: name, done: (now) => (now?.status?.phase === 'Running' ? now : undefined) },
    )
    const client = new Client(await readKubeconfig(name))
    await client.must(path).finally(() => client.close())
    const elapsedMs = performance.now() - startedAt
    // A fork on the own API server would be ready at once.
    findPids(child.pid!, name)
    await run(`delete ${name}`)
    return elapsedMs
  }

  await run(`create source --kubernetes-version ${KUBERNETES_VERSION}`)
  const [kubeconfig, pids] = [await readKubeconfig('source'), findPids(child.pid!, 'source')]
  const kept = parts.move()
  return { kubeconfig, pids, sharedPids: [child.pid!], measureStart, [Symbol.asyncDispose]: () => kept.disposeAsync() }
}

/** @throws Error if the cluster lacks one of its three processes */
function findPids(managerPid: number, cluster: string): Record<string, number> {
  const own = findChildByTitle(`tenantry cluster ${at.namespace}/${cluster}`, managerPid)
  if (own === undefined) throw new Error(`the cluster ${cluster} has no process of its own`)
  const findProgram = (name: string): [string, number] => [
    name,
    Number(execFileSync('pgrep', ['--parent', String(own), '--full', `/${name} `], { encoding: 'utf8' })),
  ]
  return { tenantry: own, ...Object.fromEntries(['kube-apiserver', 'kube-controller-manager'].map(findProgram)) }
}
