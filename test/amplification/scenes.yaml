# Small, valid sets of objects that give controllers and the syncer work. scene-inputs.ts grows their places.
#
# A serial number marks what can be copied: the suffix of `name-0`, the end of a pod IP, or a number from 1000 on. A list, a
# map or an object with one grows by renumbered copies. Other numbers are raised. A part with `watch` is an open watch.
name: StatefulSet
parts:
  set:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: { name: set-0 }
    spec:
      replicas: 2
      ordinals: { start: 1 }
      selector: { matchLabels: { app: set-0 } }
      updateStrategy: { rollingUpdate: { partition: 1 } }
      template: { metadata: { labels: { app: set-0 } }, spec: { containers: [{ name: c, image: i }] } }
---
name: parallel StatefulSet
parts:
  set:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: { name: set-0 }
    spec:
      replicas: 2
      podManagementPolicy: Parallel
      persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete, whenScaled: Delete }
      selector: { matchLabels: { app: a } }
      template:
        metadata: { labels: { app: a } }
        spec: { containers: [{ name: c, image: i }], volumes: [{ name: v-0, emptyDir: {} }] }
      volumeClaimTemplates:
        - {
            metadata: { name: d-0 },
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1.5Gi } } },
          }
---
name: Deployment
parts:
  deployment:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web-0, annotations: { a-0: a } }
    spec:
      replicas: 2
      strategy: { rollingUpdate: { maxSurge: 50% } }
      selector: { matchLabels: { app: a }, matchExpressions: [{ key: k-0, operator: DoesNotExist }] }
      template: { metadata: { labels: { app: a, l-0: a } }, spec: { containers: [{ name: c, image: i }] } }
---
name: adoption
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0, labels: { app: a } }
    spec: &pod { containers: [{ name: c, image: i }] }
  replicaSet:
    apiVersion: apps/v1
    kind: ReplicaSet
    metadata: { name: set-0 }
    spec:
      replicas: 1
      selector: { matchLabels: { app: a }, matchExpressions: [{ key: k, operator: NotIn, values: [v-0] }] }
      template: { metadata: { labels: { app: a } }, spec: *pod }
---
name: indexed Job
parts:
  job:
    apiVersion: batch/v1
    kind: Job
    metadata: { name: job-0 }
    spec:
      completionMode: Indexed
      completions: 5
      parallelism: 2
      successPolicy: { rules: [{ succeededIndexes: 0-2 }] }
      template: { spec: { restartPolicy: Never, containers: [{ name: c-0, image: i }] } }
---
name: Job and CronJob
parts:
  job:
    apiVersion: batch/v1
    kind: Job
    metadata: { name: job-0 }
    spec:
      { parallelism: 2, template: &template { spec: { restartPolicy: Never, containers: [{ name: c, image: i }] } } }
  cronJob:
    apiVersion: batch/v1
    kind: CronJob
    metadata: { name: cron-0 }
    spec: { schedule: '* * * * *', jobTemplate: { spec: { template: *template } } }
    status:
      { lastScheduleTime: '1971-01-01T00:00:00Z', active: [{ kind: Job, namespace: default, name: job-0, uid: u-0 }] }
---
name: DaemonSet
spec: { nodes: own }
parts:
  node:
    apiVersion: v1
    kind: Node
    metadata: { name: node-0 }
    spec: { taints: [{ key: t-0, effect: NoSchedule }] }
  set:
    apiVersion: apps/v1
    kind: DaemonSet
    metadata: { name: set-0 }
    spec:
      selector: { matchLabels: { app: a } }
      template:
        metadata: { labels: { app: a } }
        spec: { containers: [{ name: c, image: i }], tolerations: [{ key: t-0, operator: Exists }] }
---
name: scheduling by nodes
spec: { nodes: own }
parts:
  node:
    apiVersion: v1
    kind: Node
    metadata: { name: node-0, labels: { l-0: a } }
    spec: { taints: [{ key: t-0, effect: PreferNoSchedule }] }
    status: { allocatable: { pods: '0.5k' }, conditions: [{ type: Ready, status: 'True' }] }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec:
      containers: [{ name: c, image: i }]
      tolerations: [{ key: t-0, operator: Exists }]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{ matchExpressions: [{ key: k-0, operator: Exists }] }]
---
name: scheduling by pods
spec: { nodes: own }
parts:
  node:
    apiVersion: v1
    kind: Node
    metadata: { name: node-0, labels: { zone: z-0 } }
    status: { allocatable: { pods: '0.5k' }, conditions: [{ type: Ready, status: 'True' }] }
  neighbour:
    apiVersion: v1
    kind: Pod
    metadata: { name: other-0, labels: { app: a } }
    spec: { nodeName: node-0, containers: [{ name: c, image: i }] }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0, labels: { app: a } }
    spec:
      containers: [{ name: c, image: i }]
      topologySpreadConstraints:
        [{ maxSkew: 1, topologyKey: z-0, whenUnsatisfiable: ScheduleAnyway, labelSelector: {} }]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            [{ topologyKey: zone, labelSelector: { matchLabels: { app: a-0 } } }]
---
name: projected volume
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec:
      containers: [{ name: c, image: i }]
      volumes:
        - name: v-0
          projected:
            sources:
              - serviceAccountToken: { path: t-0, audience: a-0, expirationSeconds: 4000 }
              - configMap: { name: c-0, optional: true }
---
name: trust bundles and certificates
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec:
      containers: [{ name: c, image: i }]
      volumes:
        - name: trust
          projected:
            sources:
              [{ clusterTrustBundle: { path: b-0, signerName: example.com/s-0, labelSelector: {}, optional: true } }]
        - name: certificates
          projected:
            sources: [{ podCertificate: { signerName: example.com/s-0, keyType: ED25519, credentialBundlePath: c-0 } }]
---
name: volumes of a pod
parts:
  secret: { apiVersion: v1, kind: Secret, metadata: { name: s-0 }, stringData: { k-0: a } }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec:
      containers: [{ name: c-0, image: i, volumeMounts: [{ name: v-0, mountPath: /m-0 }] }]
      imagePullSecrets: [{ name: s-0 }]
      volumes: [{ name: v-0, secret: { secretName: s-0 } }]
---
name: claims of a pod
parts:
  claim:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: claim-0 }
    spec: &claim { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1.5Gi } } }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec:
      containers: [{ name: c, image: i }]
      volumes:
        - { name: v-0, persistentVolumeClaim: { claimName: claim-0 } }
        - { name: e-0, ephemeral: { volumeClaimTemplate: { spec: *claim } } }
---
name: volume binding
spec: { nodes: own }
parts:
  volume:
    apiVersion: v1
    kind: PersistentVolume
    metadata: { name: volume-0, labels: { l-0: a } }
    spec: { accessModes: [ReadWriteOnce], capacity: { storage: 1.5Gi }, csi: { driver: example.com, volumeHandle: h } }
  claim:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: claim-0 }
    spec:
      accessModes: [ReadWriteOnce]
      resources: { requests: { storage: 1Gi } }
      selector: { matchExpressions: [{ key: k-0, operator: DoesNotExist }] }
---
name: variables of a pod
parts:
  service:
    { apiVersion: v1, kind: Service, metadata: { name: service-0 }, spec: { ports: [{ name: p-0, port: 1000 }] } }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0, labels: { l-0: a } }
    spec:
      containers:
        [
          {
            name: c-0,
            image: i,
            env: [{ name: e-0, valueFrom: { fieldRef: { fieldPath: "metadata.labels['l-0']" } } }],
          },
        ]
      volumes: [{ name: v, downwardAPI: { items: [{ path: p-0, fieldRef: { fieldPath: metadata.labels } }] } }]
---
name: affinity of a pod
parts:
  namespace: { apiVersion: v1, kind: Namespace, metadata: { name: a-team-with-a-long-name-0 } }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0, labels: { l-0: a } }
    spec:
      containers: [{ name: c, image: i }]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: zone
              labelSelector: {}
              matchLabelKeys: [l-0]
              namespaceSelector: { matchExpressions: [{ key: k-0, operator: DoesNotExist }] }
---
name: node choice of a pod
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec:
      containers: [{ name: c, image: i }]
      nodeSelector: { l-0: a }
      tolerations: [{ key: t-0, operator: Exists, effect: NoExecute, tolerationSeconds: 60 }]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{ matchExpressions: [{ key: k-0, operator: DoesNotExist }] }]
---
name: status of a pod
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0, annotations: { a-0: a }, finalizers: [example.com/f-0] }
    spec:
      initContainers: [{ name: i-0, image: i, restartPolicy: Always }]
      containers: [{ name: c, image: i, ports: [{ containerPort: 1000 }] }]
      readinessGates: [{ conditionType: example.com/g-0 }]
    status: { conditions: [{ type: example.com/g-0, status: 'True' }] }
---
name: Service with a selector
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0, labels: { app: a } }
    spec: { containers: [{ name: c, image: i, ports: [{ name: p-0, containerPort: 1000 }] }] }
  service:
    apiVersion: v1
    kind: Service
    metadata: { name: service-0, labels: { l-0: a } }
    spec: { selector: { app: a }, ports: [{ name: p-0, port: 1000, targetPort: p-0 }] }
---
name: Service without a selector
parts:
  service: { apiVersion: v1, kind: Service, metadata: { name: a }, spec: { ports: [{ name: p-0, port: 1000 }] } }
  endpoints:
    apiVersion: v1
    kind: Endpoints
    metadata: { name: a, labels: { l-0: a } }
    subsets: [{ addresses: [{ ip: 10.244.0.1 }], ports: [{ name: p-0, port: 1000 }] }]
  slice:
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: slice-0, labels: { kubernetes.io/service-name: a } }
    addressType: IPv4
    endpoints: [{ addresses: [10.244.0.1] }]
---
name: Ingress
parts:
  service:
    { apiVersion: v1, kind: Service, metadata: { name: service-0 }, spec: { ports: [{ name: p-0, port: 1000 }] } }
  ingress:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: { name: ingress-0 }
    spec:
      ingressClassName: public
      tls: [{ hosts: [h-0.example.com], secretName: s-0 }]
      rules:
        - host: h-0.example.com
          http:
            {
              paths:
                [{ path: /p-0, pathType: Prefix, backend: { service: { name: service-0, port: { number: 1000 } } } }],
            }
---
name: NetworkPolicy
parts:
  namespace: { apiVersion: v1, kind: Namespace, metadata: { name: team-0 } }
  pod: { apiVersion: v1, kind: Pod, metadata: { name: pod-0 }, spec: { containers: [{ name: c, image: i }] } }
  policy:
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: { name: policy-0 }
    spec:
      podSelector: { matchExpressions: [{ key: k-0, operator: DoesNotExist }] }
      ingress: [{ from: [{ namespaceSelector: { matchExpressions: [{ key: k-0, operator: DoesNotExist }] } }] }]
---
name: NetworkPolicy with addresses
parts:
  policy:
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: { name: a }
    spec:
      podSelector: {}
      egress: [{ to: [{ ipBlock: { cidr: 0.0.0.0/0, except: [10.244.0.1/32] } }], ports: [{ port: 1000 }] }]
---
name: disruption budget
parts:
  pod: { apiVersion: v1, kind: Pod, metadata: { name: pod-0 }, spec: { containers: [{ name: c, image: i }] } }
  budget:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { name: budget-0 }
    spec: { minAvailable: 1, selector: { matchExpressions: [{ key: k-0, operator: DoesNotExist }] } }
---
name: autoscaler
parts:
  deployment:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: a }
    spec:
      selector: { matchLabels: { app: a } }
      template: { metadata: { labels: { app: a } }, spec: { containers: [{ name: c, image: i }] } }
  autoscaler:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: { name: autoscaler-0 }
    spec:
      scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: a }
      maxReplicas: 5
      metrics: [{ type: Pods, pods: { metric: { name: m-0 }, target: { type: AverageValue, averageValue: '1.5' } } }]
---
name: quota
parts:
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec: { containers: [{ name: c, image: i, resources: { limits: { example.com/r-0: 1 } } }] }
  quota:
    apiVersion: v1
    kind: ResourceQuota
    metadata: { name: quota-0 }
    spec: { hard: { requests.example.com/r-0: 1.5k, count/r-0.example.com: 1.5k } }
---
name: aggregated roles
parts:
  source:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: { name: source-0, labels: { rbac.authorization.k8s.io/aggregate-to-view: 'true' } }
    rules: [{ apiGroups: [example.com], resources: [r-0], verbs: [get] }]
  target:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: { name: target-0 }
    aggregationRule: { clusterRoleSelectors: [{ matchExpressions: [{ key: k-0, operator: DoesNotExist }] }] }
---
name: owners
parts:
  dependent:
    apiVersion: v1
    kind: ConfigMap
    metadata:
      {
        name: map-0,
        finalizers: [example.com/a],
        ownerReferences: [{ apiVersion: v1, kind: Secret, name: s-0, uid: u-0 }],
      }
  unknown:
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: a, ownerReferences: [{ apiVersion: g-0.example.com/v1, kind: Note, name: a, uid: n-0 }] }
---
name: device claims
spec: { nodes: own }
parts:
  template:
    apiVersion: resource.k8s.io/v1
    kind: ResourceClaimTemplate
    metadata: { name: a }
    spec:
      {
        metadata: { annotations: { a-0: a } },
        spec: { devices: { requests: [{ name: r, exactly: { deviceClassName: a } }] } },
      }
  pod:
    apiVersion: v1
    kind: Pod
    metadata: { name: pod-0 }
    spec: { containers: [{ name: c, image: i }], resourceClaims: [{ name: r-0, resourceClaimTemplateName: a }] }
---
name: watches
parts:
  watch:
    { watch: /api/v1/namespaces/default/configmaps, labelSelector: ['!k-0'], fieldSelector: ['metadata.name!=n-0'] }
  map: { apiVersion: v1, kind: ConfigMap, metadata: { name: map-0, labels: { l-0: a } }, data: { k-0: a } }
