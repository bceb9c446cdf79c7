/** kube-apiserver in the pod of an installation. The test acts as the kubelet, in a network of its own because of the fixed ports. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { loadAll } from 'js-yaml'
import { resources } from '../../src/client/resources.ts'
import { PodLauncher } from '../../src/manager/engines/launchers/pod/launcher.ts'
import { SHARED_DIRECTORY } from '../../src/manager/engines/remote/protocol.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, KUBERNETES_VERSION, skipWithout } from '../support/kubernetes.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const programs = findControlPlane()
const installed = { namespace: 'control-planes' }
const POD_IP = '127.0.0.2'

test(
  'a cluster moves into a pod with kube-apiserver and back',
  { skip: skipWithout(programs, 'Kubernetes') },
  async (t) => {
    await using parts = new AsyncDisposableStack()
    const cli = parts.use(new Tenantry())
    const host = parts.use(await ManagedHost.start())
    const shared = host.path('shared')
    // oxlint-disable-next-line typescript/unbound-method
    const original = PodLauncher.prototype.connect
    // This stands for the volume mount.
    const connect = t.mock.method(PodLauncher.prototype, 'connect', async function (spec) {
      return { ...(await original.call(this, spec)), programs: { shared } }
    })
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await host.client.create(resources.namespaces, { metadata: { name: installed.namespace, labels } })
    writeFileSync(host.path('host'), host.kubeconfig)
    const { stdout } = await cli.run(
      `install --dry-run -n ${installed.namespace} --kubeconfig ${host.path('host')} --set dedicated.kubernetesRegistry=mirror.example`,
    )
    const template = loadAll(stdout).find((object) => object?.kind === 'PodTemplate')
    template.template.spec.schedulerName = 'none'
    await host.client.create(resources.podtemplates, template, installed)
    const startManager = () => host.manager('data', { controlPlanePodsNamespace: installed.namespace })
    let manager = await startManager()
    parts.defer(() => manager[Symbol.asyncDispose]())

    const listPods = async () => (await host.client.list(resources.pods, installed)).items
    const setStatus = ({ metadata }, status) =>
      host.client.patch(
        resources.pods,
        metadata.name,
        { type: 'merge', body: { status } },
        { ...installed, subresource: 'status' },
      )
    const launch = ({ command, args }) => {
      const words = args.map((word) => word.replaceAll(SHARED_DIRECTORY, shared))
      const [file, ...first] = command === undefined ? [process.execPath, cli.bin] : [join(programs!, command[0])]
      const child = spawn(file, [...first, ...words], { stdio: ['ignore', 'ignore', 'pipe'] })
      parts.defer(() => void child.kill('SIGKILL'))
      return Promise.all([once(child, 'exit'), text(child.stderr)]).then(([[exitCode], message]) => ({
        exitCode,
        message,
      }))
    }
    async function runPod(previous?) {
      const pod = await eventually('a new pod exists', async () =>
        (await listPods()).find(({ metadata }) => metadata.uid !== previous?.metadata.uid),
      )
      const initContainerStatuses = []
      for (const container of pod.spec.initContainers) {
        const { name, image, args, restartPolicy } = container
        const status = { name, image, imageID: '', restartCount: 0, ready: false }
        if (restartPolicy === 'Always') {
          const { data } = await eventually('the Secret exists', () =>
            host.client.get(resources.secrets, pod.metadata.name, installed),
          )
          mkdirSync(host.path('identity'))
          for (const key of Object.keys(data)) writeFileSync(host.path(`identity/${key}`), atob(data[key]))
          const { child } = await cli.start(
            `${args.join(' ')} --identity-dir ${host.path('identity')} --address ${POD_IP}`,
          )
          parts.defer(async () => void (await end(child, 'SIGKILL')))
          initContainerStatuses.push({ ...status, started: true, ready: true, state: { running: {} } })
        } else initContainerStatuses.push({ ...status, state: { terminated: await launch(container) } })
        await setStatus(pod, { podIP: POD_IP, podIPs: [{ ip: POD_IP }], initContainerStatuses })
        if (initContainerStatuses.at(-1).state.terminated?.exitCode > 0) return pod
      }
      for (const container of pod.spec.containers) void launch(container)
      return pod
    }
    const change = (kubernetes) =>
      host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body: { spec: { kubernetes } } }, at)
    const waitForVersion = (message) =>
      eventually(String(message), async () => {
        const { conditions } = (await host.get('red')).status
        assert.match(conditions.find(({ type }) => type === 'VersionApplied')?.message ?? 'absent', message)
        return true
      })
    const { uid } = (await host.create('red')).metadata
    const getTenant = () => eventually('the cluster is served', () => manager.manager.controlPlane(uid)?.admin)
    await deploy(await getTenant())
    const synced = await host.listSyncedObjects()
    const assertUnchanged = async () => {
      await running(await getTenant(), 2)
      assert.deepEqual(await host.listSyncedObjects(), synced)
    }

    await change({ version: KUBERNETES_VERSION, featureGates: { Unheard: true } })
    const rejected = await runPod()
    assert.equal(rejected.spec.containers[0].image, `mirror.example/kube-apiserver:${KUBERNETES_VERSION}`)
    await waitForVersion(/^the own API server stays in use: .*unrecognized feature gate: Unheard/)
    assert.equal(connect.mock.callCount(), 0)

    await change({ featureGates: null })
    const pod = await runPod(rejected)
    await waitForVersion(/^kube-apiserver \S+ serves$/)
    await assertUnchanged()

    await manager[Symbol.asyncDispose]()
    manager = await startManager()
    await assertUnchanged()
    assert.deepEqual(
      (await listPods()).map(({ metadata }) => metadata.uid),
      [pod.metadata.uid],
    )

    await change(null)
    await waitForVersion(/^absent$/)
    await assertUnchanged()
    await eventually('the pod is deleted', async () => (await listPods()).length === 0)
  },
)
