/** A virtual cluster on kube-apiserver under a manager process: its DNS, and the death of each of its three processes. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findControlPlane, findKubectl, KUBERNETES_VERSION, skipWithout } from '../support/kubernetes.ts'
import { ManagerProcess } from '../support/manager-process.ts'
import { at, deploy, running } from '../support/managers.ts'
import { Writes } from '../support/writes.ts'

const programs = findControlPlane()
const where = { namespace: 'default' }

/** Returns the PID of the descendant of this process whose command line matches. */
function findDescendant(command: RegExp): number | undefined {
  const rows = execFileSync('ps', ['-eo', 'pid=,ppid=,args='], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => /(\d+) +(\d+) (.*)/.exec(line)!)
  const parents = new Map(rows.map(([, pid, parent]) => [Number(pid), Number(parent)]))
  const isDescendant = (pid) => pid === process.pid || (pid > 1 && isDescendant(parents.get(pid)))
  return rows.flatMap(([, pid, , args]) => (command.test(args) ? [Number(pid)] : [])).find(isDescendant)
}

test('a virtual cluster on kube-apiserver', { skip: skipWithout(programs, 'Kubernetes') }, async (t) => {
  await using manager = await ManagerProcess.start(`--kubernetes-dir ${dirname(programs!)} --memory-limit 4Gi`)
  const tenant = await manager.create('red', { kubernetes: { version: KUBERNETES_VERSION } })
  await deploy(tenant)
  const createService = (name, spec = {}) =>
    tenant.create(resources.services, { metadata: { name }, spec: { ports: [{ port: 80 }], ...spec } }, where)
  const waitForAddress = (service, address) =>
    eventually(`${service} resolves to ${address}`, async () =>
      (await manager.resolve('red', `${service}.default.svc.cluster.local`)).split(/\s/).includes(address),
    )
  /** Only kube-controller-manager writes the EndpointSlices from which these records come. */
  const checkHeadlessService = async (name) => {
    await createService(name, { clusterIP: 'None', selector: { app: 'web' } })
    for (const { status } of (await tenant.list(resources.pods, where)).items) await waitForAddress(name, status.podIP)
  }

  await t.test('DNS resolves a cluster IP and the pods of a headless Service', async () => {
    await waitForAddress('web', (await createService('web')).spec.clusterIP)
    await checkHeadlessService('pods')
  })

  const hostPods = await manager.host.client.list(resources.pods)
  for (const [name, command] of Object.entries({
    'kube-controller-manager': /^\S*\/kube-controller-manager /,
    'kube-apiserver': /^\S*\/kube-apiserver /,
    tenantry: /^tenantry cluster tenantry\/red/,
  }))
    await t.test(`the death of ${name} under writes loses no acknowledged write and no pod`, async () => {
      await using writes = new Writes(tenant, name)
      await writes.waitForMore()
      const pid = findDescendant(command)!
      process.kill(pid, 'SIGKILL')
      await eventually('the process is replaced', () => ![pid, undefined].includes(findDescendant(command)))
      await writes.waitForMore()
      await writes.check()
      await checkHeadlessService(`after-${name}`)
      await running(tenant, 2)
      const listUids = ({ items }) => items.map(({ metadata }) => metadata.uid)
      assert.deepEqual(listUids(await manager.host.client.list(resources.pods)), listUids(hostPods))
    })

  await t.test(
    'the command in the condition repeats a move that the death of kube-apiserver has rolled back',
    async () => {
      const { host } = manager
      const waitForReason = (reason) =>
        eventually(`VersionApplied has the reason ${reason}`, async () => {
          const { status } = await host.get('red')
          const found = status.conditions.find(({ type }) => type === 'VersionApplied')
          return found.reason === reason && { ...status, message: found.message }
        })
      const featureGates = { APIResponseCompression: false }
      const body = { spec: { kubernetes: { featureGates } } }
      await host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body }, at)
      const next = /^\S*\/kube-apiserver .*APIResponseCompression/
      process.kill(await eventually('the next kube-apiserver starts', () => findDescendant(next)), 'SIGKILL')
      const { message } = await waitForReason('RolledBack')
      using kubectl = new Kubectl(findKubectl()!, host.kubeconfig)
      await kubectl.run(/"kubectl (annotate .*)"$/.exec(message)![1])
      assert.deepEqual((await waitForReason('Applied')).kubernetes.featureGates, featureGates)
      await running(tenant, 2)
    },
  )
})
