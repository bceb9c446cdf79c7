/** The prefixes of kube-apiserver metrics that do not apply here, each with the reason. */
// prettier-ignore
const ABSENT: readonly (readonly [start: RegExp, reason: string])[] = [
  [/^apiserver_watch_cache|^watch_cache|^apiserver_init_events|^apiserver_watch_events_dispatch/, 'no watch cache: the store feeds watches in the same tick as the write'],
  [/^apiserver_storage_|^apiserver_resource_size_estimate/, 'no etcd: the store counts objects (apiserver_resource_objects), not the calls for them'],
  [/^apiserver_envelope_encryption|^apiserver_storage_data_key/, 'nothing is encrypted in the store'],
  [/^authentication_token_cache/, 'tokens are looked up synchronously in the store'],
  [/^informer_/, 'no informers over the wire: the process reads its store'],
  [/^rest_client_/, 'the server does not call itself'],
  [/^(?:registered|hidden|disabled)_metrics_total|^cardinality_enforcement/, 'of upstream’s metrics library'],
  [/^apiserver_admission_step_admission_duration_seconds_summary/, 'quantiles are read off the histogram'],
  [/^apiserver_flowcontrol_(?:current_r|dispatch_r|latest_s|next_|seat_fair_frac|target_seats|demand_seats|priority_level|read_vs_write|watch_count)/, "internals of upstream's queue: requests are scheduled by fairshare/"],
  [/^apiserver_request_(?:filter_duration|timestamp_comparison)/, 'reading the clock costs more than the step that it would measure'],
  [/^apiserver_selfrequest/, 'the server does not call itself'],
  [/^apiserver_validation_(?:declarative|duplicate)/, 'there is one validation, not two to compare'],
  [/x509_(?:insecure_sha1|missing_san)/, 'OpenSSL rejects such certificates'],
  [/^apiserver_cel_/, 'compiled expressions are shared by all clusters of the process'],
  [/^apiextensions_/, 'documents are built lazily in parts, and ratcheting is part of validation'],
  [/^aggregator_discovery_aggregation/, 'discovery concatenates the cached JSON of each resource'],
  [/^kube_apiserver_(?:clusterip|nodeport)_allocator|^apiserver_nodeport_repair/, 'no allocator with a state of its own: what is free is read off the Services'],
  [/^kube_apiserver_pod_logs/, 'kubelet certificates are never verified, whatever the request specifies'],
  [/^pod_security_exemptions/, 'there are no exemptions'],
  [/^apiserver_tls_handshake_errors/, 'the listener counts no connections that never became a request'],
  [/^apiserver_authorization_decisions/, 'there is one authorizer: authorization_attempts_total has the same counts'],
  [/^workqueue_(?:longest_running|unfinished)/, 'keys in flight are not timed until they finish'],
  [/^apiserver_request_terminations_total|^apiserver_request_post_timeout_total/, 'the scenario terminates no request; metrics/registry.test.ts covers these counters'],
]

/** Returns why a metric is not exposed. */
export function explainAbsence(name: string): string | undefined {
  return ABSENT.find(([start]) => start.test(name))?.[1]
}

/** Metrics under upstream's names that this server exposes, but kube-apiserver does not in this scenario. */
export const unseen: ReadonlySet<string> = new Set<string>(['apiserver_flowcontrol_rejected_requests_total'])

/** Series that differ, with the reason; a request of '' is any. */
// prettier-ignore
const DIFFERENT: readonly (readonly [request: RegExp, series: RegExp, reason: string])[] = [
  [/^/, /name="NodeRestriction"/, 'the real server of the tests runs without this plug-in'],
  [/^PUT \S+\/(?:one 409|w 422)/, /step_admission.*type="admit"/, 'a conflict is found before admission'],
  [/^/, /impersonation_authorization_attempts/, 'upstream remembers the mode that worked last'],
  [/gadgets/, /conversion_webhook/, 'upstream converts for its watch cache and again for each response; here converted objects are cached'],
  [/selfsubjectaccessreviews/, /step_admission/, 'reviews pass no admission: no plug-in and no webhook is about them'],
]

export function mayDiffer(request: string, series: string): boolean {
  return DIFFERENT.some(([of, which]) => of.test(request) && which.test(series))
}
