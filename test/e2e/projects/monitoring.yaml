# A monitoring operator: a CRD too large for the last-applied annotation of "kubectl apply", so that only
# --server-side can apply it, and custom resources of that CRD in the same file.
apiVersion: v1
kind: Namespace
metadata:
  name: monitoring
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.20.0
  name: monitors.monitoring.example.com
spec:
  group: monitoring.example.com
  names:
    categories: [monitoring]
    kind: Monitor
    plural: monitors
    shortNames: [mon]
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        scale:
          labelSelectorPath: .status.selector
          specReplicasPath: .spec.shards
          statusReplicasPath: .status.shards
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            status:
              type: object
              properties:
                selector: { type: string }
                shards: { type: integer, format: int32 }
            spec:
              type: object
              properties:
                shards: { type: integer, format: int64, maximum: 9223372036854775807 }
                retention: { type: string, pattern: '^(0|(([0-9]+)y)?(([0-9]+)w)?(([0-9]+)d)?(([0-9]+)h)?)$' }
                scrape: &scrape
                  type: object
                  description: >-
                    The source, interval and credentials for scraping metrics. These settings override the global ones;
                    settings that are specified in neither place use the program's defaults.
                  properties:
                    interval: &duration
                      type: string
                      pattern: '^(0|(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?(([0-9]+)ms)?)$'
                      description: >-
                        A duration in hours, minutes, seconds and milliseconds, written with the largest unit first. A
                        zero alone needs no unit.
                    timeout: *duration
                    port: &port
                      anyOf: [{ type: integer }, { type: string }]
                      x-kubernetes-int-or-string: true
                      description: >-
                        A port, by its number or by the name that the container gives it. A name is resolved for each
                        pod, so it may refer to different port numbers.
                    targetPort: *port
                    limits: &limits
                      type: object
                      description: >-
                        The maximum amount of each resource, by resource name. Quantities have the usual suffixes: Ki, Mi and Gi for
                        memory, m for thousandths of a core.
                      additionalProperties:
                        anyOf: [{ type: integer }, { type: string }]
                        pattern: '^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$'
                        x-kubernetes-int-or-string: true
                    requests: *limits
                    credentials: &key
                      type: object
                      required: [key]
                      description: >-
                        A key of a Secret in the same namespace. The Secret must exist before the referring object is used, unless
                        it is said to be optional.
                      properties:
                        key: { type: string, description: The key to select. It must be a valid Secret key. }
                        name: { type: string, default: '', description: Name of the Secret. }
                        optional: { type: boolean, description: Whether the Secret or its key may be missing. }
                      x-kubernetes-map-type: atomic
                    password: *key
                    token: *key
                first: &group
                  type: object
                  properties: { a: *scrape, b: *scrape, c: *scrape, d: *scrape, e: *scrape, f: *scrape, g: *scrape }
                second: *group
                third: *group
                fourth: *group
                fifth: *group
                sixth: *group
                seventh: *group
                eighth: *group
                ninth: *group
                tenth: *group
                eleventh: *group
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: monitoring-operator
  labels:
    app.kubernetes.io/version: 1.0.0
rules:
  - apiGroups: [monitoring.example.com]
    resources: [monitors, monitors/finalizers, monitors/status]
    verbs: ['*']
  - nonResourceURLs: [/metrics, /metrics/slis]
    verbs: [get]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: operator
  namespace: monitoring
spec:
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: operator }
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: operator
      labels: { app.kubernetes.io/name: operator }
    spec:
      automountServiceAccountToken: true
      containers:
        - name: operator
          image: registry.example/monitoring/operator:1.0.0
          resources:
            limits: { cpu: 200m, memory: 200Mi }
            requests: { cpu: 0.1, memory: 1e8 }
          env:
            - { name: GOGC, value: '30' }
---
apiVersion: v1
kind: Service
metadata:
  name: operator
  namespace: monitoring
spec:
  clusterIP: None
  ports:
    - { name: http, port: 8080, targetPort: http }
  selector: { app.kubernetes.io/name: operator }
---
apiVersion: monitoring.example.com/v1
kind: Monitor
metadata:
  name: operator
  namespace: monitoring
spec:
  shards: 2
  retention: 2w
  scrape:
    interval: 30s
    port: http
    targetPort: 8080
    limits: { memory: 1Gi, cpu: 1 }
