# A serverless platform: configuration with an embedded example, roles aggregated by label, webhooks whose rules the
# platform writes, a Secret that it populates, and one autoscaler for two kinds.
apiVersion: v1
kind: Namespace
metadata:
  name: serverless
  labels: { app.kubernetes.io/version: 1.0.0 }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: services.serverless.example.com
  labels: { app.kubernetes.io/version: 1.0.0 }
spec:
  group: serverless.example.com
  preserveUnknownFields: false
  scope: Namespaced
  names:
    kind: Service
    plural: services
    singular: service
    categories: [all, serverless]
    shortNames: [ksvc]
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: URL, type: string, jsonPath: .status.url }
        - { name: Reason, type: string, jsonPath: ".status.conditions[?(@.type=='Ready')].reason" }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                template:
                  type: object
                  properties:
                    metadata: { type: object, x-kubernetes-preserve-unknown-fields: true }
                    spec:
                      type: object
                      required: [containers]
                      properties:
                        containerConcurrency: { type: integer, format: int64 }
                        containers:
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              image: { type: string }
                              ports:
                                type: array
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys: [containerPort, protocol]
                                items:
                                  type: object
                                  required: [containerPort]
                                  properties:
                                    containerPort: { type: integer, format: int32 }
                                    protocol: { type: string, default: TCP }
                traffic:
                  type: array
                  items: { type: object, properties: { percent: { type: integer }, latestRevision: { type: boolean } } }
            status: { type: object, x-kubernetes-preserve-unknown-fields: true }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: serverless-addressable
  labels: { app.kubernetes.io/version: 1.0.0 }
aggregationRule:
  clusterRoleSelectors: [{ matchLabels: { serverless.example.com/addressable: 'true' } }]
rules: []
---
apiVersion: v1
kind: Secret
metadata:
  name: webhook-certs
  namespace: serverless
  labels: { app.kubernetes.io/version: 1.0.0 }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: config-autoscaler
  namespace: serverless
  labels: { app.kubernetes.io/version: 1.0.0 }
  annotations: { serverless.example.com/example-checksum: 47c2487f }
data:
  _example: |
    ################################
    #                              #
    #    EXAMPLE CONFIGURATION     #
    #                              #
    ################################

    # This block is not used; it shows every setting.
    container-concurrency-target-percentage: "70"
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: activator
  namespace: serverless
spec:
  minReplicas: 1
  maxReplicas: 20
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: activator }
  metrics:
    - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 100 } } }
  behavior:
    scaleDown: { stabilizationWindowSeconds: 60, policies: [{ type: Percent, value: 10, periodSeconds: 30 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: activator
  namespace: serverless
  labels: { app.kubernetes.io/version: 1.0.0 }
spec:
  selector: { matchLabels: { app: activator } }
  template:
    metadata:
      labels: { app: activator }
    spec:
      containers:
        - name: activator
          image: registry.example/serverless/activator@sha256:3b6d1ff9ad2bd8bc2ae9a5f3d6f1a1b9d8e5a2c1f0e9d8c7b6a5f4e3d2c1b0a9
          readinessProbe:
            httpGet: { port: 8012, httpHeaders: [{ name: k-probe, value: activator }] }
            failureThreshold: 5
          livenessProbe: { tcpSocket: { port: 8012 }, initialDelaySeconds: 15 }
      terminationGracePeriodSeconds: 600
---
apiVersion: v1
kind: Service
metadata:
  name: webhook
  namespace: serverless
spec:
  ports: [{ name: https-webhook, port: 443, targetPort: 8443 }]
  selector: { role: webhook }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: config.webhook.serverless.example.com
  labels: { app.kubernetes.io/version: 1.0.0 }
webhooks:
  - name: config.webhook.serverless.example.com
    admissionReviewVersions: [v1, v1beta1]
    clientConfig: { service: { name: webhook, namespace: serverless } }
    failurePolicy: Fail
    sideEffects: None
    objectSelector: { matchLabels: { app.kubernetes.io/component: settings } }
    timeoutSeconds: 10
---
apiVersion: serverless.example.com/v1
kind: Service
metadata:
  name: hello
  namespace: serverless
spec:
  template:
    metadata: { annotations: { autoscaling.serverless.example.com/max-scale: '3' } }
    spec:
      containers:
        - image: registry.example/hello
          ports: [{ containerPort: 8080 }]
          env: [{ name: TARGET, value: World }]
  traffic: [{ latestRevision: true, percent: 100 }]
