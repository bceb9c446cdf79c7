import assert from 'node:assert/strict'
import { test } from 'node:test'
import { usesVolume } from './database.ts'
import { renderObjects } from './objects.ts'
import { describeProgress } from './progress.ts'
import { mergeSources, resolveOptions } from './values.ts'

function render(...set: string[]) {
  const options = resolveOptions(mergeSources({ set }))
  const objects = renderObjects(options, { namespace: 'tenantry', version: '0.1.0', serves: () => true })
  const pod = objects.find(({ kind }) => kind === 'StatefulSet')!['spec'].template.spec
  const hasClaim = objects.some(({ kind }) => kind === 'PersistentVolumeClaim')
  assert.equal('persistentVolumeClaim' in pod.volumes[0], hasClaim)
  assert.equal(usesVolume(options), hasClaim)
  const store = pod.containers[0].args.find((arg: string) => arg.startsWith('--store='))
  return { pod, summary: [store, hasClaim, pod.initContainers?.[0].args[1]] }
}

test('an installation with a database has a volume and an init container only while it migrates', () => {
  const secret = 'database.existingSecret=db'
  assert.deepEqual(render().summary, [undefined, true, undefined])
  assert.deepEqual(render('persistence.enabled=false').summary, [undefined, false, undefined])
  assert.deepEqual(render(secret).summary, ['--store=postgres', false, undefined])
  assert.deepEqual(render(secret, 'database.migrateTo=postgres').summary, ['--store=postgres', true, '--to=postgres'])
  assert.deepEqual(render(secret, 'database.migrateTo=sqlite').summary, ['--store=sqlite', true, '--to=sqlite'])
  assert.throws(() => render('database.migrateTo=sqlite'), /database.migrateTo needs database.existingSecret/)
})

test('the manager and the migration read the URL from the mounted Secret', () => {
  const { pod } = render('database.existingSecret=db', 'database.migrateTo=postgres')
  const volume = pod.volumes.find(({ secret }) => secret?.secretName === 'db')
  for (const { env, volumeMounts } of [pod.containers[0], pod.initContainers[0]]) {
    const { mountPath } = volumeMounts.find(({ name }) => name === volume.name)
    assert.deepEqual(
      env.filter(({ name }) => name.startsWith('TENANTRY_DATABASE')),
      [{ name: 'TENANTRY_DATABASE_SECRET_DIR', value: mountPath }],
    )
  }
})

test('describeProgress quotes the error of a failed migration', () => {
  const describe = (status: object) =>
    describeProgress({
      set: { metadata: { generation: 1 }, status: { observedGeneration: 1 } },
      pod: {
        metadata: {},
        spec: { nodeName: 'a', containers: [{ image: 'tenantry' }] },
        status: { initContainerStatuses: [status] },
      },
      claim: undefined,
      events: [],
    }).message
  assert.match(describe({ state: { running: {} } }), /moving the data/)
  const lastState = { terminated: { exitCode: 1, message: 'copied manager\ntenantry: wrong password\n' } }
  assert.match(describe({ state: { waiting: {} }, lastState }), /migration failed.*: tenantry: wrong password$/)
})
