import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { demoNamespace } from '../../operations/demo-application.ts'
import { NAMES, FORK, again, runDemo } from '../../operations/demo.ts'
import { readString, type Command } from '../command.ts'
import { exitCodes } from '../../operations/errors.ts'
import { formatTable, printMessage } from '../output.ts'
import { waitForSignal } from '../signals.ts'
import { DEFAULT_NAMESPACE, readAdminKubeconfig } from '../../operations/virtual-clusters.ts'
import { runOptions } from '../flags/run-options.ts'
import { startUp, type Up } from './up.ts'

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
      await runDemo({ client: up.local.cluster.client, dataDir, notify: printMessage }, step)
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
