# Explained differences in sequences, in the format of ../harmless.yaml. `kinds` names scenarios, and `case` matches
# "CHANNEL: LABEL" of a step. An entry that matches nothing fails a run with the fixed seed.

- kinds: [history, crds]
  class: object
  path: metadata.continue
  real: '""'
  ours: (absent)
  reason: The last page of custom resources has an empty token upstream. Clients treat an empty and an absent token alike.
- kinds: [apiservices]
  case: '/response: the condition, discovery .*/'
  class: object
  path: message
  real: '/"failing or missing response from https://<server>/.*/'
  ours: '/"failing or missing response from https://api\.\w+\.svc:443/.*/'
  reason: Tenantry names the Service instead of the endpoint, whose address can belong to the host, and omits the prefixes of Go's HTTP client.
- kinds: [apiservices]
  case: '/response: .*, requests reset/'
  class: object
  real: '/"error trying to reach service: <connection lost>\\n"/'
  ours: '/"error trying to reach service: socket hang up\\n"/'
  reason: Go and Node have different words for a lost connection.
- kinds: [apiservices]
  case: '/response: .*, requests hang/'
  class: object
  real: '/.*"code\\":504.*/'
  ours: '/.*"code":504.*/'
  reason: Both respond with the same timeout. Upstream's Status lacks its kind and is sent as text.
- kinds: [apiservices]
  case: '/response: .*, requests hang/'
  class: header
  path: content-type
  real: text/plain; charset=utf-8
  reason: As above.
- kinds: [apiservices]
  case: '/audit: .*, requests hang/'
  class: object
  path: /events\[0\]\.responseStatus\.(code|status|message|reason|details)/
  reason: Upstream logs the 503 of its cancelled proxy, which the client never gets. Tenantry logs the 504 that it sent.
- kinds: [webhooks]
  case: '/audit: apply( \(dry run\))?, .*/'
  class: object
  path: /events\[0\]\.annotations\.mutation\.webhook\.admission\.k8s\.io/round_0_index_0/
  real: '/.*mutated\\":true.*/'
  ours: '/.*mutated\\":false.*/'
  sometimes: true
  reason: A patch without effect counts as a mutation upstream, because the new time in managedFields loses its nanoseconds on the way through JSON.
- kinds: [controllers]
  class: object
  path: /user(Info)?\.(uid|extra)/
  ours: (absent)
  reason: Upstream takes the UID and the credential ID from a controller's token. Tenantry's controllers run in the server and have no token.
- kinds: [crds]
  case: '/response: patch .*, a field of one version/'
  class: object
  path: metadata.managedFields
  reason: With the strategy None, upstream cannot read the field in the version of another manager, logs an error and records no manager. Tenantry records it.
- kinds: [crds]
  case: '/response: update .*, an omitted status/'
  class: object
  path: metadata.managedFields
  reason: Upstream ignores the status only for managers of the request's version, so others lose a status that did not change. In Tenantry they keep it.
- kinds: [crds]
  case: '/response: apply .*, a manager of a removed version/'
  class: code
  real: '/500 .*request to convert CR to an invalid group/version.*/'
  ours: '200'
  reason: Upstream means to drop such managers, but does not recognize the error of its CRD converter, and rejects every apply. Tenantry drops them.
- kinds: [crds]
  case: '/response: get .*, converted before/'
  class: code
  real: '/500 .*conversion webhook for .*/'
  ours: '200'
  reason: Tenantry caches the conversions of an unchanged object, so the read does not need the webhook.
- kinds: [crds]
  case: '/audit: (apply .*, a manager of a removed version|get .*, converted before)/'
  class: object
  path: /events\[0\]\.responseStatus\.(code|status|message|reason|details)/
  reason: The audit events of the two entries above.
- kinds: [crds]
  case: '/response: (get|delete) .*, conversion: [\w ]+/'
  class: reason
  real: '"InternalError"'
  ours: (absent)
  reason: Both respond with 500 and the webhook's error. Upstream wraps it in a StorageError that calls the intact object corrupt.
- kinds: [crds]
  case: '/response: (get|delete) .*, conversion: [\w ]+/'
  class: field
  path: details.causes
  reason: As above.
- kinds: [crds]
  case: '/response: (get|delete) .*, conversion: [\w ]+/'
  class: object
  path: (field order)
  ours: '"kind apiVersion metadata status message code"'
  reason: As above.
- kinds: [crds]
  case: '/audit: (get|delete) .*, conversion: [\w ]+/'
  class: object
  path: /events\[0\]\.responseStatus\.(message|reason|details)/
  real: '/"InternalError"|.*StorageError: corrupt object.*conversion webhook for .*/'
  reason: As above.
- kinds: [crds]
  case: '/response: patch .*, conversion: [\w ]+/'
  class: message
  real: /conversion webhook for .*/
  ours: /conversion webhook for .*/
  reason: Tenantry fails to convert the stored object. Upstream has that in its watch cache and fails on the way back, so the error names the other version.
- kinds: [crds]
  case: '/audit: patch .*, conversion: [\w ]+/'
  class: object
  path: events[0].responseStatus.message
  real: '/"conversion webhook for .*/'
  ours: '/"conversion webhook for .*/'
  reason: As above.
