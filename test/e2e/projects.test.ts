/** Applies reduced install manifests of popular projects to both servers, as their users would. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { createCluster } from '../../src/index.ts'
import { ProjectRunner } from './projects/projects.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findControlPlane, findKubectl, skipWithout } from '../support/kubernetes.ts'

const programs = findControlPlane()

suite('install manifests', { skip: skipWithout(programs, 'a control plane') }, () => {
  test('get the same responses and stored objects as on kube-apiserver', async (t) => {
    await using real = await startControlPlane({ programs: programs!, frontProxy: true })
    await using embedded = await createCluster({ nodes: 0 })
    using ends = new DisposableStack()
    const trials = [real, embedded].map(({ kubeconfig }) => {
      return ends.use(new ProjectRunner(ends.use(new Kubectl(findKubectl()!, kubeconfig))))
    })
    const [wanted, got] = trials as [ProjectRunner, ProjectRunner]

    await Promise.all(trials.map((trial) => trial.install()))
    for (const [step, lines] of wanted.outputs) {
      await t.test(step, () => assert.deepEqual(got.outputs.get(step), lines))
    }

    await t.test('objects, when their controllers have seen them', async () => {
      const read = () => Promise.all(trials.map((trial) => trial.objects()))
      let [there, here] = await read()
      const alike = async () => isDeepStrictEqual(...(([there, here] = await read()) as [unknown, unknown]))
      // Permanent differences are listed below.
      await eventually('both servers have the same objects', alike, 300_000).catch(() => undefined)
      assert.ok(there!.length > 90, `${there!.length} objects`)
      assert.deepEqual(here, there)
    })

    await t.test('nothing is left', async () => {
      await Promise.all(trials.map((trial) => trial.remove()))
      const left = async () => (await Promise.all(trials.map((trial) => trial.objects()))).flat()
      await eventually('all objects are deleted', async () => (await left()).length === 0).catch(() => undefined)
      assert.deepEqual(await left(), [])
    })
  })
})
