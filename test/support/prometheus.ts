/** A real Prometheus, which scripts/prometheus.ts fetches. */
import { existsSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { cacheDir, LATER, skipWithout } from './kubernetes.ts'
import { layer } from './node/archive.ts'
import { shellLayer, type Recipe } from './node/images.ts'

export const PROMETHEUS_VERSION = '2.34.0'
export const PROMETHEUS = join(cacheDir(), 'programs', `prometheus-${PROMETHEUS_VERSION}`)

export const skipWithoutPrometheus = (): string | false =>
  LATER ??
  skipWithout(existsSync(PROMETHEUS) ? PROMETHEUS : undefined, 'Prometheus', 'run "node scripts/prometheus.ts"')

export const CACHED_PROMTOOL = join(cacheDir(), 'programs', 'promtool')

export const findPromtool = (): string | undefined =>
  [CACHED_PROMTOOL, ...process.env['PATH']!.split(delimiter).map((dir) => join(dir, 'promtool'))].find((file) =>
    existsSync(file),
  )

export const PROMETHEUS_IMAGE = 'registry.example/prometheus:test'

export const prometheusImages: Recipe = {
  name: 'prometheus',
  module: import.meta.filename,
  programs: [],
  images() {
    const program = { path: 'usr/bin/prometheus', mode: 0o755, content: readFileSync(PROMETHEUS) }
    return [{ names: [PROMETHEUS_IMAGE], layers: [shellLayer(), layer([program])], entrypoint: ['prometheus'] }]
  },
}

export interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: number
}

/** Evaluates an instant query. @param get returns the body for a path of Prometheus */
export async function queryPrometheus(get: (path: string) => Promise<string>, query: string): Promise<Sample[]> {
  const { data, error } = JSON.parse(await get(`/api/v1/query?${new URLSearchParams({ query }).toString()}`))
  if (error !== undefined) throw new Error(`${query}: ${error}`)
  return data.result.map(({ metric, value }: { metric: Record<string, string>; value: [number, string] }) => ({
    metric,
    value: Number(value[1]),
  }))
}
