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
