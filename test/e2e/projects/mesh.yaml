# A service mesh: a webhook for each method by which a namespace or a pod requests a sidecar, an agent on every node,
# autoscaling, and a custom resource that requires one of several fields.
apiVersion: v1
kind: Namespace
metadata:
  name: mesh
  labels:
    mesh.example.com/operator-managed: Reconcile
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rules.mesh.example.com
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: mesh.example.com
  scope: Namespaced
  names: { kind: Rule, listKind: RuleList, plural: rules, singular: rule, shortNames: [mr] }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                hosts: { type: array, items: { type: string }, minItems: 1 }
                fault:
                  type: object
                  oneOf:
                    - not: { anyOf: [{ required: [delay] }, { required: [abort] }] }
                    - required: [delay]
                    - required: [abort]
                  properties:
                    delay: { type: string, x-kubernetes-validations: [{ rule: "duration(self) >= duration('1ms')" }] }
                    abort: { type: integer, format: int32, minimum: 200, maximum: 599 }
                weights:
                  type: array
                  maxItems: 16
                  items: { type: integer, minimum: 0, maximum: 100 }
                  x-kubernetes-validations:
                    - { rule: self.sum() == 100, message: weights must add up to 100 }
              x-kubernetes-validations:
                - { rule: '!has(oldSelf.hosts) || has(self.hosts)', message: hosts stay }
            status: { type: object, x-kubernetes-preserve-unknown-fields: true }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mesh
  namespace: mesh
data:
  mesh: |-
    defaultConfig:
      discoveryAddress: control.mesh.svc:15012
    rootNamespace: mesh
  meshNetworks: 'networks: {}'
---
apiVersion: v1
kind: Service
metadata:
  name: control
  namespace: mesh
spec:
  ports:
    - { name: grpc-xds, port: 15010, protocol: TCP }
    - { name: https-webhook, port: 443, protocol: TCP, targetPort: 15017 }
  selector: { app: control }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: control
  namespace: mesh
spec:
  strategy:
    rollingUpdate: { maxSurge: 100%, maxUnavailable: 25% }
  selector: { matchLabels: { app: control } }
  template:
    metadata:
      labels: { app: control, mesh.example.com/inject: 'false' }
      annotations: { prometheus.io/port: '15014' }
    spec:
      tolerations:
        - { key: cni.mesh.example.com/not-ready, operator: Exists }
      containers:
        - name: discovery
          image: registry.example/mesh/control:1.0.0
          args: [discovery, --keepaliveMaxServerConnectionAge, 30m]
          resources: { requests: { cpu: 500m, memory: 2048Mi } }
          env:
            - { name: CPU_LIMIT, valueFrom: { resourceFieldRef: { resource: limits.cpu, divisor: '1' } } }
          volumeMounts:
            - { name: token, mountPath: /var/run/secrets/tokens, readOnly: true }
      volumes:
        - name: token
          projected:
            sources:
              - serviceAccountToken: { audience: mesh-ca, expirationSeconds: 43200, path: mesh-token }
              - configMap: { name: root-cert, optional: true }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: control
  namespace: mesh
spec:
  maxReplicas: 5
  minReplicas: 1
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: control }
  metrics:
    - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 80 } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: control
  namespace: mesh
spec:
  minAvailable: 1
  selector: { matchLabels: { app: control } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: cni
  namespace: mesh
spec:
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1 } }
  selector: { matchLabels: { app: cni } }
  template:
    metadata:
      labels: { app: cni }
    spec:
      priorityClassName: system-node-critical
      hostNetwork: true
      tolerations:
        - { effect: NoSchedule, operator: Exists }
        - { key: CriticalAddonsOnly, operator: Exists }
      containers:
        - name: install
          image: registry.example/mesh/cni:1.0.0
          securityContext: { privileged: true }
          ports: [{ containerPort: 15014, name: metrics }]
          volumeMounts: [{ mountPath: /host/opt/cni/bin, name: bin }]
      volumes:
        - { name: bin, hostPath: { path: /opt/cni/bin } }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: mesh-sidecar-injector
webhooks:
  - &webhook
    name: namespace.sidecar-injector.mesh.example.com
    clientConfig: { service: { name: control, namespace: mesh, path: /inject, port: 443 } }
    sideEffects: None
    failurePolicy: Fail
    reinvocationPolicy: Never
    admissionReviewVersions: [v1]
    rules: [{ operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [pods] }]
    namespaceSelector:
      matchExpressions: [{ key: mesh-injection, operator: In, values: [enabled] }]
    objectSelector:
      matchExpressions: [{ key: mesh.example.com/inject, operator: NotIn, values: ['false'] }]
  - <<: *webhook
    name: object.sidecar-injector.mesh.example.com
    namespaceSelector:
      matchExpressions: [{ key: mesh-injection, operator: DoesNotExist }]
    objectSelector:
      matchExpressions: [{ key: mesh.example.com/inject, operator: In, values: ['true'] }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: mesh-validator
webhooks:
  - name: rev.validation.mesh.example.com
    clientConfig: { service: { name: control, namespace: mesh, path: /validate } }
    rules: [{ operations: [CREATE, UPDATE], apiGroups: [mesh.example.com], apiVersions: ['*'], resources: ['*'] }]
    failurePolicy: Ignore
    sideEffects: None
    admissionReviewVersions: [v1]
    matchConditions: [{ name: not-deleted, expression: '!has(object.metadata.deletionTimestamp)' }]
---
apiVersion: mesh.example.com/v1
kind: Rule
metadata:
  name: canary
  namespace: mesh
spec:
  hosts: [reviews]
  fault: { delay: 1.5s }
  weights: [90, 10]
