/**
 * End to end on a real node: the image, installation, and two tenants that each resolve and inspect their application.
 * The test starts with an earlier image, upgrades to the current one, and then kills every process that can be killed.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { eventually } from '../support/eventually.ts'
import { buildEarlierCommit, REPOSITORY } from '../support/earlier-commit.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir } from '../support/kubernetes.ts'
import { images } from '../support/node/images.ts'
import { adminOf } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'
import { Tenantry } from '../support/tenantry.ts'

/** Where only restricted pods may run. */
const NAMESPACE = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'tenantry', labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
}

/** A directory on the node, because there is no dynamic provisioning. */
const VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'state' },
  spec: {
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: '/var/lib/tenantry' },
  },
}

/** The first commit whose image and installation work on a real node. */
const EARLIER = '8cae676f7e7355e1d7a7771afaf303a42f6bb736'

/** Polls the web server by address, and prints every failure after the first success. */
const VISIT = `
visit() { curl --silent --fail --max-time 20 --output /dev/null "http://$address/"; }
until address=$(getent hosts web | cut -d ' ' -f 1) && visit; do sleep 0.2; done
echo found
while sleep 0.2; do visit || date; done`

/** A web server behind a Service, and a pod with a shell whose ServiceAccount may read pods. */
const APPLICATION = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: {
        replicas: 2,
        selector: { matchLabels: { app: 'web' } },
        template: {
          metadata: { labels: { app: 'web' } },
          spec: {
            containers: [
              {
                name: 'web',
                image: images.agnhost,
                args: ['netexec', '--http-port=8080'],
                readinessProbe: { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 1 },
              },
            ],
          },
        },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
    },
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { name: 'looks' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'ServiceAccount', name: 'default' }],
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'shell' },
      spec: {
        containers: [
          { name: 'shell', image: images.shell, command: ['sleep', 'infinity'] },
          { name: 'visitor', image: images.shell, command: ['sh', '-c', VISIT] },
        ],
      },
    },
  ],
}

test(
  'from the image to containers of two tenants, which outlive all that runs them',
  { skip: skipWithoutNode() },
  async (t) => {
    using cli = new Tenantry()
    const kubeconfig = join(cli.home, 'host')
    const program = join(kubernetesDir(), 'kubectl')
    const before = buildEarlierCommit(EARLIER)
    const image = join(cli.home, 'image.tar')
    const words = [join(import.meta.dirname, '../../scripts/image.ts'), image, '--name', `${REPOSITORY}:today`]
    const built = promisify(execFile)(process.execPath, words)
    await using node = await startNode()
    await built
    for (const file of [before.image, image]) await node.importImage(file)
    writeFileSync(kubeconfig, node.kubeconfig)
    using host = new Kubectl(program, node.kubeconfig)
    await node.run('mkdir', ['--mode=777', '/var/lib/tenantry'])
    await host.run('create -f -', {
      stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [NAMESPACE, VOLUME] }),
    })

    const run = async (words: string, bin = cli.bin): Promise<string> => {
      const { code, stdout, stderr } = await cli.run(words, { KUBECONFIG: kubeconfig }, bin)
      assert.equal(code, 0, `tenantry ${words}\n${stdout}${stderr}`)
      return stdout
    }
    const install = (tag: string, bin?: string) =>
      run(`install --set image.repository=${REPOSITORY},image.tag=${tag}`, bin)
    await install(before.tag, before.bin)

    using tenants = new DisposableStack()
    const admins = await Promise.all(
      ['team-a', 'team-b'].map(async (name) => {
        await run(`create ${name} --timeout 600`, before.bin)
        return tenants.use(await adminOf(node, name))
      }),
    )
    const forEach = async (work: (tenant: Kubectl) => Promise<void>): Promise<void> => {
      await Promise.all(admins.map(work))
    }

    /** Returns the names of the pods that respond at a tenant's Service, queried from a tenant pod. */
    const answering = async (tenant: Kubectl): Promise<string[]> => {
      const names = new Set<string>()
      await eventually('both pods respond', async () => {
        const script =
          'for i in 1 2 3 4 5 6 7 8; do curl --silent --fail --max-time 5 http://web/hostname && echo; done'
        const output = await tenant.run(['exec', 'shell', '-c', 'shell', '--', 'sh', '-c', script])
        for (const name of output.trim().split('\n')) names.add(name)
        return names.size === 2
      })
      return [...names].toSorted()
    }
    const podsOf = async (tenant: Kubectl): Promise<string[]> =>
      (await tenant.run('get pods -l app=web -o name')).trim().replaceAll('pod/', '').split('\n').toSorted()
    /** Returns the ids that would change if a pod were recreated or a container restarted. */
    const containers = () =>
      host.run(
        'get pods -A -l tenantry.dev/managed-by -o jsonpath={range.items[*]}{.metadata.uid}{.status.containerStatuses[*].containerID}{"\\n"}{end}',
      )
    /** Returns the log of a pod that polls a Service. */
    const visits = (tenant: Kubectl) => tenant.run('logs shell -c visitor')

    await t.test('each tenant finds its own application by name, and its own cluster', () =>
      forEach(async (tenant) => {
        await tenant.run('create -f -', { stdin: JSON.stringify(APPLICATION) })
        await tenant.run('rollout status deployment web --timeout=300s')
        await tenant.run('wait --for=condition=Ready pod/shell --timeout=300s')
        const pods = await podsOf(tenant)
        assert.deepEqual(await answering(tenant), pods)
        const seen = await tenant.run('exec shell -c shell -- kubectl get pods -o name')
        assert.deepEqual(seen.trim().replaceAll('pod/', '').split('\n').toSorted(), ['shell', ...pods].toSorted())
        await eventually("the request is in the pod's log", async () =>
          (await tenant.run(`logs ${pods[0]}`)).includes('GET /hostname'),
        )
        await eventually('the client pod has reached the Service', async () => (await visits(tenant)) === 'found\n')
      }),
    )

    await t.test('pods do not notice that the manager is upgraded', async () => {
      const then = await containers()
      await install('today')
      await forEach(async (tenant) => {
        await eventually('the API server responds', async () => (await tenant.run('get --raw /readyz')) === 'ok')
        assert.deepEqual(await answering(tenant), await podsOf(tenant))
        assert.equal(await visits(tenant), 'found\n')
      })
      assert.equal(await containers(), then)
      assert.match(await run(`connect team-a -- ${program} get pods`), /^shell /m)
    })

    await t.test('a tenant goes back to a backup, and its pods do not notice', async () => {
      const then = await containers()
      const tenant = admins[0]!
      const file = join(cli.home, 'team-a.backup')
      await run(`backup team-a -o ${file}`)
      await tenant.run('create configmap later')
      await run(`restore ${file}`)
      assert.doesNotMatch(await tenant.run('get configmaps -o name'), /later/)
      assert.equal(await containers(), then)
      assert.deepEqual(await answering(tenant), await podsOf(tenant))
    })

    await t.test('everything recovers after the manager, kubelet and API server are killed', async () => {
      const then = await containers()
      await node.killContainers('tenantry', 'manager')
      await node.killKubelet()
      await node.restartApiserver()
      node.startKubelet()
      await forEach(async (tenant) => {
        await eventually('the API server responds', async () => (await tenant.run('get --raw /readyz')) === 'ok')
        assert.deepEqual(await answering(tenant), await podsOf(tenant))
        await tenant.run(`run later --image=${images.shell} --restart=Never -- true`)
        await tenant.run('wait --for=jsonpath={.status.phase}=Succeeded pod/later --timeout=300s')
        await tenant.run('delete pod later')
        assert.equal(await visits(tenant), 'found\n')
      })
      // The host's part of what was deleted last goes with its own end.
      await eventually('only those are there', async () => (await containers()).length === then.length)
      assert.equal(await containers(), then)
    })
  },
)
