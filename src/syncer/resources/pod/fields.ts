/** The field table for pods: how each field of a PodSpec is synced. */
import type { Fields } from '../../policy/fields.ts'

const CONTAINER =
  'name image command args workingDir ports envFrom env resources resizePolicy restartPolicy restartPolicyRules volumeMounts ' +
  'volumeDevices livenessProbe readinessProbe startupProbe lifecycle terminationMessagePath terminationMessagePolicy ' +
  'imagePullPolicy securityContext stdin stdinOnce tty'
/** Shared by node affinity and pod (anti-)affinity. */
const TERMS = 'requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution'
/** The kubelet connects from the node, so a probe or hook with a `host` could reach addresses that the pod cannot. */
const OTHER_HOST = 'is asked from the node, which reaches more than the pod: leave it out, the pod itself is meant then'
const IDENTITY = 'is of the host cluster, not of yours: take a Secret or ConfigMap'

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
      hostPID: "would show the pod the node's processes: leave it out",
      hostIPC: "would let the pod at the node's shared memory: leave it out",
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
      hostPath: "would open the node's files: use an emptyDir or a claim",
      flexVolume: 'would run a program of the node: use a claim',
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

  Container: { carried: CONTAINER },
  EphemeralContainer: { carried: `${CONTAINER} targetContainerName` },
  ContainerPort: {
    carried: 'name containerPort protocol hostIP',
    refused: { hostPort: 'would take a port of the node: use a Service of type NodePort' },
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
  HTTPGetAction: { carried: 'path port scheme httpHeaders protocol', refused: { host: OTHER_HOST } },
  HTTPHeader: { carried: 'name value' },
  TCPSocketAction: { carried: 'port', refused: { host: OTHER_HOST } },
  GRPCAction: { carried: 'port service mode' },
  SleepAction: { carried: 'seconds' },

  // syncer/policy/pod-security.ts rejects some values of these synced fields.
  PodSecurityContext: {
    carried:
      'seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot supplementalGroups supplementalGroupsPolicy fsGroup ' +
      'sysctls fsGroupChangePolicy seccompProfile appArmorProfile seLinuxChangePolicy',
  },
  SecurityContext: {
    carried:
      'capabilities seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot readOnlyRootFilesystem ' +
      'allowPrivilegeEscalation procMount seccompProfile appArmorProfile',
    refused: { privileged: 'would make the container an owner of the node: add the capabilities that it needs' },
  },
  Capabilities: { carried: 'add drop' },
  SeccompProfile: { carried: 'type localhostProfile' },
  AppArmorProfile: { carried: 'type localhostProfile' },
  Sysctl: { carried: 'name value' },
  SELinuxOptions: {
    carried: 'type level',
    refused: {
      user: 'would change how the node keeps pods apart: leave it out',
      role: 'would change how the node keeps pods apart: leave it out',
    },
  },
  WindowsSecurityContextOptions: {
    carried: 'gmsaCredentialSpec runAsUserName',
    refused: {
      gmsaCredentialSpecName: IDENTITY,
      hostProcess: 'would make the container a process of the node: leave it out',
    },
  },

  Affinity: { carried: 'nodeAffinity podAffinity podAntiAffinity' },
  NodeAffinity: { carried: TERMS },
  PodAffinity: { carried: TERMS },
  PodAntiAffinity: { carried: TERMS },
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
