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
    carried:
      'volumes initContainers containers ephemeralContainers restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds ' +
      'nodeSelector shareProcessNamespace securityContext imagePullSecrets hostname subdomain affinity tolerations hostAliases ' +
      'readinessGates topologySpreadConstraints setHostnameAsFQDN os hostUsers schedulingGates resources hostnameOverride',
    given: 'nodeName overhead',
    served:
      'serviceAccountName serviceAccount automountServiceAccountToken enableServiceLinks dnsPolicy dnsConfig schedulerName ' +
      'schedulingGroup evictionResponders',
    offered: 'runtimeClassName priorityClassName priority preemptionPolicy resourceClaims',
    refused: {
      hostNetwork: "would give the pod the node's network: use a Service",
      hostPID: "would expose the node's processes to the pod: remove it",
      hostIPC: "would expose the node's shared memory to the pod: remove it",
    },
  },
  Volume: {
    carried: 'name emptyDir secret persistentVolumeClaim downwardAPI configMap projected image',
    // Translated to PersistentVolumeClaims.
    served: 'ephemeral',
    // Each of these mounts external storage with the permissions of the host's nodes.
    offered:
      'csi nfs iscsi fc rbd cephfs glusterfs cinder quobyte flocker portworxVolume scaleIO storageos vsphereVolume ' +
      'photonPersistentDisk awsElasticBlockStore gcePersistentDisk azureDisk azureFile',
    refused: {
      hostPath: "would expose the node's files: use an emptyDir or a PersistentVolumeClaim",
      flexVolume: 'would run a driver binary on the node: use a PersistentVolumeClaim',
      gitRepo: 'would run git on the node: use an init container',
    },
  },
  EmptyDirVolumeSource: { carried: 'medium sizeLimit mode' },
  SecretVolumeSource: { carried: 'secretName items defaultMode optional defaultUser' },
  ConfigMapVolumeSource: { carried: 'name items defaultMode optional defaultUser' },
  KeyToPath: { carried: 'key path mode user' },
  PersistentVolumeClaimVolumeSource: { carried: 'claimName readOnly' },
  DownwardAPIVolumeSource: { carried: 'items defaultMode defaultUser' },
  DownwardAPIVolumeFile: { carried: 'path fieldRef resourceFieldRef mode user' },
  ObjectFieldSelector: { carried: 'apiVersion fieldPath' },
  ResourceFieldSelector: { carried: 'containerName resource divisor' },
  ImageVolumeSource: { carried: 'reference pullPolicy' },
  ProjectedVolumeSource: { carried: 'sources defaultMode defaultUser' },
  VolumeProjection: {
    carried: 'secret downwardAPI configMap',
    served: 'serviceAccountToken clusterTrustBundle podCertificate',
  },
  SecretProjection: { carried: 'name items optional' },
  ConfigMapProjection: { carried: 'name items optional' },
  DownwardAPIProjection: { carried: 'items' },

  Container: { carried: CONTAINER_FIELDS },
  EphemeralContainer: { carried: `${CONTAINER_FIELDS} targetContainerName` },
  ContainerPort: {
    carried: 'name containerPort protocol hostIP',
    refused: { hostPort: 'would bind a port on the node: use a Service of type NodePort' },
  },
  EnvFromSource: { carried: 'prefix configMapRef secretRef' },
  ConfigMapEnvSource: { carried: 'name optional' },
  SecretEnvSource: { carried: 'name optional' },
  EnvVar: { carried: 'name value valueFrom' },
  EnvVarSource: { carried: 'fieldRef resourceFieldRef configMapKeyRef secretKeyRef fileKeyRef' },
  ConfigMapKeySelector: { carried: 'name key optional' },
  SecretKeySelector: { carried: 'name key optional' },
  FileKeySelector: { carried: 'volumeName path key optional' },
  ResourceRequirements: { carried: 'limits requests claims' },
  ResourceClaim: { carried: 'name request' },
  ContainerResizePolicy: { carried: 'resourceName restartPolicy' },
  ContainerRestartRule: { carried: 'action exitCodes' },
  ContainerRestartRuleOnExitCodes: { carried: 'operator values' },
  VolumeMount: {
    carried: 'name readOnly recursiveReadOnly mountPath subPath mountPropagation subPathExpr bindMountOptions',
  },
  VolumeDevice: { carried: 'name devicePath' },
  Probe: {
    carried:
      'exec httpGet tcpSocket grpc initialDelaySeconds timeoutSeconds periodSeconds successThreshold failureThreshold ' +
      'terminationGracePeriodSeconds',
  },
  Lifecycle: { carried: 'postStart preStop stopSignal' },
  LifecycleHandler: { carried: 'exec httpGet tcpSocket sleep' },
  ExecAction: { carried: 'command' },
  HTTPGetAction: { carried: 'path port scheme httpHeaders protocol', refused: { host: PROBE_HOST_MESSAGE } },
  HTTPHeader: { carried: 'name value' },
  TCPSocketAction: { carried: 'port', refused: { host: PROBE_HOST_MESSAGE } },
  GRPCAction: { carried: 'port service mode' },
  SleepAction: { carried: 'seconds' },

  // syncer/resources/pod/pod-security.ts rejects some values of these synced fields.
  PodSecurityContext: {
    carried:
      'seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot supplementalGroups supplementalGroupsPolicy fsGroup ' +
      'sysctls fsGroupChangePolicy seccompProfile appArmorProfile seLinuxChangePolicy',
  },
  SecurityContext: {
    carried:
      'capabilities seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot readOnlyRootFilesystem ' +
      'allowPrivilegeEscalation procMount seccompProfile appArmorProfile',
    refused: {
      privileged: 'would give the container root access to the node: add only the capabilities that it needs',
    },
  },
  Capabilities: { carried: 'add drop' },
  SeccompProfile: { carried: 'type localhostProfile' },
  AppArmorProfile: { carried: 'type localhostProfile' },
  Sysctl: { carried: 'name value' },
  SELinuxOptions: {
    carried: 'type level',
    refused: {
      user: 'would weaken SELinux isolation between pods: remove it',
      role: 'would weaken SELinux isolation between pods: remove it',
    },
  },
  WindowsSecurityContextOptions: {
    carried: 'gmsaCredentialSpec runAsUserName',
    refused: {
      gmsaCredentialSpecName: GMSA_NAME_MESSAGE,
      hostProcess: 'would run the container as a process on the node: remove it',
    },
  },

  Affinity: { carried: 'nodeAffinity podAffinity podAntiAffinity' },
  NodeAffinity: { carried: AFFINITY_FIELDS },
  PodAffinity: { carried: AFFINITY_FIELDS },
  PodAntiAffinity: { carried: AFFINITY_FIELDS },
  NodeSelector: { carried: 'nodeSelectorTerms' },
  NodeSelectorTerm: { carried: 'matchExpressions matchFields' },
  NodeSelectorRequirement: { carried: 'key operator values' },
  PreferredSchedulingTerm: { carried: 'weight preference' },
  PodAffinityTerm: {
    carried: 'labelSelector namespaces topologyKey namespaceSelector matchLabelKeys mismatchLabelKeys',
  },
  WeightedPodAffinityTerm: { carried: 'weight podAffinityTerm' },
  LabelSelector: { carried: 'matchLabels matchExpressions' },
  LabelSelectorRequirement: { carried: 'key operator values' },
  TopologySpreadConstraint: {
    carried:
      'maxSkew topologyKey whenUnsatisfiable labelSelector minDomains nodeAffinityPolicy nodeTaintsPolicy matchLabelKeys',
  },
  Toleration: { carried: 'key operator value effect tolerationSeconds' },
  HostAlias: { carried: 'ip hostnames' },
  LocalObjectReference: { carried: 'name' },
  PodReadinessGate: { carried: 'conditionType' },
  PodOS: { carried: 'name' },
  PodSchedulingGate: { carried: 'name' },
}
