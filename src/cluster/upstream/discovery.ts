/** Adds the resource metrics API, which the own API server serves, to the list of groups of kube-apiserver. */
import { inForm } from '../../apiserver/discovery/discovery.ts'
import { withETag } from '../../apiserver/discovery/documents.ts'
import type { Documents } from '../../apiserver/http/contract.ts'
import { accepts, negotiate } from '../../apiserver/http/negotiation.ts'
import { Query } from '../../apiserver/http/query.ts'
import type { Reply } from '../../apiserver/http/reply.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import type { Forwarded } from './forward.ts'

export const METRICS_GROUP = 'metrics.k8s.io'
export const METRICS_VERSION = 'v1beta1'

const AGGREGATED = { g: 'apidiscovery.k8s.io', v: 'v2', as: 'APIGroupDiscoveryList' }
const AGGREGATED_TYPE = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

/** A group in either form of `/apis`. */
interface Group {
  readonly name?: string
  readonly metadata?: { readonly name?: string }
}
type GroupList = Partial<Record<'items' | 'groups', readonly Group[]>>

const isMetrics = (group: Group): boolean => (group.name ?? group.metadata?.name) === METRICS_GROUP

/** Returns the changes to a request for `/apis`. */
export function addMetricsGroup(own: Documents, reply: Reply): Pick<Forwarded, 'headers' | 'edit'> {
  const { headers } = reply.exchange
  const isAggregated = accepts(headers['accept'], 'application/json', AGGREGATED)
  const [accept, member] = isAggregated ? [AGGREGATED_TYPE, 'items' as const] : ['application/json', 'groups' as const]
  return {
    headers: { accept, 'accept-encoding': undefined, 'if-none-match': undefined },
    edit(bytes) {
      const theirs = parseJson(bytes.toString()) as GroupList
      const ours = parseJson((own.find('/apis', new Query(''), { accept })!.body as Buffer).toString()) as GroupList
      const groups = theirs[member] ?? []
      const added = groups.some(isMetrics) ? [] : ours[member]!.filter(isMetrics)
      const { body, etag } = withETag({ ...theirs, [member]: [...groups, ...added] })
      if (!isAggregated) {
        const document = inForm(body, negotiate(headers['accept']).encoding)
        return reply.raw(200, document.headers['content-type']!, document.body as Buffer | string)
      }
      const cache = { etag, vary: 'Accept', 'cache-control': 'public' }
      if (headers['if-none-match'] === etag) reply.bare(304, cache)
      else reply.raw(200, AGGREGATED_TYPE, body, cache)
    },
  }
}
