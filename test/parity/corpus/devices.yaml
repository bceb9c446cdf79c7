# Authorization of writes to the status of a claim.
- kind: resource.k8s.io/v1/ResourceClaim
  cases:
    - name: status by who may not bind and by who may
      steps:
        -
          method: POST
          path: /apis/rbac.authorization.k8s.io/v1/namespaces/p-resourceclaims/roles
          body:
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: claim-status }
            rules: [{ apiGroups: [resource.k8s.io], resources: [resourceclaims/status], verbs: [update, patch] }]
        - method: POST
          path: /apis/rbac.authorization.k8s.io/v1/namespaces/p-resourceclaims/rolebindings
          body:
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: claim-status }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: claim-status }
            subjects:
              - { apiGroup: rbac.authorization.k8s.io, kind: User, name: driver }
              - { kind: ServiceAccount, name: driver, namespace: p-resourceclaims }
        - method: POST
          path: /apis/rbac.authorization.k8s.io/v1/clusterroles
          body:
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: parity-claim-driver }
            rules:
              - { apiGroups: [resource.k8s.io], resources: [resourceclaims/driver], resourceNames: [a.example.com], verbs: ['associated-node:patch'] }
        - method: POST
          path: /apis/rbac.authorization.k8s.io/v1/clusterrolebindings
          body:
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: parity-claim-driver }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: parity-claim-driver }
            subjects: [{ kind: ServiceAccount, name: driver, namespace: p-resourceclaims }]
        - method: POST
          path: /apis/resource.k8s.io/v1/namespaces/p-resourceclaims/resourceclaims
          body:
            apiVersion: resource.k8s.io/v1
            kind: ResourceClaim
            metadata: { name: granular }
            spec: { devices: { requests: [{ name: r, exactly: { deviceClassName: c } }] } }
        - method: PUT
          path: &status /apis/resource.k8s.io/v1/namespaces/p-resourceclaims/resourceclaims/granular/status
          headers: { impersonate-user: driver }
          body:
            apiVersion: resource.k8s.io/v1
            kind: ResourceClaim
            metadata: { name: granular, resourceVersion: $RV }
            status: &allocated
              allocation:
                devices: { results: [{ request: r, driver: a.example.com, pool: p, device: d }, { request: r, driver: b.example.com, pool: p, device: d }] }
                nodeSelector: { nodeSelectorTerms: [{ matchFields: [{ key: metadata.name, operator: In, values: [n] }] }] }
        - method: PATCH
          path: *status
          type: application/merge-patch+json
          body: { status: *allocated }
        - method: PATCH
          path: *status
          type: application/merge-patch+json
          headers: { impersonate-user: driver }
          body: { status: { devices: [{ driver: a.example.com, pool: p, device: d }, { driver: b.example.com, pool: p, device: d }] } }
        - method: PATCH
          path: *status
          type: application/merge-patch+json
          headers: &at-node
            impersonate-user: system:serviceaccount:p-resourceclaims:driver
            impersonate-group: system:serviceaccounts
            impersonate-extra-authentication.kubernetes.io%2fnode-name: n
          body: { status: { devices: [{ driver: a.example.com, pool: p, device: d }, { driver: b.example.com, pool: p, device: d }] } }
        - method: PATCH
          path: *status
          type: application/merge-patch+json
          headers: *at-node
          body: { status: { devices: [{ driver: a.example.com, pool: p, device: d }] } }
        - method: PATCH
          path: *status
          type: application/merge-patch+json
          headers: { impersonate-user: driver }
          body: { status: { reservedFor: [{ resource: pods, name: p, uid: u }] } }
