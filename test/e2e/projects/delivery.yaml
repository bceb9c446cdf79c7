# A GitOps server that deploys applications from repositories: an aggregated ClusterRole, NetworkPolicies, empty
# objects that its components populate, and a StatefulSet.
apiVersion: v1
kind: Namespace
metadata:
  name: delivery
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    app.kubernetes.io/part-of: delivery
  name: applications.delivery.example.com
spec:
  group: delivery.example.com
  names:
    kind: Application
    plural: applications
    shortNames: [app, apps]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {}
      additionalPrinterColumns:
        - { jsonPath: .status.sync.status, name: Sync Status, type: string }
        - { jsonPath: .spec.source.targetRevision, name: Revision, priority: 10, type: string }
      schema:
        openAPIV3Schema:
          type: object
          required: [metadata, spec]
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            operation:
              type: object
              properties:
                retry:
                  type: object
                  properties:
                    limit: { type: integer, format: int64 }
            spec:
              type: object
              required: [destination, project]
              properties:
                project: { type: string }
                destination:
                  type: object
                  properties:
                    name: { type: string }
                    namespace: { type: string }
                    server: { type: string }
                source:
                  type: object
                  required: [repoURL]
                  properties:
                    repoURL: { type: string }
                    targetRevision: { type: string }
                    path: { type: string }
                    helm:
                      type: object
                      properties:
                        valuesObject: { type: object, x-kubernetes-preserve-unknown-fields: true }
                        parameters:
                          type: array
                          items:
                            type: object
                            properties:
                              name: { type: string }
                              value: { type: string }
                              forceString: { type: boolean }
                ignoreDifferences:
                  type: array
                  items:
                    type: object
                    required: [kind]
                    properties:
                      kind: { type: string }
                      jsonPointers: { type: array, items: { type: string } }
                revisionHistoryLimit: { type: integer, format: int64 }
            status:
              type: object
              properties:
                reconciledAt: { type: string, format: date-time }
                sync:
                  type: object
                  required: [status]
                  properties:
                    status: { type: string }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: controller
  namespace: delivery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: delivery-controller
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        delivery.example.com/aggregate-to-controller: 'true'
    - matchExpressions:
        - { key: delivery.example.com/extension, operator: Exists }
rules: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: delivery-everything
  labels:
    delivery.example.com/aggregate-to-controller: 'true'
rules:
  - apiGroups: ['*']
    resources: ['*']
    verbs: ['*']
  - nonResourceURLs: ['*']
    verbs: ['*']
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: delivery-extension
  labels:
    delivery.example.com/extension: logs
rules:
  - apiGroups: ['']
    resources: [pods/log]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: delivery-controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: delivery-controller
subjects:
  - kind: ServiceAccount
    name: controller
    namespace: delivery
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: delivery-cm
  namespace: delivery
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: known-hosts
  namespace: delivery
data:
  ssh_known_hosts: |
    # created manually
    [git.example]:443 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl
---
apiVersion: v1
kind: Secret
metadata:
  name: delivery-secret
  namespace: delivery
type: Opaque
---
apiVersion: v1
kind: Service
metadata:
  name: redis
  namespace: delivery
spec:
  ports:
    - name: tcp-redis
      port: 6379
      targetPort: 6379
  selector:
    app.kubernetes.io/name: redis
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redis
  namespace: delivery
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: redis
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redis
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: redis
                topologyKey: kubernetes.io/hostname
              weight: 100
      initContainers:
        - name: secret-init
          image: registry.example/delivery:1.0.0
          command: [delivery, admin, redis-initial-password]
      containers:
        - name: redis
          image: registry.example/redis:8
          args: [--save, '', --appendonly, 'no']
          env:
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef: { key: auth, name: redis }
          ports:
            - containerPort: 6379
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: controller
  namespace: delivery
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: controller
  serviceName: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: controller
    spec:
      serviceAccountName: controller
      containers:
        - name: controller
          image: registry.example/delivery:1.0.0
          env:
            - name: RECONCILIATION_TIMEOUT
              valueFrom:
                configMapKeyRef: { key: timeout.reconciliation, name: delivery-cm, optional: true }
          readinessProbe:
            httpGet: { path: /healthz, port: 8082 }
            initialDelaySeconds: 5
            periodSeconds: 10
          volumeMounts:
            - { mountPath: /app/config/tls, name: tls }
            - { mountPath: /tmp, name: tmp }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: tls
          secret:
            secretName: repo-server-tls
            optional: true
            items:
              - { key: tls.crt, path: tls.crt }
              - { key: ca.crt, path: ca.crt }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis
  namespace: delivery
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: redis
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: controller
      ports:
        - { port: 6379, protocol: TCP }
  egress:
    - ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
---
apiVersion: delivery.example.com/v1alpha1
kind: Application
metadata:
  name: guestbook
  namespace: delivery
  finalizers: []
spec:
  project: default
  destination: { server: https://kubernetes.default.svc, namespace: guestbook }
  source:
    repoURL: https://git.example/apps
    targetRevision: HEAD
    helm: { valuesObject: { replicas: 2, nested: { 'key.with/signs': [1, two, null] } } }
