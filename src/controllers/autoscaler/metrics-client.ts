/** Queries the metrics APIs of a cluster, as upstream's clients do. */
import type { Client } from '../../client/contract.ts'
import { queryString } from '../../client/path.ts'
import { formatLabelSelector, labelSelectorOf, type LabelSelectorObject } from '../../machinery/selector/labels.ts'
import { discoverKind, preferredVersions } from '../discovery.ts'
import { parseTime } from '../meta.ts'
import type { MetricsClient } from './proposal.ts'
import { milliOf, type PodMetric } from './replica-calculator.ts'
import { parseJson } from '../../machinery/codec/json.ts'

const CUSTOM = 'custom.metrics.k8s.io'
/** The window in milliseconds of a metric that does not specify one. */
const WINDOW = 60_000

/** The server's message for an unserved path, and client-go's translation of it. */
const UNSERVED: Readonly<Record<string, string>> = {
  '404 page not found': 'the server could not find the requested resource',
  'service unavailable': 'the server is currently unable to handle the request',
}

interface PodUsage {
  readonly metadata: { readonly name: string }
  readonly timestamp?: string
  readonly window?: string
  readonly containers?: readonly { readonly name: string; readonly usage: Readonly<Record<string, string>> }[]
}

/** A value of a custom metric, in either API version, or of an external metric. */
interface MetricValue {
  readonly describedObject?: { readonly name?: string }
  readonly timestamp?: string
  readonly window?: number
  readonly windowSeconds?: number
  readonly value: string
}

export function createMetricsClient(client: Client, signal: AbortSignal): MetricsClient {
  async function items<T>(
    api: string,
    what: string,
    path: string,
    query: Record<string, string>,
  ): Promise<readonly T[]> {
    const given = Object.fromEntries(Object.entries(query).filter(([, value]) => value !== ''))
    let text: string
    try {
      text = await client.raw('GET', path + queryString(given), undefined, signal)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      const conditionMessage = Object.hasOwn(UNSERVED, message) ? `${UNSERVED[message]} (get ${what})` : message
      throw new Error(`unable to fetch metrics from ${api} metrics API: ${conditionMessage}`, { cause: error })
    }
    const list = (parseJson(text) as { items?: readonly T[] }).items ?? []
    if (list.length === 0) throw new Error(`no metrics returned from ${api} metrics API`)
    return list
  }

  async function custom(what: string, path: string, query: Record<string, string>): Promise<readonly MetricValue[]> {
    const [version] = await preferredVersions(client, CUSTOM, signal)
    if (version === undefined) {
      const text = `no custom metrics API (${CUSTOM}) registered`
      throw new Error(`unable to fetch metrics from custom metrics API: ${text}`)
    }
    return items('custom', `${what}.${CUSTOM}`, `/apis/${CUSTOM}/${version}${path}`, query)
  }

  return {
    async resource(namespace, labelSelector, resource, container) {
      const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${namespace}/pods`
      const pods = await items<PodUsage>('resource', 'pods.metrics.k8s.io', path, { labelSelector })
      const out = new Map<string, PodMetric>()
      for (const { metadata, timestamp, window, containers = [] } of pods) {
        const selected = container === '' ? containers : containers.filter(({ name }) => name === container)
        const values = selected.map(({ usage }) => milliOf(usage[resource]))
        if (values.length === 0 || values.includes(undefined)) continue
        const value = values.reduce<bigint>((sum, one) => sum + one!, 0n)
        out.set(metadata.name, { value, timestamp: parseTime(timestamp), window: durationOf(window) })
      }
      return out
    },

    async pods(namespace, labelSelector, { name, selector }) {
      const path = `/namespaces/${namespace}/pods/*/${encodeURIComponent(name)}`
      const values = await custom('pods', path, { labelSelector, metricLabelSelector: textOf(selector) })
      return new Map(
        values.map(({ describedObject, timestamp, window, windowSeconds, value }) => [
          describedObject?.name ?? '',
          {
            value: milliOf(value) ?? 0n,
            timestamp: parseTime(timestamp),
            window: (windowSeconds ?? window ?? WINDOW / 1000) * 1000,
          },
        ]),
      )
    },

    async object(namespace, { apiVersion = '', kind, name }, metric) {
      const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
      let what = 'metrics'
      let path = `/namespaces/${namespace}/metrics/`
      if (kind !== 'Namespace' || group !== '') {
        const resource = await discoverKind(client, group, kind, signal)
        if (resource === undefined) {
          const text = `unable to map kind ${group === '' ? kind : `${kind}.${group}`} to resource: no matches for kind`
          throw new Error(`unable to fetch metrics from custom metrics API: ${text} ${JSON.stringify(kind)}`)
        }
        what = group === '' ? resource.resource : `${resource.resource}.${group}`
        path = `/namespaces/${namespace}/${what}/${encodeURIComponent(name)}/`
      }
      const query = { metricLabelSelector: textOf(metric.selector) }
      const values = await custom(what, path + encodeURIComponent(metric.name), query)
      if (values.length > 1) {
        const text = `the custom metrics API server returned ${values.length} results when we asked for exactly one`
        throw new Error(`unable to fetch metrics from custom metrics API: ${text}`)
      }
      return milliOf(values[0]!.value) ?? 0n
    },

    async external(namespace, { name, selector }) {
      const path = `/apis/external.metrics.k8s.io/v1beta1/namespaces/${namespace}/${encodeURIComponent(name)}`
      const query = { labelSelector: textOf(selector) }
      const values = await items<MetricValue>('external', `${name}.external.metrics.k8s.io`, path, query)
      return values.map(({ value }) => milliOf(value) ?? 0n)
    },
  }
}

const textOf = (selector: LabelSelectorObject | null | undefined): string =>
  formatLabelSelector(labelSelectorOf(selector))

const UNITS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 }

/** Parses a duration such as `1m30s` into milliseconds. */
function durationOf(text: string | undefined): number {
  let sum = 0
  for (const [, number, unit] of (text ?? '').matchAll(/([0-9.]+)(ms|h|m|s)/g)) sum += Number(number) * UNITS[unit!]!
  return sum
}
