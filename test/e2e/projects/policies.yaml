# A policy engine: policies with free-form content, clean-up CronJobs, and admission policies of the API server. The
# engine registers its own webhooks for the resources that the policies match.
apiVersion: v1
kind: Namespace
metadata:
  name: policies
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterpolicies.policies.example.com
spec:
  group: policies.example.com
  scope: Cluster
  names: { kind: ClusterPolicy, plural: clusterpolicies, singular: clusterpolicy, shortNames: [cpol] }
  versions:
    - &version
      name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { jsonPath: .spec.admission, name: ADMISSION, type: boolean }
        - { jsonPath: .spec.rules.length(), name: RULES, type: integer, priority: 1 }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              type: object
              properties:
                admission: { type: boolean, default: true }
                emitWarning: { type: boolean, default: false }
                rules:
                  type: array
                  items:
                    type: object
                    required: [name, match]
                    properties:
                      name: { type: string, maxLength: 63 }
                      match:
                        type: object
                        not: { required: [any, all] }
                        properties:
                          any: &filters
                            type: array
                            items:
                              type: object
                              properties:
                                resources:
                                  type: object
                                  properties:
                                    kinds: { type: array, items: { type: string } }
                                    selector:
                                      type: object
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchLabels: { type: object, additionalProperties: { type: string } }
                          all: *filters
                      validate:
                        type: object
                        properties:
                          message: { type: string }
                          pattern: { x-kubernetes-preserve-unknown-fields: true }
                          deny:
                            { type: object, properties: { conditions: { x-kubernetes-preserve-unknown-fields: true } } }
            status:
              type: object
              properties:
                autogen: { type: object, properties: { rules: { type: array, items: { type: object } } } }
    - <<: *version
      name: v2beta1
      storage: false
      deprecated: true
      deprecationWarning: policies.example.com/v2beta1 goes, use v1
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: policies:admission
aggregationRule:
  clusterRoleSelectors:
    - matchLabels: { rbac.policies.example.com/aggregate-to-admission: 'true' }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: policies:admission:core
  labels: { rbac.policies.example.com/aggregate-to-admission: 'true', app.kubernetes.io/version: 1.0.0 }
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [create, delete, get, list, patch, update, watch, deletecollection]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: policies
  namespace: policies
data:
  resourceFilters: >-
    [Event,*,*]
    [*/*,kube-system,*]
    [Node,*,*]
  webhooks: '{"namespaceSelector":{"matchExpressions":[{"key":"kubernetes.io/metadata.name","operator":"NotIn","values":["kube-system"]}]}}'
---
apiVersion: v1
kind: Service
metadata:
  name: admission
  namespace: policies
spec:
  ports: [{ port: 443, targetPort: https, protocol: TCP, name: https, appProtocol: https }]
  selector: { app.kubernetes.io/component: admission }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: admission
  namespace: policies
spec:
  replicas: 3
  selector: { matchLabels: { app.kubernetes.io/component: admission } }
  template:
    metadata:
      labels: { app.kubernetes.io/component: admission }
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/component: admission } }
      initContainers:
        - { name: pre, image: 'registry.example/policies/pre:1.0.0', args: [--loggingFormat=text] }
      containers:
        - name: policies
          image: registry.example/policies/admission:1.0.0
          ports: [{ containerPort: 9443, name: https }]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cleanup
  namespace: policies
spec:
  schedule: '0 0 1 1 *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: cleanup
              image: registry.example/kubectl:1.37
              command: [/bin/sh, -c]
              args:
                - |
                  set -eu
                  kubectl delete admissionreports -A --all
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: policies.example.com
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {
          apiGroups: [policies.example.com],
          apiVersions: ['*'],
          operations: [CREATE, UPDATE],
          resources: [clusterpolicies],
        }
  variables:
    - { name: names, expression: 'object.spec.?rules.orValue([]).map(rule, rule.name)' }
  validations:
    - expression: variables.names.all(name, !name.startsWith('autogen-'))
      messageExpression: "'names of rules must not begin with autogen-: ' + variables.names.join(', ')"
      reason: Invalid
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: policies.example.com
spec:
  policyName: policies.example.com
  validationActions: [Deny, Audit]
---
apiVersion: policies.example.com/v1
kind: ClusterPolicy
metadata:
  name: require-labels
  annotations:
    policies.example.com/title: Labels are there
spec:
  rules:
    - name: check-for-labels
      match: { any: [{ resources: { kinds: [Pod] } }] }
      validate:
        message: The label "app" is required.
        pattern: { metadata: { labels: { app: '?*' } } }
