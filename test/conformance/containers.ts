/** Conformance targets that run real containers on two real nodes. */
import { copyFileSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { eventually } from '../support/eventually.ts'
import { kubernetesDir } from '../support/kubernetes.ts'
import { embedded } from '../support/node/embedded.ts'
import { archiveOf, images } from '../support/node/images.ts'
import { startManager, tenantryOn } from '../support/node/manager.ts'
import { startNode, type NodeOptions, type RealNode } from '../support/node/node.ts'
import { ownNodes } from '../support/node/own-nodes.ts'
import type { Launcher } from '../support/processes.ts'
import { conformanceImages } from './images.ts'

export interface ServerOfContainers extends AsyncDisposable {
  /** The path of a kubeconfig for programs on the machine. */
  readonly kubeconfig: string
  /** The first node's machine, from which tests reach pods. */
  readonly machine: Launcher
}

/** An embedded cluster as the whole control plane of real nodes. */
export function startWithNode(dir: string): Promise<ServerOfContainers> {
  return start(dir, { controlPlane: embedded }, (node) => Promise.resolve(node.podKubeconfig))
}

/** A virtual cluster with nodes of its own, which have joined it with a token. */
export function startOwn(dir: string): Promise<ServerOfContainers> {
  const controlPlane: NodeOptions['controlPlane'] = (site) => ownNodes(site, 'packed')
  return start(dir, { controlPlane, addOns: true }, (node) => Promise.resolve(node.podKubeconfig))
}

/** Upstream's suite creates RuntimeClasses with this handler. */
const HANDLER = 'test-handler'

/** The objects that a host administrator provides for tenants. */
const runtimeClass = {
  apiVersion: 'node.k8s.io/v1',
  kind: 'RuntimeClass',
  metadata: { name: 'for-tenants' },
  handler: HANDLER,
}

const labels = { app: 'resident' }
const RESIDENT = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'resident' },
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'resident', image: images.pause }] } },
  },
}

/**
 * A virtual cluster whose host is a real cluster. Its manager runs on the first node's machine, where pods reach it.
 * @param settings arguments for `tenantry create`
 */
export function startVirtual(dir: string, settings: readonly string[] = []): Promise<ServerOfContainers> {
  return start(dir, { handlers: [HANDLER] }, async (node) => {
    await node.run('kubectl', ['create', '--filename', '-'], { input: JSON.stringify(runtimeClass) })
    const rules = JSON.stringify({ runtimeClasses: [runtimeClass.metadata.name] })
    await startManager(node, ['--rules', rules, '--kubernetes-dir', dirname(kubernetesDir())])
    await tenantryOn(node, 'create', 'conformance', ...settings)
    const service = [
      '--namespace',
      'tenantry',
      'get',
      'service',
      'conformance',
      '--output',
      'jsonpath={.spec.clusterIP}',
    ]
    const address = await node.run('kubectl', service)
    // Names of Services are known to pods, not to the node.
    const kubeconfig = await tenantryOn(node, 'connect', 'conformance', '--print', '--server', `https://${address}`)
    // The suite wants to see the nodes, and a tenant sees those that run its pods.
    const env = { KUBECONFIG: join(dir, 'tenant.kubeconfig') }
    writeFileSync(env.KUBECONFIG, kubeconfig, { mode: 0o600 })
    // The node's rules for a new Service come a moment after it.
    await eventually('the Service routes to the API server', () =>
      node.run('kubectl', ['get', '--raw', '/readyz'], { env }),
    )
    await node.run('kubectl', ['create', '-f', '-'], { env, input: JSON.stringify(RESIDENT) })
    const everywhere = '--for=jsonpath={.status.numberReady}=2'
    await node.run('kubectl', ['wait', everywhere, 'daemonset/resident', '--timeout=300s'], { env })
    return kubeconfig
  })
}

/** @param dir receives the logs of all programs @param serve returns the kubeconfig of the cluster under test */
async function start(
  dir: string,
  options: NodeOptions,
  serve: (node: RealNode) => Promise<string>,
): Promise<ServerOfContainers> {
  mkdirSync(dir, { recursive: true })
  const node = await startNode(options)
  const nodes = [node]
  const dispose = async () => {
    for (const { name, logs } of nodes)
      for (const log of globSync('*.log', { cwd: logs })) copyFileSync(join(logs, log), join(dir, `${name}-${log}`))
    await node[Symbol.asyncDispose]()
  }
  try {
    const archive = archiveOf(conformanceImages)
    const joined = node.join().then(async (second) => {
      nodes.push(second)
      await second.serveImages(archive)
    })
    const [served] = await Promise.all([serve(node), node.serveImages(archive), joined])
    const kubeconfig = join(dir, 'kubeconfig')
    writeFileSync(kubeconfig, served, { mode: 0o600 })
    return { kubeconfig, machine: node, [Symbol.asyncDispose]: dispose }
  } catch (error) {
    await dispose()
    throw error
  }
}
