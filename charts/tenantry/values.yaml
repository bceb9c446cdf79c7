# Made by scripts/chart.ts from src/install. Do not edit.

image:
  # Where the image is, without tag: registry.example/tenantry.
  repository: tenantry
  # Tag of the image. Empty: the version that this installs.
  tag: ''
  # Exactly this image, whatever its tag says.
  digest: ''
  # When nodes ask the registry. One of Always, IfNotPresent, Never.
  pullPolicy: IfNotPresent
  # Secrets in this namespace with credentials of the registry.
  pullSecrets: []
# Namespaces that the manager works in, with no rights beyond; the status of virtual clusters says what they do without. Empty: all.
namespaces: []

persistence:
  # Keep the state of all virtual clusters on a volume. false: it is lost with the pod, and all virtual clusters with it.
  enabled: true
  # Size of the volume. It may grow later, where the storage class allows it.
  size: 10Gi
  # Storage class of the volume. Empty: the cluster's default. Cannot be changed.
  storageClass: ''
  # ReadWriteOncePod lets only one pod have the volume; the storage must be a CSI driver. Cannot be changed. One of ReadWriteOnce, ReadWriteOncePod.
  accessMode: ReadWriteOnce
  # A PersistentVolumeClaim in this namespace to use instead of a new one.
  existingClaim: ''
# What the manager requests, and its limits.
resources:
  requests:
    cpu: 100m
    memory: 512Mi
  limits:
    memory: 2Gi
# How much data a virtual cluster without spec.storeLimit may store.
storeLimit: 256Mi
# UDP and TCP ports for the DNS servers of virtual clusters. Firewalls between nodes must allow them. Empty: 11000-19999.
dnsPortRange: ''
# Group that the volume is given to, so that the manager may write whatever user it runs as. 0: none. Left out on OpenShift, which has its own.
fsGroup: 65532
# Seconds that the manager has to stop.
terminationGracePeriodSeconds: 60
# Priority class of the manager.
priorityClassName: ''
# Labels of nodes that the manager may run on.
nodeSelector: {}
# Taints that the manager tolerates, as in a pod.
tolerations: []
# Affinity of the manager, as in a pod.
affinity: {}
# Labels for every object of the installation.
labels: {}
# Annotations for every object of the installation.
annotations: {}
# Labels for the manager's pod.
podLabels: {}
# Annotations for the manager's pod.
podAnnotations: {}
# More words for "tenantry manager".
extraArgs: []
# More environment variables, as in a container.
extraEnv: []

metrics:
  # Secret in this namespace whose key "token" opens /metrics. Empty: tokens of who may get /metrics of the host cluster do, which needs rights beyond named namespaces.
  tokenSecret: ''

serviceMonitor:
  # Tell Prometheus about the manager, by the Prometheus operator's ServiceMonitor.
  enabled: false
  # Time between two looks of Prometheus.
  interval: 30s

networkPolicy:
  # Allow what the manager needs, in a namespace whose other policies deny it.
  enabled: false

podDisruptionBudget:
  # Say how many managers a drain may end.
  enabled: true
  # 1: a drain of the node moves the manager, virtual clusters answer again when it runs elsewhere. 0: a drain waits until somebody deletes the pod.
  maxUnavailable: 1

nodeServices:
  # Run "tenantry node" on each node, for virtual clusters with isolation.services node. Its pods need rights on their nodes that the namespace has to allow, and read pods and Services of all namespaces.
  enabled: false
  # What it requests on each node, and its limits.
  resources:
    requests:
      cpu: 20m
      memory: 100Mi
  # Labels of nodes that it runs on.
  nodeSelector: {}
  # Taints that it tolerates, as in a pod.
  tolerations:
    - operator: Exists

crd:
  # Install the definition of VirtualCluster. false: somebody else does.
  install: true

escalationPolicy:
  # Install a ValidatingAdmissionPolicy with the CRD: a VirtualCluster that is weaker or larger than the manager's defaults needs the verb escalate on virtualclusters. false: any user who may create a VirtualCluster can run privileged pods on the nodes.
  enabled: true

rights:
  # Install the manager's roles and their bindings. false: somebody else does.
  install: true
