/** Loses a host with 20 virtual clusters, and recovers them on a new one with the commands of the manual. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { eventually } from './eventually.ts'
import { saveVolumes, type SavedVolumes } from './host-backup-tool.ts'
import { findKubectl } from './kubernetes.ts'
import { end, Tenantry } from './tenantry.ts'
import { claimOf, podWithClaim } from './volumes.ts'

/** A host with storage. `data` stands for what a volume holds. */
export interface Site extends AsyncDisposable {
  readonly kubeconfig: string
  readonly storageClass: string
  readonly container: object
  /** Gives the volume of a running pod data that no other volume has, and returns it. */
  writeData(tenantKubeconfig: string, hostPod: KubeObject): Promise<string>
  readData(tenantKubeconfig: string, hostPod: KubeObject): Promise<string>
  /** The host's backup tool saves the data, and returns the function that restores some of the claims on another site. */
  saveData(saved: SavedVolumes): Promise<(site: this, selected: SavedVolumes) => Promise<void>>
}

const { virtualclusters, namespaces, configmaps, pods, persistentvolumeclaims: claims } = resources
const inDefault = { namespace: 'default' }
const apiVersion = 'tenantry.dev/v1alpha1'
const WAIT_MS = 600_000
const ISOLATION = { networkPolicy: {}, quota: { pods: '5' } }
const ISSUERS = {
  metadata: { name: 'issuers' },
  data: { config: '{"apiVersion":"apiserver.config.k8s.io/v1","kind":"AuthenticationConfiguration","jwt":[]}' },
}
const SPECS = [
  { className: 'gold' },
  { placement: 'single' },
  { engine: 'dedicated' },
  { authenticationFrom: { configMapKeyRef: { name: 'issuers', key: 'config' } } },
  { className: 'gold', placement: 'single' },
]
const CLUSTERS = Array.from({ length: 20 }, (_, i) => ({
  namespace: `team-${i % 4}`,
  // Clusters of different namespaces share their names.
  name: `c${Math.floor(i / 4)}`,
  spec: SPECS[i] ?? {},
}))

/** Returns the shell blocks of the runbook. */
function readRunbook(): string[] {
  const page = readFileSync(join(import.meta.dirname, '../../docs/operations/backup-and-restore.md'), 'utf8')
  const [section] = /^### Recover from the loss of the host\n[^]*?(?=^### )/m.exec(page)!
  return [...section.matchAll(/^ *```sh\n([^]*?)^ *```$/gm)].map(([, commands]) => commands)
}

async function startManager(cli: Tenantry, site: Site, name: string) {
  const kubeconfig = join(cli.home, `${name}.kubeconfig`)
  writeFileSync(kubeconfig, site.kubeconfig)
  const backups = join(cli.home, 'backups')
  const { child } = await cli.start(
    `manager --kubeconfig ${kubeconfig} --data-dir ${join(cli.home, name)} --backup-dir ${backups} --isolation ${JSON.stringify(ISOLATION)}`,
  )
  const host = new HttpsClient(parseKubeconfig(site.kubeconfig))
  const clients = [host]
  const PATH = [join(cli.home, 'bin'), dirname(findKubectl()!), cli.env['PATH']].join(':')
  const env = { ...cli.env, PATH, KUBECONFIG: kubeconfig, BACKUPS: backups }
  return {
    host,
    run: (commands) =>
      new Promise((resolve) =>
        execFile('sh', ['-ec', commands], { env }, (error, stdout, stderr) =>
          resolve({ code: error?.code ?? 0, output: stdout + stderr }),
        ),
      ),
    /** @param earlier a kubeconfig from the lost host, whose keys must still be valid */
    async connect({ namespace, name: cluster }, earlier?: string) {
      const read = () => host.get(resources.secrets, `${cluster}-kubeconfig`, { namespace })
      const text = atob((await eventually(`${namespace}/${cluster} has a kubeconfig`, read, WAIT_MS)).data.kubeconfig)
      clients.push(new HttpsClient({ ...parseKubeconfig(earlier ?? text), server: parseKubeconfig(text).server }))
      return { kubeconfig: text, tenant: clients.at(-1)! }
    },
    async [Symbol.asyncDispose]() {
      await end(child, 'SIGKILL')
      for (const client of clients) await client.close()
    },
  }
}

const getOwner = ({ metadata }: KubeObject) => metadata.annotations?.['tenantry.dev/cluster']

function waitForPod(host: Client, tenant: Client, { namespace, name }): Promise<KubeObject> {
  const find = async () => {
    const { items } = await host.list(pods, { labelSelector: 'tenantry.dev/managed-by' })
    const pod = items.find((one) => getOwner(one) === `${namespace}/${name}` && one.status.phase === 'Running')
    const states = [await tenant.get(claims, 'data', inDefault), await tenant.get(pods, 'db', inDefault)]
    return states.map(({ status }) => status.phase).join() === 'Bound,Running' && pod
  }
  return eventually(`the pod of ${namespace}/${name} runs with its claim`, find, WAIT_MS)
}

/** Returns what the clusters had when their scheduled backups were taken. */
async function populate(cli: Tenantry, site: Site) {
  await using manager = await startManager(cli, site, 'lost')
  const { host } = manager
  for (const name of new Set(CLUSTERS.map(({ namespace }) => namespace)))
    await host.create(namespaces, { metadata: { name, labels: { tier: name === 'team-0' ? 'gold' : 'plain' } } })
  await host.create(configmaps, ISSUERS, { namespace: 'team-3' })
  await host.create(resources.virtualclusterclasses, {
    apiVersion,
    kind: 'VirtualClusterClass',
    metadata: { name: 'gold' },
    spec: { namespaceSelector: { matchLabels: { tier: 'gold' } }, defaults: { isolation: { quota: { pods: '9' } } } },
  })
  for (const { namespace, name, spec } of CLUSTERS)
    await host.create(virtualclusters, { apiVersion, kind: 'VirtualCluster', metadata: { name }, spec }, { namespace })
  const filled = []
  for (const cluster of CLUSTERS) {
    const { kubeconfig, tenant } = await manager.connect(cluster)
    await eventually('the storage class is mirrored', () => tenant.get(resources.storageclasses, site.storageClass))
    await tenant.create(configmaps, { metadata: { name: 'owner' }, data: { team: cluster.namespace } }, inDefault)
    await tenant.create(claims, claimOf('data', { storageClassName: site.storageClass }, '8Mi'), inDefault)
    const pod = podWithClaim('db', 'data')
    pod.spec.containers = [{ name: 'c', volumeMounts: [{ name: 'data', mountPath: '/data' }], ...site.container }]
    await eventually('the pod is admitted', () => tenant.create(pods, pod, inDefault))
    filled.push({ ...cluster, kubeconfig, tenant })
  }
  const clusters = []
  for (const { tenant, ...cluster } of filled) {
    const { namespace, name, kubeconfig } = cluster
    const data = await site.writeData(kubeconfig, await waitForPod(host, tenant, cluster))
    const body = { spec: { backup: { schedule: '@yearly', storage: { type: 'volume' } } } }
    await host.patch(virtualclusters, name, { type: 'merge', body }, { namespace })
    const { isolation } = await eventually(`${namespace}/${name} is backed up`, async () => {
      const { status } = await host.get(virtualclusters, name, { namespace })
      return status.backup?.location !== undefined && status
    })
    clusters.push({ ...cluster, data, isolation })
  }
  const volumes = await saveVolumes(host)
  return { clusters, volumes, restoreData: await site.saveData(volumes) }
}

/** Splits the volumes into those of the namespaces team-0 and team-1, and the others. */
function split({ namespaces: all, volumes, claims: saved }: SavedVolumes): SavedVolumes[] {
  return [true, false].map((isFirst) => {
    const isSelected = (one: KubeObject) => /^team-[01]\//.test(getOwner(one)!) === isFirst
    const selected = saved.filter(isSelected)
    const isClaimed = ({ metadata }: KubeObject) => selected.some(({ spec }) => spec.volumeName === metadata.name)
    return { namespaces: all.filter(isSelected), volumes: volumes.filter(isClaimed), claims: selected }
  })
}

export async function runHostLossDrill(startSite: () => Promise<Site>): Promise<void> {
  using cli = new Tenantry()
  mkdirSync(join(cli.home, 'bin'))
  writeFileSync(join(cli.home, 'bin/tenantry'), `#!/bin/sh\nexec "${process.execPath}" "${cli.bin}" "$@"\n`, {
    mode: 0o755,
  })
  const { clusters, volumes, restoreData } = await (async () => {
    await using lost = await startSite()
    return await populate(cli, lost)
  })()
  assert.equal(new Set(clusters.map(({ data }) => data)).size, 20)

  await using site = await startSite()
  await using manager = await startManager(cli, site, 'new')
  const { host } = manager
  const [dryRun, restore, list] = readRunbook()
  // The claims of half of the clusters arrive before the clusters, and those with the placement single need their namespace.
  const [early, late] = split(volumes)
  await host.create(namespaces, { metadata: { name: 'team-0', labels: { tier: 'gold' } } })
  await host.create(namespaces, { metadata: { name: 'team-1', labels: { tier: 'plain' } } })
  await restoreData(site, early)

  const planned = await manager.run(dryRun)
  assert.match(planned.output, /creates the class "gold"[^]*creates the namespace "team-2" with the labels tier=plain/)
  assert.match(planned.output, /team-3\/c0[^]*ConfigMap "issuers"/)
  assert.deepEqual((await host.list(virtualclusters)).items, [])
  const first = await manager.run(restore)
  assert.match(first.output, /restored 19, skipped 0, failed 1 of 20 virtual clusters: team-3\/c0/)
  assert.equal(first.code, 1)

  const working = await manager.connect(clusters[0])
  await working.tenant.create(configmaps, { metadata: { name: 'written-since' } }, inDefault)
  await host.create(configmaps, ISSUERS, { namespace: 'team-3' })
  const second = await manager.run(restore)
  assert.match(second.output, /restored 1, skipped 19, failed 0 of 20/)
  assert.equal(second.code, 0)
  await working.tenant.get(configmaps, 'written-since', inDefault)
  await restoreData(site, late)

  for (const cluster of clusters) {
    const { namespace, name } = cluster
    const { kubeconfig, tenant } = await manager.connect(cluster, cluster.kubeconfig)
    assert.equal(await site.readData(kubeconfig, await waitForPod(host, tenant, cluster)), cluster.data)
    assert.deepEqual((await tenant.get(configmaps, 'owner', inDefault)).data, { team: namespace })
    assert.deepEqual((await host.get(virtualclusters, name, { namespace })).status.isolation, cluster.isolation)
  }
  assert.equal((await host.list(claims)).items.length, 20)
  assert.equal((await manager.run(list)).output.match(/\bRunning\b/g).length, 20)
}
