# Explained differences between kube-apiserver on etcd and on Tenantry's etcd adapter, in the format of harmless.yaml.

- kinds: [authorization.k8s.io/v1/SelfSubjectRulesReview]
  class: object
  path: /^status\.(nonR|r)esourceRules\b.*/
  sometimes: true
  reason: Both servers list rules in the order in which an informer's map gives bindings, another one each time.
- kinds: [users]
  case: users escalation
  class: code
  reason: A keyspace starts with the role `admin` aggregated. On etcd a controller does that, and it does not run here.
- class: object
  real: 'null'
  ours: '[]'
  reason: The response to a write is decoded from the storage encoding. JSON keeps an empty list, which protobuf loses. A read returns null on both.
- kinds: [admissionregistration.k8s.io/v1/MutatingWebhookConfiguration]
  class: object
  path: metadata.generation
  real: /[1-4]/
  ours: /[1-4]/
  reason: The object has an empty `caBundle`, which protobuf stores and JSON omits. kube-apiserver counts its addition or removal as a change.
- case: /.* delete of another version/
  class: message
  real: '/.*ResourceVersion in (record \(\d+\)|object meta: \d+).*/'
  ours: '/.*ResourceVersion in (record \(\d+\)|object meta: \d+).*/'
  reason: Both report the revision of the stored object, which differs between the stores.
- kinds: [certificates.k8s.io/v1/CertificateSigningRequest]
  case: /.* patch (merge|json) .*/
  class: message
  real: '/.*credential-id.*/'
  ours: '/.*credential-id.*/'
  reason: The error quotes the whole object, with the digest of the certificate that authenticated the request.
- kinds: [flowcontrol.apiserver.k8s.io/v1/FlowSchema, apiregistration.k8s.io/v1/APIService, apiextensions.k8s.io/v1/CustomResourceDefinition]
  case: '/.* (status story|apply story|life)/'
  class: object
  path: /(metadata\.managedFields|status\.(conditions|acceptedNames)).*/
  sometimes: true
  reason: A controller of kube-apiserver writes this status asynchronously.
