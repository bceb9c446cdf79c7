/** An embedded cluster, as those who start one see it. */
import type { Readable } from 'node:stream'
import type { ConnectorOptions } from '../apiserver/connect/connectors.ts'
import type { Elsewhere } from '../apiserver/connect/elsewhere.ts'
import type { LogSource } from '../apiserver/connect/logs.ts'
import type { PodGuard } from '../apiserver/admission/pod-guard.ts'
import type { AuditPolicy } from '../apiserver/audit/policy.ts'
import type { AuditOutput } from '../apiserver/audit/record.ts'
import type { LegacyAccount } from '../apiserver/authn/legacy-token.ts'
import type { PlainTokenSource } from '../apiserver/authn/bearer.ts'
import type { CheckedAuthentication } from '../apiserver/authn/oidc/config.ts'
import type { FrontProxyOptions } from '../apiserver/authn/front-proxy.ts'
import type { UserInfo } from '../apiserver/contract.ts'
import type { ServiceResolver } from '../apiserver/dial/contract.ts'
import { type ReachOptions } from '../apiserver/dial/reach.ts'
import type { ServiceHost } from '../apiserver/registry/services/host.ts'
import type { StoreLimits } from '../apiserver/registry/store-limit.ts'
import type { Client } from '../client/contract.ts'
import type { Authority } from '../controllers/authority.ts'
import type { ControllerFactory, Sleeper } from '../controllers/contract.ts'
import type { AggregatedResources, DiscoveredResource } from '../controllers/discovery.ts'
import type { KubeObject } from '../machinery/object.ts'
import type { Range } from '../store/contract.ts'
import type { Incoming } from './backup/restore.ts'
import type { About } from './backup/create.ts'
import type { Seen } from './storage/revision-check.ts'
import type { Runtime } from './runtime/runtime.ts'

/** Of service account tokens. Others may not have it. */
export const ISSUER = 'https://kubernetes.default.svc.cluster.local'

export interface ClusterOptions {
  readonly runtime: Runtime
  /** The range's id in the store. */
  readonly id: string
  /** What others have seen of its state already. @default nothing */
  readonly seen?: Seen
  /** A backup that its state is made of before anything else. @default the state as it is */
  readonly incoming?: Incoming
  /** The cluster resumes from a pause that began at this time, in milliseconds since the epoch: see storage/resume.ts. */
  readonly pausedAt?: number
  /** Name in certificates and kubeconfigs. */
  readonly name: string
  /** Address to listen on and to tell clients; all addresses are told as this machine's own. @default '127.0.0.1' */
  readonly address?: string
  /** Where its pods reach the server: the endpoint of the service `kubernetes`. @default `address` */
  readonly advertiseAddress?: string
  /** The port there. @default the one that it listens on */
  readonly advertisePort?: number
  /** More names and addresses for the server's certificate. */
  readonly names?: readonly string[]
  /** The cluster IP of the service `kubernetes`. @default the first address of `serviceCidr` */
  readonly serviceIp?: string
  /** 0: the one used before, else a free one. @default 0 */
  readonly port?: number
  /** Ranges of cluster IPs, with commas between them; one of IPv4 unless `serviceHost` gives them. @default '10.96.0.0/16' */
  readonly serviceCidr?: string
  /** The cluster whose its Services are in truth, and which gives their addresses. @default the cluster gives them itself */
  readonly serviceHost?: ServiceHost
  /**
   * Whether its API and its controllers begin with the first request: until then it is a port and an identity. One that was
   * used before begins without, too, in its turn. @default false
   */
  readonly rests?: boolean
  /** What runs in it. Called once the cluster's facts are known. */
  controllers?(facts: ClusterFacts): readonly ControllerFactory[]
  /** Others, which begin when there is something for them. One array serves all clusters. */
  readonly sleepers?: readonly Sleeper<ClusterFacts>[]
  /** Whether `/metrics` shows the whole process: for its operator's cluster only. @default false */
  readonly processMetrics?: boolean
  /** Answers `pods/log` in the place of kubelets. */
  readonly logs: LogSource
  /** Why nobody answers on nodes that run nothing. @default all nodes have kubelets */
  readonly absent?: ConnectorOptions['absent']
  /** Where its pods are, if they are pods of another cluster. @default on its own nodes */
  readonly elsewhere?: Elsewhere
  /** Whether it has nodes of its own, too, for pods that stay at home: see apiserver/home.ts. @default false */
  readonly mixed?: boolean
  /** Where Services of webhooks and aggregated servers answer. @default at the ready endpoints that the cluster holds */
  readonly services?: ServiceResolver
  /**
   * Addresses that the API server may call on behalf of those who configure webhooks and aggregated servers.
   * @default all: for clusters whose users may reach what the process reaches
   */
  readonly reach?: ReachOptions
  /** Whether nobody is at an address, as simulations know; `nodes` are this cluster's. @default see Dialler */
  readonly vacant?: (address: string, nodes: () => readonly KubeObject[]) => boolean | Promise<boolean>
  /** Who is let in beside certificates and tokens of the cluster itself. @default nobody */
  readonly authentication?: CheckedAuthentication
  /** What its pods may not be, whatever its own policies say. @default they decide */
  readonly podGuard?: PodGuard
  /** How much it may store. @default any amount */
  readonly storeLimits?: StoreLimits
  /** By which the syncer of an engine in another process is known: see authn/engine.ts. @default there is none */
  readonly engineKey?: string
  /** Fixed tokens; see staticTokens. @default none */
  readonly staticTokens?: PlainTokenSource
  /** What is logged of which requests, and where. @default nothing */
  readonly audit?: { readonly policy: AuditPolicy; readonly output: AuditOutput } | undefined
  /** Proxies in front of this server that say who asks. @default none but this server itself, towards others */
  readonly frontProxy?: FrontProxyOptions & {
    /** PEM of the authorities of their certificates. */
    readonly ca: string
  }
}

/** The first use of a cluster ever, the first one of this process, or one that has been. */
export type Use = 'first' | 'again' | 'now'

/** Does what a use waits for. */
export type Preparation = (use: Use) => Promise<void>

/** What controllers of a cluster may have to know. */
export interface ClusterFacts {
  readonly ca: Authority
  /** Signs tokens that stand in Secrets. */
  accountToken(account: LegacyAccount): string
  readonly endpoint: { readonly host: string; readonly port: number }
  /** The first address of the service range. */
  readonly serviceIp: string
  /** What is served beside custom resources. */
  readonly builtin: readonly DiscoveredResource[]
  /** What other servers serve. */
  readonly aggregated: AggregatedResources
}

export interface Cluster extends AsyncDisposable {
  readonly endpoint: { readonly host: string; readonly port: number }
  /** `https://127.0.0.1:7443` */
  readonly url: string
  /**
   * Resolves when the store has what it is made of. One that rests does not wait for that before it is there: until then, a
   * restart may make another one.
   */
  readonly kept: Promise<void>
  /** The admin's, as text: another one after a renewal. Those from before work until they end. */
  readonly kubeconfig: string
  /** Calls back when the certificates were renewed. */
  onRenewal(run: () => void): void
  /** Newest revision of its state. */
  readonly revision: number
  /** The size of its state. */
  readonly range: Pick<Range, 'usage' | 'observeUsage'>
  /** In-process, as a member of system:masters. */
  readonly client: Client
  /** Whether nobody is at an address, as its simulated nodes know. */
  vacant(address: string): boolean | Promise<boolean>
  /** In-process, as another user. The caller closes it. */
  clientAs(user: UserInfo): Client
  /** Lets others in from now on: replaces what the cluster was started with. */
  setAuthentication(authentication: CheckedAuthentication | undefined): void
  /** Another one, where there was one at the start. */
  setPodGuard(guard: PodGuard | undefined): void
  /** Logs other requests from now on, or none. */
  setAudit(audit: ClusterOptions['audit']): void
  /** Sees that the server's certificate is good for these names and addresses, too. */
  setNames(names: readonly string[]): Promise<void>
  /** All its state as it is now, as a file. */
  backup(about: About): Readable
  /** What the first use of this process waits for, in the place of what was said before; done at once when there has been one. */
  beforeUse(prepare: Preparation): Promise<void>
  /** Whether it is new, and nobody has used it yet. */
  readonly isAwaited: boolean
  /** Begins although nobody uses it yet. Never throws. */
  begin(): void
  /** Ends serving and controllers; the state stays in the store. */
  stop(): Promise<void>
}
