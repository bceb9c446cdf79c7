# Explained differences in sequences, in the format of ../harmless.yaml. `kinds` names scenarios, and `case` matches
# "CHANNEL: LABEL" of a step. An entry that matches nothing fails a run with the fixed seed.

- kinds: [history, crds]
  class: object
  path: metadata.continue
  real: '""'
  ours: (absent)
  reason: The last page of custom resources has an empty token upstream. Clients treat an empty and an absent token alike.
- kinds: [webhooks]
  case: '/reviews: update.*/'
  class: object
  path: /reviews\[0\]\.review\.request\.object\.metadata\.(uid|creationTimestamp)/
  real: (absent)
  reason: If an update omits these fields, upstream restores them after the mutating webhooks, and Tenantry before. Both send them in oldObject.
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
- kinds: [controllers]
  class: object
  path: /user(Info)?\.(uid|extra)/
  ours: (absent)
  reason: Upstream takes the UID and the credential ID from a controller's token. Tenantry's controllers run in the server and have no token.
