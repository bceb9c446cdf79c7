/** The dependencies and options of one cluster's HTTP layer. */
import type { Aggregation } from '../aggregation/contract.ts'
import type { TokenObserver } from '../authn/bearer.ts'
import type { Auditor } from '../audit/auditor.ts'
import type { Api, Attributes, Target, UserInfo } from '../contract.ts'
import type { Exchange } from '../exchange.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { FlowClassifier } from '../flowcontrol/classifier.ts'
import type { FairShare } from '../fairshare/fairshare.ts'
import type { ClusterMetrics } from '../metrics/cluster.ts'
import type { UsageApi } from '../usage/usage.ts'
import type { ActivityMeter } from './activity.ts'
import type { Query } from './query.ts'
import type { Reply } from './reply.ts'
import type { RequestInfo } from './request.ts'

/** Structured log: one message with fields. */
export interface HttpLog {
  warn(msg: string, fields?: Record<string, unknown>): void
  error(msg: string, fields?: Record<string, unknown>): void
}

/** `/version` */
export interface VersionInfo {
  readonly major: string
  readonly minor: string
  readonly emulationMajor: string
  readonly emulationMinor: string
  readonly minCompatibilityMajor: string
  readonly minCompatibilityMinor: string
  readonly gitVersion: string
  readonly gitCommit: string
  readonly gitTreeState: string
  readonly buildDate: string
  readonly goVersion: string
  readonly compiler: string
  readonly platform: string
}

/** A named check of `/livez`, `/readyz` and `/healthz`. `check` returns the reason for a failure. */
export interface HealthCheck {
  readonly name: string
  /** The endpoints that include the check. @default all */
  readonly endpoints?: readonly ('livez' | 'readyz' | 'healthz')[]
  check(): string | undefined
}

/** A document response with its cache headers. */
export interface Document {
  readonly status: number
  readonly headers: Record<string, string>
  /** Large documents are generated piece by piece while they are sent. */
  readonly body: Buffer | string | Iterable<Buffer>
}

/** Discovery and OpenAPI: documents by path. */
export interface Documents {
  /** Returns undefined if the path has no document. @throws StatusError 406 */
  find(path: string, query: Query, headers: Readonly<Record<string, string>>): Document | undefined
}

/** A connect request that has passed admission. */
export interface Connection {
  readonly reply: Reply
  readonly target: Target
  readonly query: Query
  /** A PodExecOptions and the like, from the query. */
  readonly options: KubeObject
  /** The request path, percent-decoded. */
  readonly path: string
}

/**
 * Serves a connect subresource: log, exec, attach, portforward or proxy. The connector writes the response itself.
 * @throws StatusError
 */
export type Connector = (connection: Connection) => Promise<void>

/** Passes requests to a kube-apiserver on the same keyspace. */
export interface UpstreamFront {
  has(info: RequestInfo, user: UserInfo): boolean
  /** Serves a request that is authenticated and not yet authorized. @throws StatusError */
  serve(info: RequestInfo, attributes: Attributes, reply: Reply): Promise<void>
}

export interface HandlerOptions {
  readonly api: Api
  /** Authenticates the caller. Undefined results in 401. */
  authenticate(exchange: Exchange, observer: TokenObserver): Promise<UserInfo | undefined> | UserInfo | undefined
  /** The process-wide fair scheduler and this cluster's key in it. @default requests are never queued */
  readonly fairShare?: { readonly shares: FairShare; readonly cluster: string }
  readonly discovery: Documents
  readonly openapi: Documents
  readonly version: VersionInfo
  /** Checks in addition to the built-in `ping`. @default none */
  readonly checks?: readonly HealthCheck[]
  /** @default activity is not measured */
  readonly activity?: ActivityMeter | undefined
  /** @default none: `/metrics` is 404 */
  readonly metrics?: ClusterMetrics
  /** @default none */
  readonly audit?: Auditor | undefined
  /** Classifies the cluster's requests by priority. @default all requests have the same priority */
  readonly flows?: Pick<FlowClassifier, 'classify'>
  /** `pods/log` and other connecting subresources, by `resource/subresource`. @default none: 404 */
  readonly connectors?: Readonly<Record<string, Connector>>
  /** Group versions that other servers serve. @default none */
  readonly aggregation?: Aggregation
  /** @default this server serves all requests */
  readonly upstream?: UpstreamFront
  /** The endpoints at which nodes open their tunnels. @default none: 404 */
  readonly tunnels?: {
    has(path: string): boolean
    /** Serves an authorized request. @throws StatusError */
    serve(path: string, user: UserInfo, reply: Reply): Promise<void>
  }
  /** The resource metrics API for pods and nodes, if a source is available. @default none: 404 */
  readonly usage?: Pick<UsageApi, 'has' | 'serve'>
  /** Documents of the service account issuer. @default none: 404 */
  readonly issuer?: { readonly configuration: object; readonly jwks: object }
  readonly log: HttpLog
  /** Milliseconds since the epoch. */
  now(): number
  /** A number in [0, 1). */
  random(): number
  /** Bytes of a request body. @default 3 MiB */
  readonly maxBody?: number
  /** Milliseconds until a short request fails with 504. @default 60 000 */
  readonly requestTimeout?: number
  /** Bytes that may be queued for a slow watcher, beyond its initial state, before it is closed. @default 8 MiB */
  readonly watchBuffer?: number
  /** Whether large bodies are compressed for clients that accept it. @default true */
  readonly compresses?: boolean
}
