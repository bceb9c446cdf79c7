import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Client } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { application, demoNamespace } from '../../operations/demo-application.ts'
import { readString, type Command } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { formatTable, printMessage } from '../output.ts'
import { waitForSignal } from '../signals.ts'
import { DEFAULT_NAMESPACE, readAdminKubeconfig, waitFor } from '../../operations/virtual-clusters.ts'
import { runOptions } from '../flags/run-options.ts'
import { startUp, type Up } from './up.ts'

const NAMES = ['red', 'blue'] as const
/** A fork of the first virtual cluster. */
const FORK = 'green'
const PODS_EACH = 4
const TIMEOUT_SECONDS = 60

/** Hints need no host options, because other commands find the demo's host by default. */
const again = (words: string): string => `tenantry ${words}`

export const command: Command = {
  name: 'demo',
  summary: 'run a local demo: a host, two virtual clusters with the same application, and a fork',
  usage: 'demo [--once] [OPTIONS]',
  options: {
    ...runOptions,
    'data-dir': {
      type: 'string',
      value: 'DIR',
      description: 'directory for stored data',
      default: 'a temporary directory',
    },
    once: { type: 'boolean', description: 'exit once all pods are running' },
  },
  words: [0, 0],
  stays: true,
  examples: ['tenantry demo', 'tenantry demo --once --nodes 5'],

  async run(input) {
    const given = readString(input, 'data-dir')
    const dataDir = given === undefined ? mkdtempSync(join(tmpdir(), 'tenantry-demo-')) : resolve(given)
    const started = performance.now()
    const step = (line: string) =>
      process.stdout.write(`${((performance.now() - started) / 1000).toFixed(2).padStart(6)} s  ${line}\n`)
    const ended = waitForSignal()
    const up = await startUp(input, dataDir)
    try {
      const nodes = await up.local.cluster.client.list(resources.nodes)
      step(`host cluster ${up.local.cluster.url} is up, ${nodes.items.length} simulated nodes`)
      await runDemo(up, step)
      step('ready')
      process.stdout.write(await formatPodTables(up))
      if (input.options['once'] === true) return exitCodes.ok
      process.stdout.write(formatHints(up, dataDir, given !== undefined))
      await ended
      process.stdout.write('stopping …\n')
      return exitCodes.ok
    } finally {
      await up.stop()
      if (given === undefined) rmSync(dataDir, { recursive: true, force: true })
    }
  },
}

/** Creates both virtual clusters, deploys into each through its own API, forks one, and follows the pods. */
async function runDemo(up: Up, step: (line: string) => void): Promise<void> {
  const host = up.local.cluster.client
  await create(host, resources.namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: DEFAULT_NAMESPACE },
  })
  await Promise.all(
    NAMES.map(async (name) => {
      const object = await startVirtualCluster(host, name, {})
      step(`virtual cluster "${name}" is ready at ${object.status!.endpoint!}`)
      await using tenant = await connect(up, object)
      for (const [resource, part] of application) await create(tenant.client, resource, part)
      step(`"${name}": namespace, config map, secret, deployment of 3, service and a pod created through its own API`)
      await running(tenant.client, name, step)
    }),
  )
  const fork = await startVirtualCluster(host, FORK, { from: { name: NAMES[0] } })
  step(`virtual cluster "${FORK}" is a fork of "${NAMES[0]}", with the same objects and its own keys, at ${fork.status!.endpoint!}`) // prettier-ignore
  await using tenant = await connect(up, fork)
  await running(tenant.client, FORK, step)
}

async function startVirtualCluster(host: Client, name: string, spec: object): Promise<VirtualCluster> {
  const where = { namespace: DEFAULT_NAMESPACE, name }
  const object = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: where, spec }
  await create(host, resources.virtualclusters, object)
  return waitFor(
    { client: host, again, notify: printMessage },
    {
      ...where,
      seconds: TIMEOUT_SECONDS,
      subject: `virtual cluster "${name}"`,
      done: (vc) => (vc?.status?.phase === 'Running' ? vc : undefined),
    },
  )
}

/** Also saves the kubeconfig for the user. */
async function connect(up: Up, object: VirtualCluster): Promise<AsyncDisposable & { readonly client: Client }> {
  const kubeconfig = await readAdminKubeconfig({ client: up.local.cluster.client, again }, object)
  writeFileSync(join(up.dataDir, `${object.metadata.name!}.kubeconfig`), kubeconfig, { mode: 0o600 })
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

/** Formats the pods as each tenant and the host see them. */
async function formatPodTables(up: Up): Promise<string> {
  const host = up.local.cluster.client
  const parts: string[] = []
  for (const name of [...NAMES, FORK]) {
    const vc = await host.get<VirtualCluster>(resources.virtualclusters, name, { namespace: DEFAULT_NAMESPACE })
    const tenant = new HttpsClient(parseKubeconfig(await readAdminKubeconfig({ client: host, again }, vc)))
    try {
      const pods = await tenant.list(resources.pods, { namespace: demoNamespace })
      const rows = pods.items.map((p) => [
        p.metadata.name!,
        String(p['status'].phase),
        String(p['status'].podIP),
        String(p['spec'].nodeName),
      ])
      parts.push(
        `\nAs "${name}" sees it (namespace ${demoNamespace}):\n${formatTable(['POD', 'STATUS', 'IP', 'NODE'], rows)}`,
      )
    } finally {
      await tenant.close()
    }
  }
  const onHost = await host.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
  const rows = onHost.items.map((p) => [
    p.metadata.namespace!,
    p.metadata.name!,
    String(p['status'].phase),
    String(p['spec'].nodeName),
    p.metadata.annotations!['tenantry.dev/cluster']!.split('/')[1]!,
  ])
  parts.push(`\nAs the host sees it:\n${formatTable(['NAMESPACE', 'POD', 'STATUS', 'NODE', 'TENANT'], rows)}`)
  return parts.join('')
}

function formatHints(up: Up, dataDir: string, kept: boolean): string {
  return `
Continue in another terminal:
  npx tenantry list
  npx tenantry fork blue purple
  npx tenantry connect red -- kubectl get pods -A
  kubectl --kubeconfig ${join(dataDir, 'red.kubeconfig')} get all -n ${demoNamespace}
  kubectl --kubeconfig ${up.kubeconfig} get virtualclusters -A     (the host)

Ctrl-C stops everything${kept ? '; the data directory is kept' : ' and removes its data'}.
`
}
