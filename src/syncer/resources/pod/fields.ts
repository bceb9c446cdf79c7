/** The field table for pods: how each field of a PodSpec is synced. */
import type { Fields } from '../../policy/fields.ts'

const CONTAINER_FIELDS =
  'name image command args workingDir ports envFrom env resources resizePolicy restartPolicy restartPolicyRules volumeMounts ' +
  'volumeDevices livenessProbe readinessProbe startupProbe lifecycle terminationMessagePath terminationMessagePolicy ' +
  'imagePullPolicy securityContext stdin stdinOnce tty'
/** Shared by node affinity and pod (anti-)affinity. */
const AFFINITY_FIELDS = 'requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution'
/** The kubelet connects from the node, so a probe or hook with a `host` could reach addresses that the pod cannot. */
const PROBE_HOST_MESSAGE =
  'would connect from the node, bypassing network isolation: remove it to connect to the pod itself'
const GMSA_NAME_MESSAGE = 'refers to an object of the host cluster: set gmsaCredentialSpec instead'

export const POD_FIELDS: Fields = {
  PodSpec: {
    copied:
      'volumes initContainers containers ephemeralContainers restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds ' +
      'nodeSelector shareProcessNamespace securityContext imagePullSecrets hostname subdomain affinity tolerations hostAliases ' +
      'readinessGates topologySpreadConstraints setHostnameAsFQDN os hostUsers schedulingGates resources hostnameOverride',
    hostAssigned: 'nodeName overhead',
    served:
      'serviceAccountName serviceAccount automountServiceAccountToken enableServiceLinks dnsPolicy dnsConfig schedulerName ' +
      'schedulingGroup evictionResponders',
    allowedByRules: 'runtimeClassName priorityClassName priority preemptionPolicy resourceClaims',
    rejected: {
      hostNetwork: "would give the pod the node's network: use a Service",
      hostPID: "would expose the node's processes to the pod: remove it",
      hostIPC: "would expose the node's shared memory to the pod: remove it",
    },
  },
  Volume: {
    copied: 'name emptyDir secret persistentVolumeClaim downwardAPI configMap projected image',
    // Translated to PersistentVolumeClaims.
    served: 'ephemeral',
    // Each of these mounts external storage with the permissions of the host's nodes.
    allowedByRules:
      'csi nfs iscsi fc rbd cephfs glusterfs cinder quobyte flocker portworxVolume scaleIO storageos vsphereVolume ' +
      'photonPersistentDisk awsElasticBlockStore gcePersistentDisk azureDisk azureFile',
    rejected: {
      hostPath: "would expose the node's files: use an emptyDir or a PersistentVolumeClaim",
      flexVolume: 'would run a driver binary on the node: use a PersistentVolumeClaim',
      gitRepo: 'would run git on the node: use an init container',
    },
  },
  EmptyDirVolumeSource: { copied: 'medium sizeLimit mode' },
  SecretVolumeSource: { copied: 'secretName items defaultMode optional defaultUser' },
  ConfigMapVolumeSource: { copied: 'name items defaultMode optional defaultUser' },
  KeyToPath: { copied: 'key path mode user' },
  PersistentVolumeClaimVolumeSource: { copied: 'claimName readOnly' },
  DownwardAPIVolumeSource: { copied: 'items defaultMode defaultUser' },
  DownwardAPIVolumeFile: { copied: 'path fieldRef resourceFieldRef mode user' },
  ObjectFieldSelector: { copied: 'apiVersion fieldPath' },
  ResourceFieldSelector: { copied: 'containerName resource divisor' },
  ImageVolumeSource: { copied: 'reference pullPolicy' },
  ProjectedVolumeSource: { copied: 'sources defaultMode defaultUser' },
  VolumeProjection: {
    copied: 'secret downwardAPI configMap',
    served: 'serviceAccountToken clusterTrustBundle podCertificate',
  },
  SecretProjection: { copied: 'name items optional' },
  ConfigMapProjection: { copied: 'name items optional' },
  DownwardAPIProjection: { copied: 'items' },

  Container: { copied: CONTAINER_FIELDS },
  EphemeralContainer: { copied: `${CONTAINER_FIELDS} targetContainerName` },
  ContainerPort: {
    copied: 'name containerPort protocol hostIP',
    rejected: { hostPort: 'would bind a port on the node: use a Service of type NodePort' },
  },
  EnvFromSource: { copied: 'prefix configMapRef secretRef' },
  ConfigMapEnvSource: { copied: 'name optional' },
  SecretEnvSource: { copied: 'name optional' },
  EnvVar: { copied: 'name value valueFrom' },
  EnvVarSource: { copied: 'fieldRef resourceFieldRef configMapKeyRef secretKeyRef fileKeyRef' },
  ConfigMapKeySelector: { copied: 'name key optional' },
  SecretKeySelector: { copied: 'name key optional' },
  FileKeySelector: { copied: 'volumeName path key optional' },
  ResourceRequirements: { copied: 'limits requests claims' },
  ResourceClaim: { copied: 'name request' },
  ContainerResizePolicy: { copied: 'resourceName restartPolicy' },
  ContainerRestartRule: { copied: 'action exitCodes' },
  ContainerRestartRuleOnExitCodes: { copied: 'operator values' },
  VolumeMount: {
    copied: 'name readOnly recursiveReadOnly mountPath subPath mountPropagation subPathExpr bindMountOptions',
  },
  VolumeDevice: { copied: 'name devicePath' },
  Probe: {
    copied:
      'exec httpGet tcpSocket grpc initialDelaySeconds timeoutSeconds periodSeconds successThreshold failureThreshold ' +
      'terminationGracePeriodSeconds',
  },
  Lifecycle: { copied: 'postStart preStop stopSignal' },
  LifecycleHandler: { copied: 'exec httpGet tcpSocket sleep' },
  ExecAction: { copied: 'command' },
  HTTPGetAction: { copied: 'path port scheme httpHeaders protocol', rejected: { host: PROBE_HOST_MESSAGE } },
  HTTPHeader: { copied: 'name value' },
  TCPSocketAction: { copied: 'port', rejected: { host: PROBE_HOST_MESSAGE } },
  GRPCAction: { copied: 'port service mode' },
  SleepAction: { copied: 'seconds' },

  // syncer/resources/pod/pod-security.ts rejects some values of these synced fields.
  PodSecurityContext: {
    copied:
      'seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot supplementalGroups supplementalGroupsPolicy fsGroup ' +
      'sysctls fsGroupChangePolicy seccompProfile appArmorProfile seLinuxChangePolicy',
  },
  SecurityContext: {
    copied:
      'capabilities seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot readOnlyRootFilesystem ' +
      'allowPrivilegeEscalation procMount seccompProfile appArmorProfile',
    rejected: {
      privileged: 'would give the container root access to the node: add only the capabilities that it needs',
    },
  },
  Capabilities: { copied: 'add drop' },
  SeccompProfile: { copied: 'type localhostProfile' },
  AppArmorProfile: { copied: 'type localhostProfile' },
  Sysctl: { copied: 'name value' },
  SELinuxOptions: {
    copied: 'type level',
    rejected: {
      user: 'would weaken SELinux isolation between pods: remove it',
      role: 'would weaken SELinux isolation between pods: remove it',
    },
  },
  WindowsSecurityContextOptions: {
    copied: 'gmsaCredentialSpec runAsUserName',
    rejected: {
      gmsaCredentialSpecName: GMSA_NAME_MESSAGE,
      hostProcess: 'would run the container as a process on the node: remove it',
    },
  },

  Affinity: { copied: 'nodeAffinity podAffinity podAntiAffinity' },
  NodeAffinity: { copied: AFFINITY_FIELDS },
  PodAffinity: { copied: AFFINITY_FIELDS },
  PodAntiAffinity: { copied: AFFINITY_FIELDS },
  NodeSelector: { copied: 'nodeSelectorTerms' },
  NodeSelectorTerm: { copied: 'matchExpressions matchFields' },
  NodeSelectorRequirement: { copied: 'key operator values' },
  PreferredSchedulingTerm: { copied: 'weight preference' },
  PodAffinityTerm: {
    copied: 'labelSelector namespaces topologyKey namespaceSelector matchLabelKeys mismatchLabelKeys',
  },
  WeightedPodAffinityTerm: { copied: 'weight podAffinityTerm' },
  LabelSelector: { copied: 'matchLabels matchExpressions' },
  LabelSelectorRequirement: { copied: 'key operator values' },
  TopologySpreadConstraint: {
    copied:
      'maxSkew topologyKey whenUnsatisfiable labelSelector minDomains nodeAffinityPolicy nodeTaintsPolicy matchLabelKeys',
  },
  Toleration: { copied: 'key operator value effect tolerationSeconds' },
  HostAlias: { copied: 'ip hostnames' },
  LocalObjectReference: { copied: 'name' },
  PodReadinessGate: { copied: 'conditionType' },
  PodOS: { copied: 'name' },
  PodSchedulingGate: { copied: 'name' },
}
