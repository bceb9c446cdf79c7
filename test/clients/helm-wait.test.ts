/** Helm 4 waits with the library kstatus, as Flux does. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { resources } from '../../src/client/resources.ts'
import { isReady } from '../../src/manager/api/readiness.ts'
import { packageChart } from '../support/charts.ts'
import { eventually } from '../support/eventually.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { goProgram } from '../support/programs.ts'

const helm = goProgram('helm4')
const TEMPLATE = `apiVersion: tenantry.dev/v1alpha1
kind: VirtualCluster
metadata: {name: {{ .Release.Name }}}
spec: {{ toJson .Values.spec }}
`

test('helm --wait succeeds only for a VirtualCluster that is Ready', { skip: skipWithout(helm, 'helm4') }, async () => {
  await using host = await ManagedHost.start()
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  writeFileSync(host.path('chart.tgz'), packageChart({ 'templates/cluster.yaml': TEMPLATE }))
  const env = { HOME: host.path('home'), KUBECONFIG: host.path('kubeconfig') }
  function install(name, spec, timeout = '2m') {
    const flags = [`--namespace=${at.namespace}`, `--set-json=spec=${JSON.stringify(spec)}`, `--timeout=${timeout}`]
    return promisify(execFile)(helm, ['upgrade', '--install', '--wait', name, host.path('chart.tgz'), ...flags], {
      env,
    })
  }
  async function assertWaits(name, spec) {
    const { stdout, stderr } = await install(name, spec, '5s').catch((error) => error)
    assert.match(stderr, /VirtualCluster.* InProgress/, `${JSON.stringify(spec)}: ${stderr}${stdout}`)
  }

  await assertWaits('unseen', {})
  await using _ = await host.manager('data')
  const informer = host.client.informer(resources.virtualclusters)
  const premature = []
  // kstatus takes an observed generation without the condition Ready for a success.
  informer.onEvent(({ object: { metadata, status } }) => {
    const isObserved = (status?.observedGeneration ?? metadata.generation) === metadata.generation
    if (isObserved && !status?.conditions?.some(({ type }) => type === 'Ready')) premature.push(status)
  })
  await informer.ready()

  const spec = { init: { manifests: [{ configMapKeyRef: { name: 'late', key: 'a' } }] } }
  await assertWaits('failing', spec)
  const installed = install('new', spec).then(() => host.get('new'))
  await eventually('it waits for its content', async () => (await host.get('new')).status.phase === 'Running')
  await host.client.create(resources.configmaps, { metadata: { name: 'late' }, data: { a: '' } }, at)
  assert.ok(isReady(await installed))

  await assertWaits('new', { init: { charts: [{ name: 'without-chart' }] } })
  await assertWaits('new', { ...spec, paused: true })
  await install('new', { ...spec, weight: 2 })
  const updated = await host.get('new')
  assert.deepEqual([isReady(updated), updated.status.observedGeneration], [true, updated.metadata.generation])
  assert.deepEqual(premature, [])
})
