import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MergedMetrics } from './merged-metrics.ts'

async function merge(series: string, type: string, ...values: number[]): Promise<string> {
  const [name] = series.split('{')
  const merged = new MergedMetrics()
  for (const value of values) await merged.add([`# HELP ${name} text\n# TYPE ${name} ${type}\n${series} ${value}\n`])
  return [...merged.render()].at(-1)!.trim()
}

test('MergedMetrics sums only what each process has its own part of', async () => {
  for (const [series, type, expected] of [
    ['process_resident_memory_bytes', 'gauge', 5],
    ['tenantry_memory_waiting_virtual_clusters', 'gauge', 5],
    ['tenantry_syncer_queue_wait_seconds_count{virtual_cluster="a/b",direction="up"}', 'histogram', 5],
    // The scrape of a stalled worker can still have a cluster that has moved.
    ['tenantry_store_used_bytes{virtual_cluster="a/b"}', 'gauge', 3],
    ['tenantry_quarantined{virtual_cluster="a/b"}', 'gauge', 3],
    ['tenantry_memory_budget_used_bytes', 'gauge', 3],
    ['tenantry_host_restore_timestamp_seconds', 'gauge', 3],
    // Each of these is compared with a limit that applies to one process.
    ['process_open_fds', 'gauge', 3],
    ['process_virtual_memory_bytes', 'gauge', 3],
    ['process_max_fds', 'gauge', 2],
    ['process_network_receive_bytes_total', 'counter', 2],
  ] as const)
    assert.equal(await merge(series, type, 2, 3), `${series} ${expected}`)
})
