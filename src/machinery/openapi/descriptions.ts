/** Short `kubectl explain` descriptions of common kinds and their most used fields. */
import { coreFields, metaFields } from './core-fields.ts'
import { condition, type Fields } from './fields.ts'
import { podFields } from './pod-fields.ts'
import { findDescriptions } from './field-docs/text.ts'

interface Described {
  readonly about: string
  readonly fields?: Readonly<Record<string, string>>
}

const CORE = 'io.k8s.api.core.v1.'
const APPS = 'io.k8s.api.apps.v1.'
const BATCH = 'io.k8s.api.batch.v1.'
const NET = 'io.k8s.api.networking.v1.'
const RBAC = 'io.k8s.api.rbac.v1.'
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1.'

const workload = {
  replicas: 'The desired number of pods. Defaults to 1.',
  selector: "Selects the pods that the workload manages. Must match the template's labels.",
  template: 'The template from which pods are created.',
  minReadySeconds: 'Seconds a pod must be ready before it counts as available.',
  revisionHistoryLimit: 'How many old revisions are kept for rollback. Defaults to 10.',
}

const DESCRIPTIONS: Readonly<Record<string, Described>> = {
  [`${CORE}Pod`]: { about: 'Containers that run together on one node and share its network and volumes.' },
  [`${CORE}PodSpec`]: {
    about: 'The desired state of a pod: its containers, volumes and scheduling constraints.',
    fields: {
      containers: 'The containers of the pod; at least one.',
      initContainers: 'Containers that start in order before the app containers. All but sidecars run to completion.',
      nodeName: 'The node that the pod is assigned to. Usually set by the scheduler.',
      nodeSelector: 'Labels that a node must have to run the pod.',
      restartPolicy: 'When exited containers are restarted: Always (default), OnFailure or Never.',
      serviceAccountName: 'The ServiceAccount that the pod runs as.',
      tolerations: 'The node taints that the pod tolerates.',
      volumes: 'Volumes that containers can mount.',
      terminationGracePeriodSeconds:
        'Seconds allowed for graceful shutdown before containers are killed. Defaults to 30.',
      imagePullSecrets: 'Secrets with credentials for image registries.',
      hostNetwork: "Whether the pod uses its node's network.",
      priorityClassName: "The PriorityClass that sets the pod's priority.",
      affinity: 'Node affinity, pod affinity and pod anti-affinity rules for scheduling.',
    },
  },
  [`${CORE}PodStatus`]: {
    about: 'The last observed state of a pod.',
    fields: {
      phase: "The pod's lifecycle phase: Pending, Running, Succeeded, Failed or Unknown.",
      podIP: "The pod's primary IP address.",
      conditions: 'The current conditions of the pod, such as Ready.',
    },
  },
  [`${CORE}Container`]: {
    about: 'One container of a pod.',
    fields: {
      name: 'The container name, unique in the pod.',
      image: 'The container image to run.',
      command: "The command to run. Overrides the image's ENTRYPOINT.",
      args: "Arguments to the command. Overrides the image's CMD.",
      env: 'Environment variables for the container.',
      envFrom: 'ConfigMaps and Secrets whose keys become environment variables.',
      ports: 'Ports that the container listens on.',
      resources: "The container's requests and limits for CPU, memory and other resources.",
      volumeMounts: 'Volumes to mount in the container.',
      livenessProbe: 'A periodic health check. If the probe fails, the container is restarted.',
      readinessProbe: 'A periodic readiness check. While the probe fails, the pod gets no Service traffic.',
      startupProbe: 'A startup check that must succeed before liveness and readiness probes run.',
      imagePullPolicy: 'When the image is pulled: Always, IfNotPresent or Never.',
      securityContext: 'Security settings of the container.',
      workingDir: "The container's working directory.",
    },
  },
  [`${CORE}Service`]: { about: 'A stable name and address for a set of pods.' },
  [`${CORE}ServiceSpec`]: {
    about: 'The desired state of a Service: how it is exposed and which pods back it.',
    fields: {
      selector: "Labels of the pods that receive the Service's traffic.",
      ports: 'The ports that the Service exposes.',
      type: 'How the Service is exposed: ClusterIP (default), NodePort, LoadBalancer or ExternalName.',
      clusterIP: "The Service's in-cluster IP address. Allocated if unset; None makes the Service headless.",
      externalName: 'The DNS name that an ExternalName Service is an alias for.',
      sessionAffinity: "Whether a client's connections go to the same pod: None (default) or ClientIP.",
    },
  },
  [`${CORE}ConfigMap`]: {
    about: 'Non-confidential configuration data, stored as key-value pairs.',
    fields: {
      data: 'UTF-8 configuration values, by key.',
      binaryData: 'Base64-encoded binary values, by key.',
      immutable: "If true, the ConfigMap's data cannot be changed.",
    },
  },
  [`${CORE}Secret`]: {
    about: 'Confidential data, such as passwords, tokens or keys.',
    fields: {
      data: 'Base64-encoded secret values, by key.',
      stringData: 'Plain-text values that are merged into data on write and never returned on read.',
      type: 'The Secret type, such as Opaque (default) or kubernetes.io/tls.',
      immutable: "If true, the Secret's data cannot be changed.",
    },
  },
  [`${CORE}Namespace`]: { about: 'A named group of resources. Object names are scoped to their namespace.' },
  [`${CORE}Node`]: { about: 'A machine that runs pods.' },
  [`${CORE}NodeSpec`]: {
    about: 'The desired configuration of a node.',
    fields: {
      unschedulable: 'Whether the node is cordoned, so that new pods are not scheduled on it.',
      taints: 'Taints that repel pods without a matching toleration.',
    },
  },
  [`${CORE}PersistentVolume`]: { about: 'A cluster-scoped storage volume that a PersistentVolumeClaim can bind to.' },
  [`${CORE}PersistentVolumeClaim`]: { about: 'A request for storage.' },
  [`${CORE}ServiceAccount`]: { about: 'An identity for processes that run in pods.' },
  [`${CORE}Event`]: { about: 'A record of something that happened to an object.' },
  [`${CORE}Endpoints`]: { about: 'The backend addresses of a Service. Deprecated in favor of EndpointSlice.' },
  [`${CORE}LimitRange`]: { about: 'Resource constraints and defaults for pods, containers and claims in a namespace.' },
  [`${CORE}ResourceQuota`]: { about: 'Limits on the total resource usage of a namespace.' },
  [`${CORE}ReplicationController`]: { about: 'Keeps a set number of pod replicas running. Superseded by ReplicaSet.' },
  [`${CORE}Volume`]: {
    about: 'A volume of a pod.',
    fields: {
      name: 'The volume name, unique in the pod.',
      configMap: 'Exposes the keys of a ConfigMap as files.',
      secret: 'Exposes the keys of a Secret as files.',
      emptyDir: 'An empty directory that lives as long as the pod.',
    },
  },
  [`${APPS}Deployment`]: { about: 'Runs replicated pods through ReplicaSets and rolls out changes to their template.' },
  [`${APPS}DeploymentSpec`]: {
    about: 'The desired state of a Deployment.',
    fields: {
      ...workload,
      strategy: 'How old pods are replaced by new ones.',
      paused: 'Whether rollouts of template changes are paused.',
    },
  },
  [`${APPS}ReplicaSet`]: { about: 'Keeps a set number of identical pods running.' },
  [`${APPS}ReplicaSetSpec`]: { about: 'The desired state of a ReplicaSet.', fields: workload },
  [`${APPS}StatefulSet`]: { about: 'Runs pods that each have a stable identity and their own storage.' },
  [`${APPS}StatefulSetSpec`]: {
    about: 'The desired state of a StatefulSet.',
    fields: {
      ...workload,
      serviceName: 'The headless Service that gives the pods their DNS names.',
      volumeClaimTemplates: 'Templates for the PersistentVolumeClaims created for each pod.',
    },
  },
  [`${APPS}DaemonSet`]: { about: 'Runs one pod on every eligible node.' },
  [`${APPS}DaemonSetSpec`]: { about: 'The desired state of a DaemonSet.', fields: workload },
  [`${APPS}ControllerRevision`]: {
    about: 'An immutable revision of a StatefulSet or DaemonSet, kept for updates and rollback.',
  },
  [`${BATCH}Job`]: { about: 'Runs pods until a specified number of them succeed.' },
  [`${BATCH}JobSpec`]: {
    about: 'The desired behavior of a Job.',
    fields: {
      completions: 'How many pods must succeed.',
      parallelism: 'The maximum number of pods that run at once.',
      backoffLimit: 'How many retries are allowed before the Job fails. Defaults to 6.',
      template: 'The template from which pods are created.',
    },
  },
  [`${BATCH}CronJob`]: { about: 'Creates Jobs on a cron schedule.' },
  [`${NET}Ingress`]: { about: 'Rules that route external HTTP and HTTPS traffic to Services.' },
  [`${NET}IngressClass`]: { about: 'Identifies the controller that implements a class of Ingresses.' },
  [`${NET}NetworkPolicy`]: { about: 'Rules for the ingress and egress traffic allowed for a set of pods.' },
  'io.k8s.api.policy.v1.PodDisruptionBudget': {
    about: 'Limits how many pods of a set can be unavailable at once because of voluntary disruptions.',
  },
  'io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler': {
    about: 'Scales the replica count of a workload based on metrics.',
  },
  'io.k8s.api.discovery.v1.EndpointSlice': { about: 'A subset of the endpoints that back a Service.' },
  'io.k8s.api.coordination.v1.Lease': { about: 'A renewable lock, used for leader election and heartbeats.' },
  'io.k8s.api.scheduling.v1.PriorityClass': { about: 'Maps a name to a pod priority value.' },
  'io.k8s.api.storage.v1.StorageClass': {
    about: 'A class of storage that claims can request, with its provisioner and parameters.',
  },
  'io.k8s.api.node.v1.RuntimeClass': { about: 'A container runtime configuration that pods can select.' },
  [`${RBAC}Role`]: {
    about: 'Permissions in one namespace.',
    fields: { rules: 'The permissions that the role grants.' },
  },
  [`${RBAC}ClusterRole`]: {
    about: 'Permissions that can be granted cluster-wide or in individual namespaces.',
    fields: { rules: 'The permissions that the role grants.' },
  },
  [`${RBAC}RoleBinding`]: {
    about: 'Grants the permissions of a Role or ClusterRole to subjects in one namespace.',
    fields: {
      roleRef: 'The Role or ClusterRole to grant. Immutable.',
      subjects: 'The users, groups and service accounts that are granted the role.',
    },
  },
  [`${RBAC}ClusterRoleBinding`]: {
    about: 'Grants the permissions of a ClusterRole to subjects across the cluster.',
    fields: {
      roleRef: 'The ClusterRole to grant. Immutable.',
      subjects: 'The users, groups and service accounts that are granted the role.',
    },
  },
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition': {
    about: 'Adds a custom resource type to the API.',
  },
  [`${META}ObjectMeta`]: {
    about: "Standard object's metadata, common to all persisted objects.",
    fields: {
      name: 'The object name, unique among objects of the same kind in a namespace.',
      namespace: 'The namespace of the object. Empty for cluster-scoped objects.',
      labels: 'Key-value pairs that selectors use to match the object.',
      annotations: 'Key-value pairs for non-identifying metadata, typically set by tools.',
      uid: 'A unique ID that the server assigns at creation and never reuses.',
      resourceVersion: 'An opaque version that changes with every update. Used for optimistic concurrency and watches.',
      creationTimestamp: 'CreationTimestamp is a timestamp of when the server created the object.',
      deletionTimestamp: 'When the deletion grace period ends. Set by the server when deletion is requested.',
      finalizers: 'Keys that must all be removed before deletion of the object completes.',
      ownerReferences: 'The owners of the object. The object is garbage collected once all of them are deleted.',
      generateName: 'A prefix from which the server generates a name if name is unset.',
      generation: 'A counter that increases when the desired state changes.',
    },
  },
}

/** Descriptions that hold for the field of this name in every kind. */
const COMMON: Readonly<Record<string, string>> = {
  apiVersion: 'APIVersion defines the group and version of the schema that the object is written in.',
  kind: 'The kind of the object.',
  metadata: "Standard object's metadata.",
  spec: 'The desired state of the object.',
  status: 'The last observed state of the object.',
  items: 'The objects in the list.',
  name: 'The name of this entry, or of the object that it refers to.',
  namespace: 'The namespace of the referenced object.',
  uid: 'The UID of the referenced object or user.',
  conditions: 'The current conditions of the object.',
  observedGeneration: 'The metadata.generation that this status reflects.',
  reason: 'A short, machine-readable reason.',
  message: 'A human-readable explanation.',
  fsType: 'The filesystem type of the volume, such as ext4.',
  readOnly: 'Whether the volume is mounted read-only.',
}

/** A type's description. Undefined for most types that are not kinds. */
export function typeDescription(type: string): string | undefined {
  return DESCRIPTIONS[type]?.about ?? findDescriptions(type)
}

const FIELDS: readonly (readonly [prefix: string, types: Readonly<Record<string, Fields>>])[] = [
  [CORE, podFields],
  [CORE, coreFields],
  [META, metaFields],
]

/** A field's description. Undefined if no built-in type has the field. */
export function fieldDescription(type: string, field: string): string | undefined {
  const more = FIELDS.map(([prefix, types]) => (type.startsWith(prefix) ? types[type.slice(prefix.length)] : undefined))
  const has = (one: Fields | undefined) => one !== undefined && Object.hasOwn(one, field)
  return (
    [DESCRIPTIONS[type]?.fields, ...more].find(has)?.[field] ??
    findDescriptions(type, field) ??
    [type.endsWith('Condition') ? condition : undefined, COMMON].find(has)?.[field]
  )
}
