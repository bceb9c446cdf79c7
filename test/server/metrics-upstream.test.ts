/**
 * Compares `/metrics` with kube-apiserver's: names, types, stability, labels, buckets, and the counts for a known set
 * of requests. metrics/*.txt holds the recorded values.
 */
import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import { startCluster } from '../../src/cluster/cluster.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { memoryStore } from '../../src/store/memory.ts'
import { explainAbsence, mayDiffer, unseen } from './metrics/absent.ts'
import { shape } from './metrics/exposition.ts'
import { readGolden } from './metrics/golden.ts'
import { runScenario, type MetricsResult } from './metrics/scenario.ts'
import { startWebhooks } from './webhooks/server.ts'

const golden = readGolden()

describe('metrics as upstream’s', () => {
  let result: MetricsResult
  before(async () => {
    const runtime = new Runtime({ log: silentLog, store: memoryStore() })
    await using hooks = await startWebhooks()
    const cluster = await startCluster({
      runtime,
      id: 'metrics',
      name: 'metrics',
      controllers: () => [
        ({ enqueue }) => ({ name: 'probe', start: () => enqueue('key'), reconcile: () => Promise.resolve() }),
      ],
      processMetrics: true,
      logs: () => '',
    })
    result = await runScenario({ kubeconfig: cluster.kubeconfig, hooks, settle: 0 })
    await cluster.stop()
    await runtime.close()
  })

  it('names, types, stability, labels, buckets', () => {
    const own = new Map([...result.families].map(([name, family]) => [name, shape(family)]))
    for (const [name, line] of golden.shapes) {
      const reason = explainAbsence(name)
      if (reason === undefined) assert.equal(own.get(name), line)
      else assert.ok(!own.has(name), `${name} is there, take it out of absent.ts: ${reason}`)
    }
    for (const [name, { stability }] of result.families)
      assert.ok(
        golden.shapes.has(name) || !/STABLE|BETA/.test(stability) || unseen.has(name),
        `${name} is not upstream’s`,
      )
  })

  it('the same requests get the same status codes', () => {
    assert.deepEqual(
      result.counted.map(({ line, code }) => `${line} ${code}`),
      golden.counts.map(({ request }) => request),
    )
  })

  for (const [i, { request, grown }] of golden.counts.entries())
    it(`counts of ${i} ${request}`, () => {
      const own = result.counted[i]!.grown
      const kept = (series: string): boolean => {
        const family = series.slice(0, series.indexOf('{'))
        if (explainAbsence(family) !== undefined || mayDiffer(request, series)) return false
        // This server does not call plugins that do not apply to a resource.
        return !family.startsWith('apiserver_admission_controller') || own.has(series)
      }
      const exposed = [...own].filter(([series]) => !/^(?:process|workqueue|tenantry)_/.test(series))
      const compared = (all: Iterable<[string, number]>) =>
        Object.fromEntries([...all].filter(([series]) => kept(series)))
      assert.deepEqual(compared(exposed), compared(grown))
    })
})
