- budget: 60
  minimal: { apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: { name: 'v1.{name}.example.com' }, spec: { group: '{name}.example.com', version: v1, groupPriorityMinimum: 100, versionPriority: 10, service: { namespace: n, name: s }, insecureSkipTLSVerify: true } }
  full:
    apiVersion: apiregistration.k8s.io/v1
    kind: APIService
    metadata: { name: 'v1.{name}.example.com', labels: { a: b } }
    spec: { group: '{name}.example.com', version: v1, groupPriorityMinimum: 1000, versionPriority: 15, service: { namespace: n, name: s, port: 444 }, caBundle: 'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCg==' }
    status: { conditions: [{ type: Other, status: 'False', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }] }
  others:
    local: { spec: { service: null, insecureSkipTLSVerify: null } }
    other name: { metadata: { name: v2.other } }
    both: { spec: { caBundle: aGVsbG8= } }
- budget: 100
  minimal: { apiVersion: events.k8s.io/v1, kind: Event, eventTime: 2020-01-01T00:00:00.000001Z, reportingController: example.com/c, reportingInstance: i, action: A, reason: R, regarding: { namespace: p-new-events }, type: Normal }
  full:
    apiVersion: events.k8s.io/v1
    kind: Event
    eventTime: 2020-01-01T00:00:00.000001Z
    series: { count: 2, lastObservedTime: 2020-01-01T00:00:05.000000Z }
    reportingController: example.com/c
    reportingInstance: c-1
    action: Binding
    reason: Bound
    regarding: { kind: Pod, namespace: p-new-events, name: p, uid: 00000000-0000-0000-0000-000000000004, apiVersion: v1, resourceVersion: '7', fieldPath: f }
    related: { kind: Node, name: n }
    note: it was bound
    type: Normal
  others:
    deprecated: { deprecatedSource: { component: c, host: h }, deprecatedFirstTimestamp: 2020-01-01T00:00:00Z, deprecatedLastTimestamp: 2020-01-01T00:00:00Z, deprecatedCount: 1 }
    old style: { eventTime: null }
    elsewhere: { regarding: { namespace: other } }
    count 1: { series: { count: 1, lastObservedTime: 2020-01-01T00:00:05.000000Z } }
- budget: 20
  minimal: { apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview }
  full: { apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview, metadata: { labels: { a: b } }, status: { userInfo: { username: x } } }
- budget: 20
  minimal: { apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: { token: nonsense } }
  full: { apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: { token: a.b.c, audiences: [x] }, status: { authenticated: true, user: { username: u, uid: i, groups: [g], extra: { k: [v] } }, audiences: [x], error: e } }
- budget: 40
  minimal: { apiVersion: authorization.k8s.io/v1, kind: LocalSubjectAccessReview, spec: { user: nobody, resourceAttributes: { namespace: p-localsubjectaccessreviews, verb: get, resource: pods } } }
  full: { apiVersion: authorization.k8s.io/v1, kind: LocalSubjectAccessReview, spec: { resourceAttributes: { namespace: p-localsubjectaccessreviews, verb: get, group: apps, version: v1, resource: deployments, subresource: scale, name: d, fieldSelector: { requirements: [{ key: metadata.name, operator: In, values: [a] }] }, labelSelector: { requirements: [{ key: a, operator: In, values: [b] }] } }, user: system:admin, groups: [system:masters], extra: { k: [v] }, uid: i } }
  others:
    elsewhere: { spec: { resourceAttributes: { namespace: other } } }
    of a path: { spec: { resourceAttributes: null, nonResourceAttributes: { path: /healthz, verb: get } } }
- budget: 40
  minimal: { apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, spec: { resourceAttributes: { namespace: n, verb: get, resource: pods } } }
  full: { apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, spec: { resourceAttributes: { namespace: n, verb: get, group: apps, version: v1, resource: deployments, subresource: scale, name: d, fieldSelector: { rawSelector: 'a=b' }, labelSelector: { requirements: [{ key: a, operator: Exists }] } } } }
  others:
    of a path: { spec: { resourceAttributes: null, nonResourceAttributes: { path: /healthz, verb: get } } }
    of nothing: { spec: { resourceAttributes: null } }
    of both: { spec: { nonResourceAttributes: { path: /healthz, verb: get } } }
- budget: 20
  minimal: { apiVersion: authorization.k8s.io/v1, kind: SelfSubjectRulesReview, spec: { namespace: default } }
  full: { apiVersion: authorization.k8s.io/v1, kind: SelfSubjectRulesReview, spec: { namespace: p-pods } }
- budget: 40
  minimal: { apiVersion: authorization.k8s.io/v1, kind: SubjectAccessReview, spec: { user: nobody, resourceAttributes: { namespace: n, verb: get, resource: pods } } }
  full: { apiVersion: authorization.k8s.io/v1, kind: SubjectAccessReview, spec: { resourceAttributes: { namespace: n, verb: get, group: apps, version: v1, resource: deployments, subresource: scale, name: d, fieldSelector: { requirements: [{ key: metadata.name, operator: In, values: [a] }] } }, user: system:admin, groups: [system:masters], extra: { k: [v] }, uid: i } }
  others:
    of a path: { spec: { resourceAttributes: null, nonResourceAttributes: { path: /healthz, verb: get } } }
    of nobody: { spec: { user: null } }
    of nothing: { spec: { resourceAttributes: null } }
- budget: 150
  minimal: { apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: d }, maxReplicas: 5 } }
  full:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    spec:
      scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: d }
      minReplicas: 2
      maxReplicas: 5
      metrics:
        - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 50 } } }
        - { type: ContainerResource, containerResource: { name: memory, container: c, target: { type: AverageValue, averageValue: 100Mi } } }
        - { type: Pods, pods: { metric: { name: rps, selector: { matchLabels: { a: b } } }, target: { type: AverageValue, averageValue: '10' } } }
        - { type: Object, object: { describedObject: { apiVersion: v1, kind: Service, name: s }, metric: { name: hits }, target: { type: Value, value: '100' } } }
        - { type: External, external: { metric: { name: queue, selector: { matchExpressions: [{ key: q, operator: Exists }] } }, target: { type: AverageValue, averageValue: '30' } } }
      behavior:
        scaleUp: { stabilizationWindowSeconds: 10, selectPolicy: Max, policies: [{ type: Pods, value: 4, periodSeconds: 60 }, { type: Percent, value: 100, periodSeconds: 60 }] }
        scaleDown: { stabilizationWindowSeconds: 300, selectPolicy: Min, policies: [{ type: Percent, value: 10, periodSeconds: 60 }] }
    status:
      observedGeneration: 1
      lastScaleTime: 2020-01-01T00:00:00Z
      currentReplicas: 3
      desiredReplicas: 4
      currentMetrics: [{ type: Resource, resource: { name: cpu, current: { averageUtilization: 10, averageValue: 100m } } }]
      conditions: [{ type: ScalingActive, status: 'True', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }]
  others:
    more than most: { spec: { minReplicas: 9 } }
    to zero: { spec: { minReplicas: 0 } }
    no metric of its type: { spec: { metrics: [{ type: Pods }] } }
    two sources: { spec: { metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 1 } }, pods: { metric: { name: m }, target: { type: AverageValue, averageValue: '1' } } }] } }
    tolerance: { spec: { behavior: { scaleUp: { tolerance: '0.5' } } } }
- budget: 80
  minimal: { apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, spec: { scaleTargetRef: { kind: Deployment, name: d }, maxReplicas: 5 } }
  full:
    apiVersion: autoscaling/v1
    kind: HorizontalPodAutoscaler
    metadata: { name: '{name}-v1' }
    spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: d }, minReplicas: 2, maxReplicas: 5, targetCPUUtilizationPercentage: 70 }
    status: { observedGeneration: 1, lastScaleTime: 2020-01-01T00:00:00Z, currentReplicas: 2, desiredReplicas: 3, currentCPUUtilizationPercentage: 40 }
  others:
    annotated: { metadata: { annotations: { autoscaling.alpha.kubernetes.io/metrics: '[{"type":"Pods","pods":{"metricName":"rps","targetAverageValue":"10"}}]', autoscaling.alpha.kubernetes.io/behavior: '{"ScaleUp":{"StabilizationWindowSeconds":5}}' } } }
- budget: 80
  minimal: &csr { apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, spec: { request: 'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIUU1Ia0NBUUF3RnpFVk1CTUdBMVVFQXd3TVpYaGhiWEJzWlMxMWMyVnlNRmt3RXdZSEtvWkl6ajBDQVFZSQpLb1pJemowREFRY0RRZ0FFSHZsMkNEb1pMaHNEUnUwdlVpaDlmbVVHNnArQVJFWHJvQTQrRkJPUGFrcngrd0s2CnQrZm4zUWRsQ1dOaUFWT3RueHh6c3IyT3Ywd2VkVkp5ekF6RTJxQUFNQW9HQ0NxR1NNNDlCQU1DQTBjQU1FUUMKSUY4d1RQdG1TWFNZNjEySUJ2bHpsOTQyYVkydDBNRSttakJjMG5qdCsycWNBaUFpVDlkcXo3cnA1eDZkMS8zMQo2YUUvUEk5cjQyWS9OdldXM0F0cGtsZDVmdz09Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=', signerName: example.com/signer, usages: [client auth] } }
  full: { apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, spec: { request: 'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIUU1Ia0NBUUF3RnpFVk1CTUdBMVVFQXd3TVpYaGhiWEJzWlMxMWMyVnlNRmt3RXdZSEtvWkl6ajBDQVFZSQpLb1pJemowREFRY0RRZ0FFSHZsMkNEb1pMaHNEUnUwdlVpaDlmbVVHNnArQVJFWHJvQTQrRkJPUGFrcngrd0s2CnQrZm4zUWRsQ1dOaUFWT3RueHh6c3IyT3Ywd2VkVkp5ekF6RTJxQUFNQW9HQ0NxR1NNNDlCQU1DQTBjQU1FUUMKSUY4d1RQdG1TWFNZNjEySUJ2bHpsOTQyYVkydDBNRSttakJjMG5qdCsycWNBaUFpVDlkcXo3cnA1eDZkMS8zMQo2YUUvUEk5cjQyWS9OdldXM0F0cGtsZDVmdz09Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=', signerName: example.com/signer, usages: [digital signature, client auth], expirationSeconds: 3600, username: x, uid: y, groups: [z] } }
- budget: 60
  minimal: { apiVersion: certificates.k8s.io/v1, kind: ClusterTrustBundle, spec: { trustBundle: nope } }
  full: { apiVersion: certificates.k8s.io/v1, kind: ClusterTrustBundle, metadata: { name: 'example.com:signer:{name}' }, spec: { signerName: example.com/signer, trustBundle: nope } }
- budget: 60
  minimal: { apiVersion: certificates.k8s.io/v1, kind: PodCertificateRequest, spec: { signerName: example.com/s, podName: p, podUID: 00000000-0000-0000-0000-000000000004, serviceAccountName: default, serviceAccountUID: 00000000-0000-0000-0000-000000000005, nodeName: n, nodeUID: 00000000-0000-0000-0000-000000000006, stubPKCS10Request: MIG7MGICAQAwADBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABB75dgg6GS4bA0btL1IofX5lBuqfgERF66AOPhQTj2pK8fsCurfn590HZQljYgFTrZ8cc7K9jr9MHnVScswMxNqgADAKBggqhkjOPQQDAgNJADBGAiEA5PuQ1ncKXktk+pwfgeJzKBVphyVWyj3dYnQwCdJW200CIQDQGRrVaJYAlMMCZ4gU2Fu8vuhFktwi1Te/5vqp3F3pfQ== } }
  full: { apiVersion: certificates.k8s.io/v1, kind: PodCertificateRequest, spec: { signerName: example.com/s, podName: p, podUID: 00000000-0000-0000-0000-000000000004, serviceAccountName: default, serviceAccountUID: 00000000-0000-0000-0000-000000000005, nodeName: n, nodeUID: 00000000-0000-0000-0000-000000000006, maxExpirationSeconds: 86400, stubPKCS10Request: MIG7MGICAQAwADBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABB75dgg6GS4bA0btL1IofX5lBuqfgERF66AOPhQTj2pK8fsCurfn590HZQljYgFTrZ8cc7K9jr9MHnVScswMxNqgADAKBggqhkjOPQQDAgNJADBGAiEA5PuQ1ncKXktk+pwfgeJzKBVphyVWyj3dYnQwCdJW200CIQDQGRrVaJYAlMMCZ4gU2Fu8vuhFktwi1Te/5vqp3F3pfQ== } }
- budget: 60
  minimal: { apiVersion: networking.k8s.io/v1, kind: IngressClass, spec: { controller: example.com/c } }
  full: { apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: { labels: { a: b } }, spec: { controller: example.com/c, parameters: { apiGroup: example.com, kind: Params, name: p, scope: Namespace, namespace: n } } }
  others:
    cluster parameters: { spec: { parameters: { kind: P, name: p } } }
    cluster parameters in a namespace: { spec: { parameters: { kind: P, name: p, scope: Cluster, namespace: n } } }
    default: { metadata: { annotations: { ingressclass.kubernetes.io/is-default-class: 'false' } } }
- budget: 120
  minimal: { apiVersion: networking.k8s.io/v1, kind: Ingress, spec: { defaultBackend: { service: { name: s, port: { number: 80 } } } } }
  full:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: { annotations: { a: b } }
    spec:
      ingressClassName: nginx
      defaultBackend: { service: { name: s, port: { name: http } } }
      tls: [{ hosts: [a.example.com, '*.example.com'], secretName: t }]
      rules:
        - { host: a.example.com, http: { paths: [{ path: /x, pathType: Prefix, backend: { service: { name: s, port: { number: 80 } } } }, { path: /y, pathType: Exact, backend: { resource: { apiGroup: example.com, kind: Bucket, name: b } } }, { pathType: ImplementationSpecific, backend: { service: { name: s, port: { number: 80 } } } }] } }
        - { host: '*.example.com' }
    status: { loadBalancer: { ingress: [{ ip: 203.0.113.1, ports: [{ port: 80, protocol: TCP, error: example.com/e }] }, { hostname: h.example.com }] } }
  others:
    nothing: { spec: { defaultBackend: null } }
    old class: { metadata: { annotations: { kubernetes.io/ingress.class: nginx } } }
    both classes: { metadata: { annotations: { kubernetes.io/ingress.class: nginx } }, spec: { ingressClassName: nginx } }
    both backends: { spec: { defaultBackend: { resource: { kind: K, name: n } } } }
    relative path: { spec: { rules: [{ http: { paths: [{ path: x, pathType: Prefix, backend: { service: { name: s, port: { number: 80 } } } }] } }] } }
    strange paths: { spec: { rules: [{ http: { paths: [{ path: /a//b, pathType: Exact, backend: { service: { name: s, port: { number: 80 } } } }, { path: /a/../b, pathType: Prefix, backend: { service: { name: s, port: { number: 80 } } } }, { path: /a%2fb, pathType: Prefix, backend: { service: { name: s, port: { number: 80 } } } }] } }] } }
    address host: { spec: { rules: [{ host: 1.2.3.4 }] } }
- budget: 60
  minimal: { apiVersion: networking.k8s.io/v1, kind: IPAddress, metadata: { name: '10.97.{a}.{b}' }, spec: { parentRef: { resource: services, namespace: n, name: s } } }
  full: { apiVersion: networking.k8s.io/v1, kind: IPAddress, metadata: { name: '10.98.{a}.{b}', labels: { a: b } }, spec: { parentRef: { group: example.com, resource: things, namespace: n, name: s } } }
- budget: 120
  minimal: { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: { podSelector: {} } }
  full:
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    spec:
      podSelector: { matchLabels: { a: b }, matchExpressions: [{ key: c, operator: In, values: [d] }] }
      ingress: [{ ports: [{ protocol: TCP, port: 80, endPort: 90 }, { port: http }], from: [{ podSelector: { matchLabels: { x: y } }, namespaceSelector: {} }, { ipBlock: { cidr: 10.0.0.0/8, except: [10.1.0.0/16] } }] }]
      egress: [{ ports: [{ protocol: UDP, port: 53 }], to: [{ namespaceSelector: { matchLabels: { n: m } } }] }]
      policyTypes: [Ingress, Egress]
  others:
    egress: { spec: { egress: [{}] } }
    peer of both: { spec: { ingress: [{ from: [{ ipBlock: { cidr: 10.0.0.0/8 }, podSelector: {} }] }] } }
    empty peer: { spec: { ingress: [{ from: [{}] }] } }
    end port of a name: { spec: { ingress: [{ ports: [{ port: http, endPort: 90 }] }] } }
    bad except: { spec: { ingress: [{ from: [{ ipBlock: { cidr: 10.0.0.0/8, except: [11.0.0.0/16, 10.0.0.0/8, x] } }] }] } }
    types twice: { spec: { policyTypes: [Ingress, Ingress, Egress] } }
    host bits: { spec: { ingress: [{ from: [{ ipBlock: { cidr: 10.0.0.1/8 } }] }] } }
- budget: 60
  minimal: { apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, spec: { cidrs: ['10.{a}.{b}.0/24'] } }
  full: { apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: { labels: { a: b } }, spec: { cidrs: ['172.20.{b}.0/24'] }, status: { conditions: [{ type: Ready, status: 'True', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }] } }
- budget: 80
  minimal: { apiVersion: storage.k8s.io/v1, kind: CSIDriver, spec: { attachRequired: false } }
  full:
    apiVersion: storage.k8s.io/v1
    kind: CSIDriver
    metadata: { labels: { a: b } }
    spec: { attachRequired: true, podInfoOnMount: true, volumeLifecycleModes: [Persistent, Ephemeral], storageCapacity: true, fsGroupPolicy: File, tokenRequests: [{ audience: a, expirationSeconds: 3600 }, { audience: b }], requiresRepublish: true, seLinuxMount: true, nodeAllocatableUpdatePeriodSeconds: 60 }
  others:
    nothing: { spec: { attachRequired: null } }
    audience twice: { spec: { tokenRequests: [{ audience: a }, { audience: a }] } }
- budget: 60
  minimal: { apiVersion: storage.k8s.io/v1, kind: CSINode, spec: { drivers: [] } }
  full: { apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { labels: { a: b } }, spec: { drivers: [{ name: csi.example.com, nodeID: n, topologyKeys: [example.com/zone], allocatable: { count: 5 } }, { name: csi2.example.com, nodeID: n }] } }
  others:
    driver twice: { spec: { drivers: [{ name: a, nodeID: n }, { name: a, nodeID: n }] } }
- budget: 60
  minimal: { apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, storageClassName: s }
  full: { apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: { labels: { a: b } }, nodeTopology: { matchLabels: { zone: a } }, storageClassName: s, capacity: 100Gi, maximumVolumeSize: 10Gi }
- budget: 60
  minimal: { apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: example.com/p }
  full: { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { labels: { a: b } }, provisioner: example.com/p, parameters: { a: b }, reclaimPolicy: Retain, mountOptions: [ro], allowVolumeExpansion: true, volumeBindingMode: WaitForFirstConsumer, allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: [a, b] }] }] }
  others:
    topology twice: { allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: [a] }] }, { matchLabelExpressions: [{ key: zone, values: [a] }] }] }
    value twice: { allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: [a, a] }] }] }
    not default: { metadata: { annotations: { storageclass.kubernetes.io/is-default-class: 'false' } } }
- budget: 60
  minimal: { apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, spec: { attacher: csi.example.com, nodeName: n, source: { persistentVolumeName: v } } }
  full:
    apiVersion: storage.k8s.io/v1
    kind: VolumeAttachment
    metadata: { labels: { a: b } }
    spec: { attacher: csi.example.com, nodeName: n, source: { inlineVolumeSpec: { accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Retain, volumeMode: Filesystem, csi: { driver: csi.example.com, volumeHandle: h } } } }
    status: { attached: true, attachmentMetadata: { a: b }, attachError: { time: 2020-01-01T00:00:00Z, message: m }, detachError: { time: 2020-01-01T00:00:00Z, message: m } }
  others:
    both sources: { spec: { source: { inlineVolumeSpec: { csi: { driver: a, volumeHandle: b } } } } }
- budget: 40
  minimal: { apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, driverName: csi.example.com, parameters: { a: b } }
  full: { apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: { labels: { a: b } }, driverName: csi.example.com, parameters: { a: b, c: d } }
- budget: 100
  minimal: { apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicy, spec: { matchConstraints: { resourceRules: [{ apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE], resources: [nothings] }] }, mutations: [{ patchType: ApplyConfiguration, applyConfiguration: { expression: 'Object{}' } }], reinvocationPolicy: Never, failurePolicy: Ignore } }
  full:
    apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata: { labels: { a: b } }
    spec:
      paramKind: { apiVersion: v1, kind: ConfigMap }
      matchConstraints: { namespaceSelector: { matchLabels: { a: b } }, objectSelector: { matchLabels: { a: b } }, resourceRules: [{ resourceNames: [x], apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [nothings], scope: Namespaced }], excludeResourceRules: [{ apiGroups: [none.example.com], apiVersions: [v2], operations: [CREATE], resources: [nothings] }], matchPolicy: Exact }
      variables: [{ name: v, expression: '1' }]
      mutations: [{ patchType: ApplyConfiguration, applyConfiguration: { expression: 'Object{metadata: Object.metadata{labels: {"a": "b"}}}' } }, { patchType: JSONPatch, jsonPatch: { expression: '[JSONPatch{op: "add", path: "/a", value: 1}]' } }]
      failurePolicy: Ignore
      matchConditions: [{ name: m, expression: 'object.metadata.name == "x"' }]
      reinvocationPolicy: IfNeeded
- budget: 60
  minimal: { apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, spec: { policyName: absent.example.com } }
  full: { apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, metadata: { labels: { a: b } }, spec: { policyName: absent.example.com, paramRef: { name: p, namespace: n, parameterNotFoundAction: Deny }, matchResources: { namespaceSelector: {}, objectSelector: { matchLabels: { a: b } }, resourceRules: [{ apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE], resources: [nothings], scope: '*' }], matchPolicy: Equivalent } } }
- budget: 120
  minimal: { apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration }
  full:
    apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingWebhookConfiguration
    metadata: { labels: { a: b } }
    webhooks:
      - name: w.example.com
        clientConfig: { service: { namespace: n, name: s, path: /p, port: 444 }, caBundle: '' }
        rules: [{ operations: [CREATE, UPDATE], apiGroups: [none.example.com], apiVersions: [v1], resources: [nothings/sub], scope: Namespaced }]
        failurePolicy: Ignore
        matchPolicy: Exact
        namespaceSelector: { matchLabels: { a: b } }
        objectSelector: { matchExpressions: [{ key: a, operator: Exists }] }
        sideEffects: NoneOnDryRun
        timeoutSeconds: 5
        admissionReviewVersions: [v1, v1beta1]
        reinvocationPolicy: IfNeeded
        matchConditions: [{ name: c, expression: 'true' }]
      - { name: v.example.com, clientConfig: { url: 'https://h.example.com/p' }, sideEffects: None, admissionReviewVersions: [v1], rules: [{ operations: [DELETE], apiGroups: [none.example.com], apiVersions: ['*'], resources: ['*'] }] }
- budget: 100
  minimal: { apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, spec: { matchConstraints: { resourceRules: [{ apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE], resources: [nothings] }] }, validations: [{ expression: 'true' }] } }
  full:
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: { labels: { a: b } }
    spec:
      paramKind: { apiVersion: v1, kind: ConfigMap }
      matchConstraints: { namespaceSelector: { matchLabels: { a: b } }, resourceRules: [{ apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [nothings], scope: Namespaced }], matchPolicy: Exact }
      validations: [{ expression: object.metadata.name == variables.v, message: m, reason: Forbidden, messageExpression: '"no " + object.metadata.name' }]
      failurePolicy: Ignore
      auditAnnotations: [{ key: k, valueExpression: '"v"' }]
      matchConditions: [{ name: m, expression: 'object.metadata.name == "x"' }]
      variables: [{ name: v, expression: '"x"' }]
    status: { observedGeneration: 1, typeChecking: { expressionWarnings: [{ fieldRef: f, warning: w }] }, conditions: [{ type: T, status: 'True', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }] }
  others:
    bad expression: { spec: { validations: [{ expression: 'object.' }] } }
    not bool: { spec: { validations: [{ expression: '1' }] } }
    nothing: { spec: { validations: null } }
- budget: 60
  minimal: { apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, spec: { policyName: absent.example.com, validationActions: [Deny] } }
  full: { apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: { labels: { a: b } }, spec: { policyName: absent.example.com, paramRef: { selector: { matchLabels: { a: b } }, parameterNotFoundAction: Allow }, matchResources: { namespaceSelector: {}, resourceRules: [{ apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE], resources: [nothings] }] }, validationActions: [Warn, Audit] } }
  others:
    deny and warn: { spec: { validationActions: [Deny, Warn] } }
- budget: 120
  minimal: { apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration }
  full:
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata: { labels: { a: b } }
    webhooks:
      - name: w.example.com
        clientConfig: { service: { namespace: n, name: s, path: /p } }
        rules: [{ operations: ['*'], apiGroups: [none.example.com], apiVersions: [v1], resources: [nothings, nothings/status], scope: Cluster }]
        failurePolicy: Ignore
        matchPolicy: Equivalent
        namespaceSelector: { matchLabels: { a: b } }
        objectSelector: {}
        sideEffects: None
        timeoutSeconds: 30
        admissionReviewVersions: [v1]
        matchConditions: [{ name: c, expression: request.userInfo.username != "x" }]
  others:
    no versions: { webhooks: [{ name: w.example.com, clientConfig: { url: 'https://h/p' }, sideEffects: None, admissionReviewVersions: [] }] }
    side effects: { webhooks: [{ name: w.example.com, clientConfig: { url: 'https://h/p' }, sideEffects: Some, admissionReviewVersions: [v1] }] }
    plain http: { webhooks: [{ name: w.example.com, clientConfig: { url: 'http://h/p' }, sideEffects: None, admissionReviewVersions: [v1] }] }
    same name twice: { webhooks: [{ name: w.example.com, clientConfig: { url: 'https://h/p' }, sideEffects: None, admissionReviewVersions: [v1] }, { name: w.example.com, clientConfig: { url: 'https://h/p' }, sideEffects: None, admissionReviewVersions: [v1] }] }
- budget: 150
  minimal: { apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: { name: '{name}s.example.com' }, spec: { group: example.com, names: { plural: '{name}s', kind: 'K{name}' }, scope: Namespaced, versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }] } }
  full:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: '{name}s.example.com', labels: { a: b } }
    spec:
      group: example.com
      names: { plural: '{name}s', singular: '{name}', shortNames: ['{name}x'], kind: 'K{name}', listKind: 'K{name}List', categories: [all] }
      scope: Namespaced
      versions:
        - name: v1
          served: true
          storage: true
          schema:
            openAPIV3Schema:
              type: object
              required: [spec]
              properties:
                spec: { type: object, x-kubernetes-validations: [{ rule: 'self.replicas >= 0', message: m }], properties: { replicas: { type: integer, format: int32, minimum: 0, maximum: 10, default: 1 }, name: { type: string, maxLength: 10, pattern: '^[a-z]+$' }, list: { type: array, maxItems: 5, items: { type: object, required: [k], properties: { k: { type: string }, v: { type: string } } }, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k] }, any: { x-kubernetes-preserve-unknown-fields: true }, port: { x-kubernetes-int-or-string: true }, map: { type: object, additionalProperties: { type: string } }, choice: { type: string, enum: [a, b] } } }
                status: { type: object, properties: { replicas: { type: integer }, selector: { type: string } } }
          subresources: { status: {}, scale: { specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector } }
          additionalPrinterColumns: [{ name: Replicas, type: integer, jsonPath: .spec.replicas, description: d, priority: 1 }]
          selectableFields: [{ jsonPath: .spec.name }]
        - { name: v1beta1, served: true, storage: false, deprecated: true, deprecationWarning: old, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
      conversion: { strategy: None }
      preserveUnknownFields: false
- budget: 60
  minimal: { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 100 }
  full: { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { labels: { a: b } }, value: 1000, globalDefault: false, description: d, preemptionPolicy: Never }
  others:
    too high: { value: 1000000001 }
    system name: { metadata: { name: system-x } }
- budget: 60
  minimal: { apiVersion: coordination.k8s.io/v1, kind: Lease }
  full: { apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { labels: { a: b } }, spec: { holderIdentity: h, leaseDurationSeconds: 15, acquireTime: 2020-01-01T00:00:00.000001Z, renewTime: 2020-01-01T00:00:05.000001Z, leaseTransitions: 2 } }
  others:
    strategy: { spec: { strategy: OldestEmulationVersion, preferredHolder: p } }
- budget: 60
  minimal: { apiVersion: node.k8s.io/v1, kind: RuntimeClass, handler: runc }
  full: { apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: { labels: { a: b } }, handler: kata, overhead: { podFixed: { cpu: 250m, memory: 120Mi } }, scheduling: { nodeSelector: { a: b }, tolerations: [{ key: a, operator: Equal, value: b, effect: NoSchedule }] } }
- budget: 120
  minimal: { apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, endpoints: [] }
  full:
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { labels: { kubernetes.io/service-name: s } }
    addressType: IPv4
    endpoints: [{ addresses: [10.1.2.3], conditions: { ready: true, serving: true, terminating: false }, hostname: h, targetRef: { kind: Pod, namespace: n, name: p, uid: 00000000-0000-0000-0000-000000000004 }, nodeName: n, zone: z, hints: { forZones: [{ name: z }], forNodes: [{ name: n }] } }, { addresses: [10.1.2.4], deprecatedTopology: { a: b } }]
    ports: [{ name: http, protocol: TCP, port: 80, appProtocol: http }, { name: dns, protocol: UDP, port: 53 }]
  others:
    IPv6: { addressType: IPv6, endpoints: [{ addresses: ['2001:db8::1'] }] }
    names: { addressType: FQDN, endpoints: [{ addresses: [a.example.com] }] }
    wrong family: { endpoints: [{ addresses: ['2001:db8::1'] }] }
    loopback: { endpoints: [{ addresses: [127.0.0.1] }] }
    ports twice: { ports: [{ port: 80 }, { port: 81 }] }
- budget: 60
  minimal: { apiVersion: resource.k8s.io/v1, kind: DeviceClass, spec: {} }
  full: { apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: { labels: { a: b } }, spec: { selectors: [{ cel: { expression: 'device.driver == "gpu.example.com"' } }], config: [{ opaque: { driver: gpu.example.com, parameters: { a: 1 } } }], extendedResourceName: example.com/gpu } }
- budget: 60
  minimal: { apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule, spec: { taint: { key: example.com/t, effect: NoSchedule } } }
  full: { apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule, metadata: { labels: { a: b } }, spec: { deviceSelector: { driver: gpu.example.com, pool: p, device: d }, taint: { key: example.com/t, value: v, effect: NoExecute, timeAdded: 2020-01-01T00:00:00Z } }, status: { conditions: [{ type: T, status: 'True', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }] } }
- budget: 120
  minimal: { apiVersion: resource.k8s.io/v1, kind: ResourceClaim, spec: { devices: { requests: [{ name: r, exactly: { deviceClassName: c } }] } } }
  full:
    apiVersion: resource.k8s.io/v1
    kind: ResourceClaim
    metadata: { labels: { a: b } }
    spec:
      devices:
        requests:
          - { name: one, exactly: { deviceClassName: c, selectors: [{ cel: { expression: 'device.driver == "x"' } }], allocationMode: ExactCount, count: 2, tolerations: [{ key: example.com/t, operator: Equal, value: v, effect: NoSchedule }] } }
          - { name: two, firstAvailable: [{ name: sub, deviceClassName: c, allocationMode: All }] }
        constraints: [{ requests: [one], matchAttribute: example.com/numa }]
        config: [{ requests: [one], opaque: { driver: gpu.example.com, parameters: { a: 1 } } }]
    status:
      allocation: { devices: { results: [{ request: one, driver: gpu.example.com, pool: p, device: d }], config: [{ source: FromClass, requests: [one], opaque: { driver: gpu.example.com, parameters: { a: 1 } } }] }, nodeSelector: { nodeSelectorTerms: [{ matchFields: [{ key: metadata.name, operator: In, values: [n] }] }] } }
      reservedFor: [{ resource: pods, name: p, uid: 00000000-0000-0000-0000-000000000004 }]
- budget: 60
  minimal: { apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, spec: { spec: { devices: { requests: [{ name: r, exactly: { deviceClassName: c } }] } } } }
  full: { apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: { labels: { a: b } }, spec: { metadata: { labels: { c: d } }, spec: { devices: { requests: [{ name: r, exactly: { deviceClassName: c, count: 2 } }] } } } }
- budget: 120
  minimal: { apiVersion: resource.k8s.io/v1, kind: ResourceSlice, spec: { driver: gpu.example.com, pool: { name: p, generation: 1, resourceSliceCount: 1 }, nodeName: n } }
  full:
    apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: { labels: { a: b } }
    spec:
      driver: gpu.example.com
      pool: { name: p, generation: 1, resourceSliceCount: 1 }
      nodeName: n
      devices: [{ name: d, attributes: { model: { string: x }, version: { version: 1.0.0 }, cores: { int: 4 }, ecc: { bool: true } }, capacity: { memory: { value: 8Gi } }, taints: [{ key: example.com/t, effect: NoSchedule, timeAdded: 2020-01-01T00:00:00Z }] }]
- budget: 100
  minimal: { apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: FlowSchema, spec: { priorityLevelConfiguration: { name: global-default } } }
  full:
    apiVersion: flowcontrol.apiserver.k8s.io/v1
    kind: FlowSchema
    metadata: { labels: { a: b } }
    spec:
      priorityLevelConfiguration: { name: global-default }
      matchingPrecedence: 9000
      distinguisherMethod: { type: ByUser }
      rules: [{ subjects: [{ kind: User, user: { name: nobody } }, { kind: Group, group: { name: nobodies } }, { kind: ServiceAccount, serviceAccount: { namespace: n, name: s } }], resourceRules: [{ verbs: [get], apiGroups: [''], resources: [pods], clusterScope: true, namespaces: [n] }], nonResourceRules: [{ verbs: [get], nonResourceURLs: [/healthz] }] }]
    status: { conditions: [{ type: Other, status: 'False', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }] }
- budget: 100
  minimal: { apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, spec: { type: Limited, limited: { nominalConcurrencyShares: 1, limitResponse: { type: Reject } } } }
  full:
    apiVersion: flowcontrol.apiserver.k8s.io/v1
    kind: PriorityLevelConfiguration
    metadata: { labels: { a: b } }
    spec: { type: Limited, limited: { nominalConcurrencyShares: 5, limitResponse: { type: Queue, queuing: { queues: 16, handSize: 4, queueLengthLimit: 20 } }, lendablePercent: 10, borrowingLimitPercent: 50 } }
    status: { conditions: [{ type: Other, status: 'False', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }] }
  others:
    exempt: { spec: { type: Exempt, limited: null } }
    queueing without queues: { spec: { limited: { limitResponse: { type: Queue } } } }
- budget: 40
  minimal: { apiVersion: storagemigration.k8s.io/v1, kind: StorageVersionMigration, spec: { resource: { group: example.com, resource: nothings } } }
  full: { apiVersion: storagemigration.k8s.io/v1, kind: StorageVersionMigration, metadata: { labels: { a: b } }, spec: { resource: { group: example.com, resource: nothings } }, status: { conditions: [{ type: Running, status: 'True', lastTransitionTime: 2020-01-01T00:00:00Z, reason: R, message: m }], resourceVersion: '5' } }
