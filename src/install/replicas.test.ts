import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { getInstalledKind } from './kinds.ts'
import { renderObjects } from './objects.ts'
import { mergeSources, resolveOptions } from './values.ts'

function render(...set: string[]) {
  const place = { namespace: 'here', version: '0.1.0', serves: () => true }
  const objects = renderObjects(resolveOptions(mergeSources({ set })), place)
  for (const object of objects) getInstalledKind(object)
  return (kind: string, name = 'tenantry') => objects.find((one) => one.kind === kind && one.metadata.name === name)!
}

test('replicas are spread over nodes and zones, and a drain evicts one at a time', () => {
  const find = render('replicas=3,database.existingSecret=db')
  const { replicas, template } = find('StatefulSet').spec
  const preferred = template.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution
  assert.deepEqual(
    [
      replicas,
      preferred.map(({ podAffinityTerm }: { podAffinityTerm: { topologyKey: string } }) => podAffinityTerm.topologyKey),
      template.spec.priorityClassName,
    ],
    [3, ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'], 'tenantry'],
  )
  assert.equal(find('PodDisruptionBudget').spec.maxUnavailable, 1)
})

test('scaling changes no pod, and a single manager on SQLite has no affinity', () => {
  const [one, three] = [1, 3].map((count) => render(`replicas=${count},database.existingSecret=db`)('StatefulSet').spec)
  assert.deepEqual(one.template, three.template)
  assert.equal(render()('StatefulSet').spec.template.spec.affinity, undefined)
})

test('several replicas need a database, and cannot migrate', () => {
  assert.throws(() => render('replicas=2'), /replicas above 1 needs PostgreSQL: set database.existingSecret/)
  assert.throws(
    () => render('replicas=2,database.existingSecret=db,database.migrateTo=postgres'),
    /migrate with replicas=1/,
  )
})

test('audit.existingClaim gives all replicas one audit directory', () => {
  const { containers, volumes } = render('audit.existingClaim=logs')('StatefulSet').spec.template.spec
  assert.ok(containers[0].args.includes('--audit-dir=/audit'))
  assert.deepEqual(containers[0].volumeMounts.at(-1), { name: 'audit', mountPath: '/audit' })
  assert.deepEqual(volumes.at(-1), { name: 'audit', persistentVolumeClaim: { claimName: 'logs' } })
})

test('backup.existingClaim gives all replicas one backup directory', () => {
  const { containers, volumes } = render('backup.existingClaim=saved')('StatefulSet').spec.template.spec
  assert.ok(containers[0].args.includes('--backup-dir=/backups'))
  assert.deepEqual(containers[0].volumeMounts.at(-1), { name: 'backups', mountPath: '/backups' })
  assert.deepEqual(volumes.at(-1), { name: 'backups', persistentVolumeClaim: { claimName: 'saved' } })
})

test('the alerts and the dashboard are optional, and query only metrics that the manager has', () => {
  assert.deepEqual([render()('PrometheusRule'), render()('ConfigMap', 'tenantry-dashboard')], [undefined, undefined])
  const find = render('prometheusRule.enabled=true,grafanaDashboard.enabled=true')
  const { panels } = JSON.parse(find('ConfigMap', 'tenantry-dashboard').data['tenantry.json'])
  const queries = [
    ...find('PrometheusRule').spec.groups[0].rules,
    ...panels.flatMap(({ targets }: { targets: object[] }) => targets),
  ]
  const reference = readFileSync(new URL('../../docs/reference/metrics.md', import.meta.url), 'utf8')
  for (const { expr } of queries) {
    const names = [...expr.matchAll(/(\w+?)(?:_bucket)?\{job="tenantry-manager",namespace="(?:here|\$namespace)"[,}]/g)]
    assert.ok(names.length > 0, expr)
    for (const [, name] of names) assert.ok(name === 'up' || reference.includes(`\`${name}\``), name)
  }
})
