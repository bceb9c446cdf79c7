# An ingress controller: Jobs that create the webhook's certificate, an IngressClass, a LoadBalancer Service that
# preserves client IPs, and a CRD in a group that Kubernetes reserves.
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/instance: ingress
    app.kubernetes.io/name: ingress
  name: ingress
---
# Well before the Ingress below, because an API server sees a default class only shortly after its creation.
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: example
  annotations:
    ingressclass.kubernetes.io/is-default-class: 'true'
spec:
  controller: ingress.example.com/controller
---
apiVersion: v1
automountServiceAccountToken: true
kind: ServiceAccount
metadata:
  name: ingress
  namespace: ingress
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: routes.ingress.example.k8s.io
  annotations:
    api-approved.kubernetes.io: unapproved, an example
spec:
  group: ingress.example.k8s.io
  scope: Namespaced
  names: { kind: Route, plural: routes, singular: route }
  versions:
    - name: v1alpha1
      served: true
      storage: false
      deprecated: true
      schema: &schema
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [routes]
              properties:
                routes:
                  type: array
                  maxItems: 9223372036854775807
                  items:
                    type: object
                    required: [match]
                    properties:
                      match: { type: string }
                      priority: { type: integer, maximum: 9223372036854774807 }
                      kind: { type: string, enum: [Rule] }
                      middlewares:
                        type: array
                        x-kubernetes-preserve-unknown-fields: true
                        items: { type: object, properties: { name: { type: string } } }
    - name: v1
      served: true
      storage: true
      schema: *schema
---
apiVersion: v1
data:
  allow-snippet-annotations: 'false'
kind: ConfigMap
metadata:
  name: controller
  namespace: ingress
---
apiVersion: v1
kind: Service
metadata:
  name: controller
  namespace: ingress
  labels:
    app.kubernetes.io/version: 1.0.0
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  ipFamilies: [IPv4]
  ipFamilyPolicy: SingleStack
  ports:
    - { appProtocol: http, name: http, port: 80, protocol: TCP, targetPort: http }
    - { appProtocol: https, name: https, port: 443, protocol: TCP, targetPort: https }
  selector: { app.kubernetes.io/component: controller }
---
apiVersion: v1
kind: Service
metadata:
  name: admission
  namespace: ingress
spec:
  ports:
    - { appProtocol: https, name: https-webhook, port: 443, targetPort: webhook }
  selector: { app.kubernetes.io/component: controller }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: controller
  namespace: ingress
spec:
  minReadySeconds: 0
  revisionHistoryLimit: 10
  selector:
    matchLabels: { app.kubernetes.io/component: controller }
  strategy:
    rollingUpdate: { maxUnavailable: 1 }
    type: RollingUpdate
  template:
    metadata:
      labels: { app.kubernetes.io/component: controller }
    spec:
      dnsPolicy: ClusterFirst
      serviceAccountName: ingress
      terminationGracePeriodSeconds: 300
      containers:
        - name: controller
          image: registry.example/ingress/controller:1.0.0@sha256:d56f135b6462cfc476447cfe564b83a45e8bb7da2774963b00d12161112270b7
          args: [/controller, '--publish-service=$(POD_NAMESPACE)/controller']
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          lifecycle:
            preStop: { exec: { command: [/wait-shutdown] } }
          ports:
            - { containerPort: 80, name: http, protocol: TCP }
            - { containerPort: 443, name: https, protocol: TCP }
            - { containerPort: 8443, name: webhook, protocol: TCP }
          securityContext:
            capabilities: { add: [NET_BIND_SERVICE], drop: [ALL] }
            runAsUser: 101
          volumeMounts:
            - { mountPath: /usr/local/certificates/, name: webhook-cert, readOnly: true }
      volumes:
        - name: webhook-cert
          secret: { secretName: admission }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: admission-create
  namespace: ingress
spec:
  ttlSecondsAfterFinished: 0
  template:
    metadata:
      name: admission-create
    spec:
      restartPolicy: OnFailure
      containers:
        - name: create
          image: registry.example/ingress/certgen:1.0.0
          args: [create, '--host=admission,admission.$(POD_NAMESPACE).svc']
---
apiVersion: batch/v1
kind: Job
metadata:
  name: admission-patch
  namespace: ingress
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: patch
          image: registry.example/ingress/certgen:2.1
          args: [patch, --webhook-name=ingress-admission]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: status
  namespace: ingress
spec:
  rules:
    - host: status.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: controller, port: { name: http } } }
  tls:
    - hosts: [status.example]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: ingress-admission
webhooks:
  - admissionReviewVersions: [v1]
    clientConfig:
      service: { name: admission, namespace: ingress, path: /networking/v1/ingresses, port: 443 }
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: validate.ingress.example.com
    namespaceSelector:
      matchLabels: { ingress.example.com/validate: 'true' }
    rules:
      - { apiGroups: [networking.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [ingresses] }
    sideEffects: None
---
apiVersion: ingress.example.k8s.io/v1
kind: Route
metadata:
  name: dashboard
  namespace: ingress
spec:
  routes:
    - match: Host(`dashboard.example`)
      kind: Rule
      priority: 10
      middlewares: [{ name: auth, ip.depth: 2 }]
