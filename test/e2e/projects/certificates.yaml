# A certificate issuer: webhooks whose CA bundle another program injects, roles that aggregate into "view" and "edit",
# RBAC permissions in kube-system, and a Job that checks the installation.
apiVersion: v1
kind: Namespace
metadata:
  name: certificates
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificates.certificates.example.com
  annotations:
    certificates.example.com/inject-ca-from-secret: certificates/webhook-ca
  labels:
    app.kubernetes.io/version: 1.0.0
spec:
  group: certificates.example.com
  scope: Namespaced
  names:
    kind: Certificate
    listKind: CertificateList
    plural: certificates
    singular: certificate
    shortNames: [cert, certs]
    categories: [certificates]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Secret, type: string, jsonPath: .spec.secretName }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp, description: Time since creation. }
      schema:
        openAPIV3Schema:
          description: A certificate that is renewed before it expires.
          type: object
          required: [spec]
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              type: object
              required: [issuerRef, secretName]
              properties:
                dnsNames: { type: array, items: { type: string } }
                duration: { type: string, description: The validity period. }
                revisionHistoryLimit: { type: integer, format: int32, minimum: 1 }
                secretName: { type: string }
                usages:
                  type: array
                  items: { type: string, enum: [signing, digital signature, server auth, client auth] }
                issuerRef:
                  type: object
                  required: [name]
                  properties:
                    name: { type: string }
                    kind: { type: string, default: Issuer }
                privateKey:
                  type: object
                  properties:
                    rotationPolicy: { type: string, enum: [Never, Always], default: Always }
                    size: { type: integer }
            status:
              type: object
              properties:
                notAfter: { type: string, format: date-time }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string, enum: ['True', 'False', Unknown] }
                      lastTransitionTime: { type: string, format: date-time }
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: true
metadata:
  name: webhook
  namespace: certificates
  labels:
    app.kubernetes.io/version: 1.0.0
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: certificates-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
rules:
  - apiGroups: [certificates.example.com]
    resources: [certificates]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: certificates-subject-access
rules:
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  - apiGroups: [certificates.k8s.io]
    resources: [signers]
    resourceNames: ['issuers.certificates.example.com/*']
    verbs: [approve]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: certificates-subject-access
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: certificates-subject-access
subjects:
  - kind: ServiceAccount
    name: webhook
    namespace: certificates
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: certificates:leader-election
  namespace: kube-system
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [certificates-controller]
    verbs: [get, update, patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: certificates:leader-election
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: certificates:leader-election
subjects:
  - { apiGroup: '', kind: ServiceAccount, name: webhook, namespace: certificates }
---
apiVersion: v1
kind: Service
metadata:
  name: webhook
  namespace: certificates
spec:
  type: ClusterIP
  ports:
    - { name: https, port: 443, protocol: TCP, targetPort: https }
  selector:
    app.kubernetes.io/component: webhook
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: webhook
  namespace: certificates
  labels:
    app.kubernetes.io/version: 1.0.0
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: webhook
  template:
    metadata:
      labels:
        app.kubernetes.io/component: webhook
      annotations:
        prometheus.io/scrape: 'true'
    spec:
      serviceAccountName: webhook
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: webhook
          image: registry.example/certificates/webhook:1.0.0
          imagePullPolicy: IfNotPresent
          args:
            - --v=2
            - --dynamic-serving-dns-names=webhook.$(POD_NAMESPACE).svc
          ports:
            - { name: https, containerPort: 10250 }
          livenessProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
            initialDelaySeconds: 60
          readinessProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            readOnlyRootFilesystem: true
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
      nodeSelector:
        kubernetes.io/os: linux
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: certificates-webhook
  annotations:
    certificates.example.com/inject-ca-from-secret: certificates/webhook-ca
webhooks:
  - name: webhook.certificates.example.com
    rules:
      - apiGroups: [certificates.example.com]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [certificaterequests]
    admissionReviewVersions: [v1]
    matchPolicy: Equivalent
    timeoutSeconds: 30
    failurePolicy: Fail
    sideEffects: None
    clientConfig:
      service: { name: webhook, namespace: certificates, path: /mutate }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: certificates-webhook
  annotations:
    certificates.example.com/inject-ca-from-secret: certificates/webhook-ca
webhooks:
  - name: webhook.certificates.example.com
    namespaceSelector:
      matchExpressions:
        - { key: certificates.example.com/disable-validation, operator: NotIn, values: ['true'] }
    rules:
      - apiGroups: [certificates.example.com]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: ['*/*']
    admissionReviewVersions: [v1]
    timeoutSeconds: 30
    failurePolicy: Fail
    sideEffects: None
    clientConfig:
      service: { name: webhook, namespace: certificates, path: /validate }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: startup-check
  namespace: certificates
spec:
  backoffLimit: 4
  template:
    metadata:
      labels:
        app.kubernetes.io/component: startup-check
    spec:
      restartPolicy: OnFailure
      containers:
        - name: check
          image: registry.example/certificates/check:1.0.0
          args: [check, api, --wait=1m]
---
# Rejected until the webhook is running.
apiVersion: certificates.example.com/v1
kind: Certificate
metadata:
  name: example
  namespace: certificates
spec:
  secretName: example-tls
  dnsNames: [example.com]
  issuerRef: { name: own }
