# Requests that belong to no kind: paths, users, discovery.
- kind: paths
  cases:
    - { name: root group list, steps: [{ method: GET, path: /api }] }
    - { name: groups, steps: [{ method: GET, path: /api, headers: { accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json' } }] }
    - { name: core resources, steps: [{ method: GET, path: /api/v1 }] }
    - { name: apps resources, steps: [{ method: GET, path: /apis/apps/v1 }] }
    - { name: apps group, steps: [{ method: GET, path: /apis/apps }] }
    - { name: batch resources, steps: [{ method: GET, path: /apis/batch/v1 }] }
    - { name: rbac resources, steps: [{ method: GET, path: /apis/rbac.authorization.k8s.io/v1 }] }
    - { name: policy resources, steps: [{ method: GET, path: /apis/policy/v1 }] }
    - { name: networking resources, steps: [{ method: GET, path: /apis/networking.k8s.io/v1 }] }
    - { name: autoscaling group, steps: [{ method: GET, path: /apis/autoscaling }] }
    - { name: no such path, steps: [{ method: GET, path: /nope }] }
    - { name: no such group, steps: [{ method: GET, path: /apis/nope.example.com/v1/things }] }
    - { name: no such version, steps: [{ method: GET, path: /apis/apps/v9/deployments }] }
    - { name: no such resource, steps: [{ method: GET, path: /api/v1/things }] }
    - { name: namespaced at the root, steps: [{ method: POST, path: /api/v1/configmaps, body: { apiVersion: v1, kind: ConfigMap, metadata: { name: x } } }] }
    - { name: cluster scoped in a namespace, steps: [{ method: GET, path: /api/v1/namespaces/default/nodes }] }
    - { name: healthz, steps: [{ method: GET, path: /healthz }] }
    - { name: livez verbose, steps: [{ method: GET, path: /livez/ping }] }
    - { name: readyz, steps: [{ method: GET, path: /readyz }] }
    - { name: issuer, steps: [{ method: GET, path: /.well-known/openid-configuration }] }
    - { name: empty segment, steps: [{ method: GET, path: /api//v1/pods }] }
    - { name: up, steps: [{ method: GET, path: /api/v1/../v1/pods }] }
    - { name: component statuses, steps: [{ method: GET, path: /api/v1/componentstatuses/absent }] }
    - { name: options, steps: [{ method: OPTIONS, path: /api/v1/namespaces/default/configmaps }] }
- kind: users
  cases:
    - { name: whoami, steps: [{ method: POST, path: /apis/authentication.k8s.io/v1/selfsubjectreviews, body: { apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview }, headers: { impersonate-user: alice, impersonate-group: devs, impersonate-extra-scopes: view } }] }
    - { name: list refused, steps: [{ method: GET, path: /api/v1/namespaces/default/pods, headers: { impersonate-user: alice } }] }
    - { name: get refused, steps: [{ method: GET, path: /api/v1/namespaces/default/pods/x, headers: { impersonate-user: alice } }] }
    - { name: create refused, steps: [{ method: POST, path: /api/v1/namespaces/default/pods, body: { apiVersion: v1, kind: Pod, metadata: { name: x } }, headers: { impersonate-user: alice } }] }
    - { name: update refused, steps: [{ method: PUT, path: /apis/apps/v1/namespaces/default/deployments/x, body: { apiVersion: apps/v1, kind: Deployment, metadata: { name: x } }, headers: { impersonate-user: alice } }] }
    - { name: status refused, steps: [{ method: PATCH, path: /apis/apps/v1/namespaces/default/deployments/x/status, body: {}, type: application/merge-patch+json, headers: { impersonate-user: alice } }] }
    - { name: delete refused, steps: [{ method: DELETE, path: /api/v1/nodes/x, headers: { impersonate-user: alice } }] }
    - { name: collection refused, steps: [{ method: DELETE, path: /api/v1/namespaces/default/pods, headers: { impersonate-user: alice } }] }
    - { name: watch refused, steps: [{ method: GET, path: '/api/v1/pods?watch=true', headers: { impersonate-user: alice } }] }
    - { name: path refused, steps: [{ method: GET, path: /metrics, headers: { impersonate-user: alice } }] }
    - { name: unknown resource refused, steps: [{ method: GET, path: /api/v1/things, headers: { impersonate-user: alice } }] }
    - { name: of a service account, steps: [{ method: GET, path: /api/v1/namespaces/default/secrets, headers: { impersonate-user: 'system:serviceaccount:default:default' } }] }
    - { name: discovery of anybody, steps: [{ method: GET, path: /apis/apps/v1, headers: { impersonate-user: alice, impersonate-group: 'system:authenticated' } }] }
    - { name: group without user, steps: [{ method: GET, path: /api/v1/pods, headers: { impersonate-group: devs } }] }
    - name: escalation
      steps:
        - { method: POST, path: /apis/rbac.authorization.k8s.io/v1/clusterroles, body: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: role-maker }, rules: [{ apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [create, update, get] }] } }
        - { method: POST, path: /apis/rbac.authorization.k8s.io/v1/clusterrolebindings, body: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: { name: role-maker }, roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: role-maker }, subjects: [{ kind: User, apiGroup: rbac.authorization.k8s.io, name: mallory }] } }
        - { method: POST, path: '/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles?dryRun=All', body: { apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: { name: mighty }, rules: [{ apiGroups: [''], resources: [secrets], verbs: [get, list] }] }, headers: { impersonate-user: mallory } }
        - { method: POST, path: '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings?dryRun=All', body: { apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: { name: mighty }, roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }, subjects: [] }, headers: { impersonate-user: mallory } }
- kind: admission
  cases:
    - name: limits are filled in
      steps:
        - { method: POST, path: /api/v1/namespaces, body: { apiVersion: v1, kind: Namespace, metadata: { name: limited } } }
        - { method: POST, path: /api/v1/namespaces/limited/serviceaccounts, body: { apiVersion: v1, kind: ServiceAccount, metadata: { name: default } } }
        - { method: POST, path: /api/v1/namespaces/limited/limitranges, body: { apiVersion: v1, kind: LimitRange, metadata: { name: l }, spec: { limits: [{ type: Container, max: { cpu: '2' }, min: { cpu: 50m }, default: { cpu: '1' }, defaultRequest: { cpu: 100m }, maxLimitRequestRatio: { cpu: '20' } }] } } }
        - { method: POST, path: '/api/v1/namespaces/limited/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/api/v1/namespaces/limited/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: i, resources: { limits: { cpu: '3' } } }] } } }
        - { method: POST, path: '/api/v1/namespaces/limited/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: i, resources: { limits: { cpu: '2' }, requests: { cpu: 10m } } }] } } }
    - name: quota
      steps:
        - { method: POST, path: /api/v1/namespaces, body: { apiVersion: v1, kind: Namespace, metadata: { name: quoted } } }
        - { method: POST, path: /api/v1/namespaces/quoted/serviceaccounts, body: { apiVersion: v1, kind: ServiceAccount, metadata: { name: default } } }
        - { method: POST, path: /api/v1/namespaces/quoted/resourcequotas, body: { apiVersion: v1, kind: ResourceQuota, metadata: { name: q }, spec: { hard: { count/configmaps: '1', requests.cpu: '1' } } } }
        - { method: PATCH, path: /api/v1/namespaces/quoted/resourcequotas/q/status, type: application/merge-patch+json, body: { status: { hard: { count/configmaps: '1', requests.cpu: '1' }, used: { count/configmaps: '0', requests.cpu: '0' } } } }
        - { method: POST, path: /api/v1/namespaces/quoted/configmaps, body: { apiVersion: v1, kind: ConfigMap, metadata: { name: one } } }
        - { method: POST, path: /api/v1/namespaces/quoted/configmaps, body: { apiVersion: v1, kind: ConfigMap, metadata: { name: two } } }
        - { method: POST, path: /api/v1/namespaces/quoted/pods, body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: i }] } } }
        - { method: POST, path: /api/v1/namespaces/quoted/pods, body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: i, resources: { requests: { cpu: '2' } } }] } } }
        - { method: GET, path: /api/v1/namespaces/quoted/resourcequotas/q }
    - name: pod security
      steps:
        - { method: POST, path: /api/v1/namespaces, body: { apiVersion: v1, kind: Namespace, metadata: { name: secured, labels: { pod-security.kubernetes.io/enforce: baseline, pod-security.kubernetes.io/warn: restricted } } } }
        - { method: POST, path: /api/v1/namespaces/secured/serviceaccounts, body: { apiVersion: v1, kind: ServiceAccount, metadata: { name: default } } }
        - { method: POST, path: '/api/v1/namespaces/secured/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { hostNetwork: true, containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/api/v1/namespaces/secured/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/apis/apps/v1/namespaces/secured/deployments?dryRun=All', body: { apiVersion: apps/v1, kind: Deployment, metadata: { name: d }, spec: { selector: { matchLabels: { a: b } }, template: { metadata: { labels: { a: b } }, spec: { hostPID: true, containers: [{ name: c, image: i }] } } } } }
        - { method: PATCH, path: '/api/v1/namespaces/secured?dryRun=All', type: application/merge-patch+json, body: { metadata: { labels: { pod-security.kubernetes.io/enforce: nope } } } }
    - name: priority and runtime classes
      steps:
        - { method: POST, path: '/api/v1/namespaces/p-pods/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: prioritised }, spec: { priorityClassName: absent, containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/api/v1/namespaces/p-pods/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: prioritised }, spec: { priorityClassName: system-node-critical, containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/api/v1/namespaces/p-pods/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: prioritised }, spec: { priority: 5, containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/api/v1/namespaces/p-pods/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: classed }, spec: { runtimeClassName: absent, containers: [{ name: c, image: i }] } } }
        - { method: POST, path: '/api/v1/namespaces/p-pods/pods?dryRun=All', body: { apiVersion: v1, kind: Pod, metadata: { name: accounted }, spec: { serviceAccountName: absent, containers: [{ name: c, image: i }] } } }
