/** Creates the virtual clusters of the demo and deploys its application. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../client/contract.ts'
import { HttpsClient } from '../client/https.ts'
import { parseKubeconfig } from '../client/kubeconfig.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { application, demoNamespace } from './demo-application.ts'
import { CliError, exitCodes } from './errors.ts'
import { DEFAULT_NAMESPACE, readAdminKubeconfig, waitFor } from './virtual-clusters.ts'

export const NAMES = ['red', 'blue'] as const

/** A fork of the first virtual cluster. */
export const FORK = 'green'

const PODS_EACH = 4

const TIMEOUT_SECONDS = 60

/** Hints need no host options, because other commands find the demo's host by default. */
export const again = (words: string): string => `tenantry ${words}`

interface DemoHost {
  readonly client: Client
  /** Receives the kubeconfig of each virtual cluster. */
  readonly dataDir: string
  notify(line: string): void
}

/** Creates both virtual clusters, deploys into each through its own API, forks one, and follows the pods. */
export async function runDemo(demo: DemoHost, step: (line: string) => void): Promise<void> {
  const host = demo.client
  await create(host, resources.namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: DEFAULT_NAMESPACE },
  })
  await Promise.all(
    NAMES.map(async (name) => {
      const object = await startVirtualCluster(demo, name, {})
      step(`virtual cluster "${name}" is ready at ${object.status!.endpoint!}`)
      await using tenant = await connect(demo, object)
      for (const [resource, part] of application) await create(tenant.client, resource, part)
      step(`"${name}": namespace, config map, secret, deployment of 3, service and a pod created through its own API`)
      await running(tenant.client, name, step)
    }),
  )
  const fork = await startVirtualCluster(demo, FORK, { from: { name: NAMES[0] } })
  step(
    `virtual cluster "${FORK}" is a fork of "${NAMES[0]}", with the same objects and its own keys, at ${fork.status!.endpoint!}`,
  )
  await using tenant = await connect(demo, fork)
  await running(tenant.client, FORK, step)
}

async function startVirtualCluster(
  { client: host, notify }: DemoHost,
  name: string,
  spec: object,
): Promise<VirtualCluster> {
  const where = { namespace: DEFAULT_NAMESPACE, name }
  const object = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: where, spec }
  await create(host, resources.virtualclusters, object)
  return waitFor(
    { client: host, again, notify },
    {
      ...where,
      seconds: TIMEOUT_SECONDS,
      subject: `virtual cluster "${name}"`,
      done: (vc) => (vc?.status?.phase === 'Running' ? vc : undefined),
    },
  )
}

/** Also saves the kubeconfig for the user. */
async function connect(demo: DemoHost, object: VirtualCluster): Promise<AsyncDisposable & { readonly client: Client }> {
  const kubeconfig = await readAdminKubeconfig({ client: demo.client, again }, object)
  writeFileSync(join(demo.dataDir, `${object.metadata.name!}.kubeconfig`), kubeconfig, { mode: 0o600 })
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  return { client, [Symbol.asyncDispose]: () => client.close() }
}

async function create(client: Client, resource: (typeof application)[number][0], object: KubeObject): Promise<void> {
  try {
    await client.create(
      resource,
      object,
      object.metadata.namespace === undefined ? {} : { namespace: object.metadata.namespace },
    )
  } catch (error) {
    // A reused data directory already has the object.
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}

/** Resolves when all pods of the application run, as the tenant sees it. */
async function running(tenant: Client, name: string, step: (line: string) => void): Promise<void> {
  const pods = tenant.informer(resources.pods, { namespace: demoNamespace })
  let stop: (() => void) | undefined
  let timer: NodeJS.Timeout | undefined
  let reported = -1
  try {
    await new Promise<void>((done, fail) => {
      timer = setTimeout(() => {
        const states = pods.list().map((p) => `${p.metadata.name!}=${p['status']?.phase}`)
        fail(
          new CliError(
            `"${name}": pods are not running after ${TIMEOUT_SECONDS} s: ${states.join(', ') || 'there are none'}`,
            exitCodes.timeout,
          ),
        )
      }, TIMEOUT_SECONDS * 1000)
      stop = pods.onEvent(() => {
        const count = pods.list().filter((p) => p['status']?.phase === 'Running').length
        if (count > reported) step(`"${name}": ${count} of ${PODS_EACH} pods running`)
        reported = Math.max(reported, count)
        if (count >= PODS_EACH) done()
      })
    })
  } finally {
    clearTimeout(timer)
    stop?.()
  }
}
