# A database operator and one database: two CRD versions with a conversion webhook, per-replica storage, a
# PodDisruptionBudget, and a StorageClass without a provisioner.
apiVersion: v1
kind: Namespace
metadata:
  name: database
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.database.example.com
spec:
  group: database.example.com
  scope: Namespaced
  names: { kind: Cluster, plural: clusters, singular: cluster }
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: { service: { name: operator, namespace: database, path: /convert } }
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale: { specReplicasPath: .spec.instances, statusReplicasPath: .status.instances }
      selectableFields: [{ jsonPath: .spec.flavor }]
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [instances]
              properties:
                instances: { type: integer, minimum: 1, default: 1 }
                flavor: { type: string, enum: [small, large], default: small }
                parameters: { type: object, additionalProperties: { type: string } }
                storage:
                  type: object
                  properties:
                    size: { type: string }
                    storageClass: { type: string }
                    pvcTemplate: { type: object, x-kubernetes-preserve-unknown-fields: true, nullable: true }
                  x-kubernetes-validations:
                    - rule: '!has(oldSelf.storageClass) || self.storageClass == oldSelf.storageClass'
                      message: storageClass cannot be changed
                bootstrap:
                  type: object
                  maxProperties: 1
                  properties:
                    initdb: { type: object, properties: { database: { type: string } } }
                    recovery: { type: object, properties: { source: { type: string } } }
            status:
              type: object
              properties:
                instances: { type: integer }
    - name: v1beta1
      served: true
      storage: false
      schema:
        openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true }
---
apiVersion: v1
kind: Service
metadata:
  name: operator
  namespace: database
spec:
  ports: [{ port: 443, targetPort: 9443 }]
  selector: { app: operator }
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: database-fast
provisioner: storage.example.com/fast
parameters: { type: ssd }
reclaimPolicy: Retain
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Secret
metadata:
  name: app
  namespace: database
type: kubernetes.io/basic-auth
stringData:
  username: app
  password: "it's a secret: ü"
---
apiVersion: v1
kind: Service
metadata:
  name: db
  namespace: database
  labels: { app.kubernetes.io/version: 1.0.0 }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports: [{ port: 5432, name: postgres }]
  selector: { app: db }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: db
  namespace: database
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchLabels: { app: db } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  namespace: database
spec:
  serviceName: db
  replicas: 3
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete, whenScaled: Retain }
  selector: { matchLabels: { app: db } }
  template:
    metadata:
      labels: { app: db }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { labelSelector: { matchLabels: { app: db } }, topologyKey: kubernetes.io/hostname }
      containers:
        - name: db
          image: registry.example/database/server:1.0.0
          envFrom: [{ secretRef: { name: app }, prefix: DB_ }]
          volumeMounts: [{ name: data, mountPath: /var/lib/db, subPath: data }]
      volumes:
        - { name: shm, emptyDir: { medium: Memory, sizeLimit: 1.5Gi } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: database-fast
        resources: { requests: { storage: 1000Mi } }
---
apiVersion: database.example.com/v1
kind: Cluster
metadata:
  name: orders
  namespace: database
spec:
  instances: 3
  storage: { size: 1Gi, pvcTemplate: null }
  parameters: { max_connections: '200' }
