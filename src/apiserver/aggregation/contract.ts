/**
 * The interface of the aggregation layer for the HTTP layer.
 *
 * Without remote APIServices, a request costs one lookup in an empty map. Requests for a remote APIService are
 * authorized here and proxied with the caller's identity. Bodies are streamed in both directions, and upgrades are
 * spliced only after the backend has accepted them. Availability is checked on changes and every 30 seconds, and
 * discovery and OpenAPI every minute, by one timer that exists only while a remote APIService does. Remote documents
 * are merged into those that all clusters share. As upstream, the v2 document of a server without OpenAPI v3 is
 * converted, once per change and with a size limit.
 *
 * APIServices of built-in groups are bootstrap templates; those of custom resources are stored, as upstream. Each
 * cluster has its own front-proxy CA, which extension API servers read from the ConfigMap
 * `extension-apiserver-authentication`. Other front proxies can be configured with a cluster's `frontProxy`.
 */
import type { UserInfo } from '../contract.ts'
import type { Reply } from '../http/reply.ts'
import type { RemoteService } from './apiservice.ts'

export interface Aggregation {
  /** Finds the remote group version that a path belongs to. The path is not parsed while there is none. */
  find(path: string): RemoteService | undefined
  /** Proxies an authorized request to the extension API server. */
  proxy(remote: RemoteService, user: UserInfo, reply: Reply): Promise<void>
}
