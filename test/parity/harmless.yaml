# Differences between the real server and the embedded one that were judged harmless.
#
# kinds, case (of the case's id), class, path, real and ours locate the difference; a string between slashes is a regular expression
# over the whole value. An entry that nothing matches any more fails a whole run, unless it happens `sometimes` only.

- class: object
  path: /columnDefinitions\[\d+\]\.description/
  reason: Column descriptions are upstream's prose, which is not copied; clients show only names and cells.
- class: message
  path: message
  real: '/.*json: cannot unmarshal (\w+|number [\d.]+) into Go (struct field|value).*/'
  ours: '/.*json: cannot unmarshal (\w+|number [\d.]+) into Go (struct field|value).*/'
  reason: Both reject a value of a wrong JSON type at the same path. The rest of the message names Go types, of which the type table knows only the wire types.
- class: message
  path: details.causes
  real: '/.*json: cannot unmarshal (\w+|number [\d.]+) into Go (struct field|value).*/'
  ours: '/.*json: cannot unmarshal (\w+|number [\d.]+) into Go (struct field|value).*/'
  reason: As above, reported as a cause.
- kinds: [batch/v1/Job]
  class: code
  real: '/0 .*(stream|socket|other side closed|HTTP).*/'
  reason: The real server panics and closes the connection when a successPolicy names indexes of a Job without completions; a validation error is better.
- class: message
  path: /message|details.causes/
  real: '/.*(cannot restore (map|slice|struct) from|cannot convert |unrecognized type: ).*/'
  ours: '/.*json: cannot unmarshal .*/'
  reason: Upstream decodes the result of a strategic patch or an apply by another code path, with a different message for a wrong JSON type; code, reason and the quoted patch are the same.
- kinds: [apiextensions.k8s.io/v1/CustomResourceDefinition]
  class: code
  real: '/0 .*(stream|Stream|socket|other side closed|HTTP).*/'
  reason: The real server panics and closes the connection on some schemas with unsupported fields; an error response is better.
- kinds: [authorization.k8s.io/v1/SelfSubjectRulesReview]
  class: object
  path: /^status\.(nonR|r)esourceRules\b.*/
  reason: The real server lists rules in the order in which its informer's map gives bindings, another one each time.
- kinds: [v1/Service]
  case: '/.* patch (merge|json) kind/'
  class: message
  real: '/.*clusterIP.*/'
  reason: The error quotes the whole object, with a randomly allocated cluster IP.
- kinds: [certificates.k8s.io/v1/CertificateSigningRequest]
  case: '/.* patch (merge|json) kind/'
  class: message
  real: '/.*credential-id.*/'
  reason: The error quotes the whole object, with the digest of the certificate that authenticated the request.
- kinds: [users]
  case: users escalation
  class: code
  reason: A controller aggregates the role `admin`, and it does not run with the real server here; every user covers the role's empty rules.
- case: /.* delete of another version/
  class: message
  real: '/.*ResourceVersion in (record \(\d+\)|object meta: \d+).*/'
  ours: '/.*ResourceVersion in (record \(\d+\)|object meta: \d+).*/'
  reason: Both report the revision of the stored object, which differs between the servers.
- kinds: [flowcontrol.apiserver.k8s.io/v1/FlowSchema]
  case: '/.* (status|apply) story/'
  class: object
  path: /(metadata\.managedFields|status\.conditions).*/
  sometimes: true
  reason: The server writes the Dangling condition between two steps of the case, or after them.
- kinds: [admissionregistration.k8s.io/v1/MutatingWebhookConfiguration]
  class: object
  path: metadata.generation
  real: /[2-4]/
  ours: /[1-3]/
  reason: The real server distinguishes an empty caBundle, which no response shows, from an absent one, and counts its removal as a change.
- kinds: [v1/Service]
  class: message
  path: /message|details.causes/
  real: '/.*failed to allocate IP .* is not in the valid range\. The range of valid IPs is .*/'
  ours: '/.*failed to allocate IP .*the provided network does not match the current range.*/'
  reason: A dry run picks one of the real server's ranges at random and names it; a real write is rejected with the same message as here.
- kinds: [apiregistration.k8s.io/v1/APIService, apiextensions.k8s.io/v1/CustomResourceDefinition]
  class: field
  path: details.causes
  real: '/(metadata\.(labels|uid|finalizers|generateName) FieldValue\w+( \| )?)+/'
  ours: (none more)
  reason: The real server validates the metadata of these kinds several times, and reports each error as often.
- kinds: [apiregistration.k8s.io/v1/APIService]
  case: '/.* (status story|life)/'
  class: object
  path: /(metadata\.managedFields|status\.conditions).*/
  sometimes: true
  reason: A controller of the real server writes the Available condition asynchronously.
- kinds: [apiextensions.k8s.io/v1/CustomResourceDefinition]
  case: '/.* (status story|life)/'
  class: object
  path: /(metadata\.managedFields|status\.).*/
  sometimes: true
  reason: As above, controllers accept names, establish CRDs and delete custom resources between any two steps.
- kinds: [apiextensions.k8s.io/v1/CustomResourceDefinition]
  class: object
  path: /status\.conditions.*/
  real: '/"(False|Installing)"/'
  sometimes: true
  reason: A controller of the real server establishes CRDs asynchronously, after the case's read.
- kinds: [v1/Service]
  class: object
  path: rows[0].cells[2]
  real: '/"(172\.20|10\.\d+)\.\d+\.\d+"/'
  ours: '/"(<ip>|[\d.]+)"/'
  sometimes: true
  reason: Cluster IPs are allocated at random from all ranges; a case that creates a ServiceCIDR adds a range while it runs.
- kinds: [v1/Service]
  class: message
  path: /message|details.causes/
  real: '/.*Invalid value: "10\.96\.[\d.]+": expected an IPv6 value.*/'
  ours: '/.*Invalid value: "10\.96\.[\d.]+": expected an IPv6 value.*/'
  reason: Both quote the cluster IP, which was allocated at random.
- kinds: [resource.k8s.io/v1/DeviceTaintRule]
  case: '/.* micro time .*/'
  class: object
  path: metadata.generation
  real: '2'
  ours: '1'
  reason: The real server counts the fraction of a second as a change, and stores the time without it.
- kinds: [paths]
  case: paths issuer
  class: object
  path: jwks_uri
  reason: By default the real server names its advertised address, and the embedded one names the issuer's, for which its certificate is valid.
- kinds: [v1/PersistentVolumeClaim]
  class: object
  path: spec.dataSourceRef
  real: (absent)
  ours: '/.*"namespace":.*/'
  reason: A source in another namespace is alpha. The real server drops it silently, and the claim gets an empty volume; here it is kept, and the provisioner reports whether it supports it.
- kinds: [v1/PersistentVolumeClaim]
  case: '/.* spec\.dataSourceRef\.(namespace|apiGroup)/'
  class: code
  real: '201'
  reason: As above; the source that is kept is validated.
