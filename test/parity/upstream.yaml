# What Tenantry's own API server does about each part of the Kubernetes release that tools/generate pins. upstream.test.ts
# fails for an item that has no entry or has changed; docs/development/testing.md has the procedure for a new release.
# The decisions are model-labelled: a language model made them from both source trees. The test checks that the named
# tests exist, not that they prove the decision.
#
# upstream     The state for which the decision was made: the default, with a gate's stage, or the hash of a source file.
# decision     implemented         Needs one of test, parity and conformance.
#              partly implemented  Needs one of them too, and a reason that names the missing part.
#              not implemented     On upstream, and missing here. Needs a reason.
#              not applicable      Belongs to a component or a mechanism that Tenantry does not have. Needs a reason.
#              off                 Off by default upstream.
# test         FILE#TEXT: the start of a test's title, or the name of a case that is recorded from kube-apiserver.
# parity       The id of a parity case that creates an object.
# conformance  A part of the name of a passing conformance test.

# For a feature of the kubelet or of kube-scheduler, `implemented` covers the part of the API server and the controllers.
featureGates:
  AggregatedDiscoveryRemoveBetaType:
    upstream: Deprecated on
    decision: implemented
    test: test/parity/upstream-features.test.ts#aggregated discovery is not served in v2beta1
  AllowDNSOnlyNodeCSR: { upstream: Deprecated off, decision: off }
  AllowInsecureKubeletCertificateSigningRequests: { upstream: Deprecated off, decision: off }
  AllowOverwriteTerminationGracePeriodSeconds: { upstream: Deprecated off, decision: off }
  AllowParsingUserUIDFromCertAuth:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/authn/authenticator.test.ts#name the UID in their subject
  AllowServiceExternalIPs: { upstream: GA on, decision: not applicable, reason: Only kube-proxy reads it. }
  AllowUnsafeMalformedObjectDeletion:
    upstream: Beta on
    decision: not implemented
    reason: The delete option ignoreStoreReadErrorWithClusterBreakingPotential has no effect.
  APIResponseCompression:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/http/handler.test.ts#large lists are compressed
  APIServerIdentity:
    upstream: Beta on
    decision: not implemented
    reason: The server publishes no identity Lease in kube-system.
  APIServerWebhookAuthenticationToken: { upstream: Alpha off, decision: off }
  APIServingWithRoutine: { upstream: Alpha off, decision: off }
  AtomicWriteVolumeUserFields: { upstream: Alpha off, decision: off }
  AuthorizePodWebsocketUpgradeCreatePermission:
    upstream: Beta on
    decision: implemented
    test: test/cli/connect.test.ts#a user who may only get pods/exec may not run commands
  CBORServingAndStorage: { upstream: Alpha off, decision: off }
  ChangeContainerStatusOnKubeletRestart: { upstream: Deprecated off, decision: off }
  ClearingNominatedNodeNameAfterBinding:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a binding clears the nominated node
  CloudControllerManagerWatchBasedRoutesReconciliation: { upstream: Alpha off, decision: off }
  CloudControllerManagerWebhook: { upstream: Alpha off, decision: off }
  ClusterTrustBundle:
    upstream: GA on
    decision: partly implemented
    parity: certificates.k8s.io/v1/ClusterTrustBundle create full
    reason: No controller publishes the bundle of the API server's CA.
  ClusterTrustBundleProjection:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#projected errors
  ComponentFlagz:
    upstream: Beta on
    decision: not implemented
    reason: The server has no /flagz.
  ComponentStatusz:
    upstream: Beta on
    decision: not implemented
    reason: The server has no /statusz.
  CompositePodGroup: { upstream: Alpha off, decision: off }
  ConcurrentWatchObjectDecode:
    upstream: Beta on
    decision: not applicable
    reason: It concerns etcd or the watch cache, and the server has neither.
  ConsistentListFromCacheSkipTimeoutFallback: { upstream: Alpha off, decision: off }
  ConstrainedImpersonation:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/authn/impersonation.test.ts#constrained modes authorize both the identity and the action
  ContainerCheckpoint: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  ContainerRestartRules:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#container restart rules
  ContainerStopSignals: { upstream: Alpha off, decision: off }
  ContextualLogging: { upstream: Beta on, decision: not applicable, reason: It concerns upstream's logging library. }
  ControllerManagerReleaseLeaderElectionLockOnExit: { upstream: Alpha off, decision: off }
  CoordinatedLeaderElection: { upstream: Beta off, decision: off }
  CPUManagerPolicyAlphaOptions: { upstream: Alpha off, decision: off }
  CPUManagerPolicyBetaOptions: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  CPUManagerPolicyOptions: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  CRDObservedGenerationTracking:
    upstream: Beta on
    decision: not implemented
    reason: The server sets no observedGeneration in a CRD's status or conditions.
  CRDValidationRatcheting:
    upstream: GA on
    decision: implemented
    test: src/apiserver/crd/testdata/scenarios.yaml#ratcheting of unchanged fields
  CRIListStreaming: { upstream: Alpha off, decision: off }
  CrossNamespaceVolumeDataSource: { upstream: Alpha off, decision: off }
  CSIServiceAccountTokenSecrets:
    upstream: GA on
    decision: implemented
    parity: storage.k8s.io/v1/CSIDriver create minimal add true spec.serviceAccountTokenInSecrets
  CSIVolumeHealth: { upstream: Alpha off, decision: off }
  CustomCPUCFSQuotaPeriod: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  CustomResourceFieldSelectors:
    upstream: GA on
    decision: implemented
    test: src/apiserver/crd/conversion.test.ts#a watch with a field selector uses the fields of its version
  DeclarativeValidation:
    upstream: GA on
    decision: implemented
    parity: resource.k8s.io/v1/DeviceClass create metadata name of 254
    reason: The kinds' rules return the errors of upstream's declarative rules.
  DeclarativeValidationBeta:
    upstream: Beta on
    decision: implemented
    parity: resource.k8s.io/v1/DeviceClass create metadata name of 254
    reason: The kinds' rules return the errors of upstream's declarative rules.
  DeclarativeValidationTakeover: { upstream: Deprecated off, decision: off }
  DefaultPodSysctls: { upstream: Alpha off, decision: off }
  DeploymentReplicaSetTerminatingReplicas:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a ReplicaSet counts its terminating pods
  DetectCacheInconsistency:
    upstream: Beta on
    decision: not applicable
    reason: It concerns etcd or the watch cache, and the server has neither.
  DisableAllocatorDualWrite:
    upstream: GA on
    decision: not applicable
    reason: It migrates upstream's bitmap of cluster IPs, which the server never had.
  DisableCPUQuotaWithExclusiveCPUs: { upstream: Deprecated on, decision: not applicable, reason: Only the kubelet reads it. }
  DisableNodeKubeProxyVersion: { upstream: Deprecated on, decision: not applicable, reason: Only the kubelet reads it. }
  DRAAdminAccess:
    upstream: GA on
    decision: implemented
    parity: resource.k8s.io/v1/ResourceClaim create full add true spec.devices.requests[0].exactly.adminAccess
  DRAConsumableCapacity:
    upstream: Beta on
    decision: implemented
    parity: resource.k8s.io/v1/ResourceSlice create full add spec.devices[0].capacity.memory.requestPolicy
  DRADerivedAttributes: { upstream: Alpha off, decision: off }
  DRADeviceBindingConditions:
    upstream: Beta on
    decision: implemented
    parity: resource.k8s.io/v1/ResourceSlice create full add spec.devices[0].bindingConditions
  DRADeviceCompatibilityGroups: { upstream: Alpha off, decision: off }
  DRADeviceTaintRules:
    upstream: GA on
    decision: partly implemented
    parity: resource.k8s.io/v1/DeviceTaintRule create full
    reason: No controller evicts pods or writes a rule's status.
  DRADeviceTaints:
    upstream: GA on
    decision: partly implemented
    parity: resource.k8s.io/v1/ResourceSlice create full drop spec.devices[0].taints[0].effect
    reason: No controller evicts pods for a tainted device.
  DRAExtendedResource:
    upstream: GA on
    decision: partly implemented
    parity: resource.k8s.io/v1/DeviceClass create minimal add spec.extendedResourceName
    reason: A ResourceQuota does not charge a claim to its class's extended resource.
  DRAFractionalCapacityRange:
    upstream: Beta off
    decision: off
    reason: The server nevertheless validates fractional ranges as if the gate were on.
  DRAListTypeAttributes: { upstream: Alpha off, decision: off }
  DRANodeAllocatableResources: { upstream: Alpha off, decision: off }
  DRAOptionalNodeOperations: { upstream: Alpha off, decision: off }
  DRAPartitionableDevices:
    upstream: Beta on
    decision: implemented
    parity: resource.k8s.io/v1/ResourceSlice create full add spec.sharedCounters
  DRAPartitionableDevicesType: { upstream: Alpha off, decision: off }
  DRAPrioritizedList:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/resource/requests.test.ts#too many alternatives are reported without further errors
  DRAResourceClaimDeviceStatus:
    upstream: GA on
    decision: implemented
    test: src/apiserver/admission/device-status.test.ts#a driver on the node of a claim may report the status of its devices
  DRAResourceClaimGranularStatusAuthorization:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/admission/device-status.test.ts#device status writes are authorized for each driver
  DRAResourcePoolStatus: { upstream: Alpha off, decision: off }
  DRASchedulerFilterTimeout: { upstream: Beta on, decision: not applicable, reason: It tunes the internals of kube-scheduler. }
  DRAWorkloadResourceClaims: { upstream: Beta off, decision: off }
  DynamicResourceAllocation:
    upstream: GA on
    decision: partly implemented
    test: test/syncer/devices.test.ts#a ResourceClaim allocates a host device to one tenant pod at a time
    reason: Only the host's kube-scheduler allocates devices; the built-in scheduler does not.
  EmptyDirVolumeMode: { upstream: Alpha off, decision: off }
  EnvFiles:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a fileKeyRef must name an emptyDir volume
  EtcdRangeStream:
    upstream: Beta on
    decision: not applicable
    reason: It concerns etcd or the watch cache, and the server has neither.
  EventedPLEG: { upstream: Alpha off, decision: off }
  EvictionRequestAPI: { upstream: Alpha off, decision: off }
  ExcludeAdmissionWebhookVirtualResources:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a failing webhook for all resources does not block reviews
  ExecProbeTimeout: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  ExtendWebSocketsToKubelet:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/connect/location.test.ts#a kubelet is at the preferred address
  ExternalServiceAccountTokenSigner:
    upstream: GA on
    decision: not applicable
    reason: It needs a flag of kube-apiserver that Tenantry does not offer.
  GenericWorkload: { upstream: Beta off, decision: off }
  GitRepoVolumeDriver: { upstream: Deprecated off, decision: off }
  GracefulNodeShutdown: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  GracefulNodeShutdownBasedOnPodPriority: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  GRPCContainerProbeTLS: { upstream: Alpha off, decision: off }
  H2CContainerProbe: { upstream: Alpha off, decision: off }
  HostnameOverride:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#hostname override
  HPAConfigurableTolerance:
    upstream: GA on
    decision: implemented
    parity: autoscaling/v2/HorizontalPodAutoscaler create tolerance
  HPAGeneration:
    upstream: Beta on
    decision: implemented
    parity: autoscaling/v2/HorizontalPodAutoscaler create minimal
  HPAOptimizedSelectorStore: { upstream: Beta on, decision: not applicable, reason: It changes only a data structure of upstream's controller. }
  HPAScaleToZero:
    upstream: Beta on
    decision: implemented
    parity: autoscaling/v2/HorizontalPodAutoscaler create to zero
  HugepageAwareEviction: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  ImageMaximumGCAge: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  ImageVolume:
    upstream: GA on
    decision: implemented
    conformance: ImageVolume should succeed with pod and pull policy of Always
  ImageVolumeWithDigest: { upstream: Alpha off, decision: off }
  InPlacePodLevelResourcesVerticalScaling:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a resize changes the resources of the pod as a whole
  InPlacePodVerticalScaling:
    upstream: GA on
    decision: implemented
    conformance: Pod InPlace Resize Container resize pod via the replace endpoint
  InPlacePodVerticalScalingExclusiveCPUs: { upstream: Alpha off, decision: off }
  InPlacePodVerticalScalingExclusiveMemory: { upstream: Alpha off, decision: off }
  InPlacePodVerticalScalingInitContainers:
    upstream: GA on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#resizes
  InPlacePodVerticalScalingMemoryBackedVolumes: { upstream: Alpha off, decision: off }
  InPlacePodVerticalScalingSchedulerPreemption: { upstream: Alpha off, decision: off }
  InterPodAffinityHostnameFastPath: { upstream: Alpha off, decision: off }
  JobManagedBy:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/batch-jobs.yaml#managed by
  KMSv1: { upstream: Deprecated off, decision: off }
  KubeletAllocatedPodsEndpoint: { upstream: Alpha off, decision: off }
  KubeletCgroupDriverFromCRI: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletCrashLoopBackOffMax: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletEnsureSecretPulledImages: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletFineGrainedAuthz:
    upstream: GA on
    decision: not applicable
    reason: The kubelet implements it; the API server only has its fields or default roles.
  KubeletInUserNamespace:
    upstream: Beta on
    decision: not applicable
    reason: The kubelet implements it; the API server only has its fields or default roles.
  KubeletPodResourcesDynamicResources: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletPodResourcesGet: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletPodResourcesListUseActivePods: { upstream: Deprecated on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletPSI: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletRegistrationGetOnExistsOnly: { upstream: Deprecated off, decision: off }
  KubeletSeparateDiskGC: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeletServiceAccountTokenForCredentialProviders:
    upstream: Beta on
    decision: not applicable
    reason: The kubelet implements it; the API server only has its fields or default roles.
  KubeletTracing: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  KubeProxyIPVS: { upstream: Deprecated on, decision: not applicable, reason: Only kube-proxy reads it. }
  KubeProxyNFTablesLocalhostNodePorts: { upstream: Alpha off, decision: off }
  ListFromCacheSnapshot:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/registry/read/list.test.ts#later pages show the revision of the first
  LocalStorageCapacityIsolationFSQuotaMonitoring: { upstream: Beta off, decision: off }
  LoggingAlphaOptions: { upstream: Alpha off, decision: off }
  LoggingBetaOptions: { upstream: Beta on, decision: not applicable, reason: It concerns upstream's logging library. }
  ManifestBasedAdmissionControlConfig:
    upstream: Beta on
    decision: partly implemented
    test: src/machinery/kinds/testdata/validatingpolicies.yaml#a static name
    reason: The suffix .static.k8s.io is reserved, but the server loads no admission manifests.
  MatchLabelKeysInPodAffinity:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#match label keys merged
  MatchLabelKeysInPodTopologySpread:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#topology spread
  MatchLabelKeysInPodTopologySpreadSelectorMerge:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#match label keys merged
  MaxUnavailableStatefulSet:
    upstream: Beta on
    decision: implemented
    test: src/controllers/statefulset/decisions.test.ts#a rollout replaces the highest ordinals first, within maxUnavailable
  MemoryQoS: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  MultiCIDRServiceAllocator:
    upstream: GA on
    decision: partly implemented
    conformance: should support ServiceCIDR API operations
    reason: The server creates no IPAddress for a cluster IP, and no controller protects a ServiceCIDR.
  MutableCSINodeAllocatableCount:
    upstream: GA on
    decision: implemented
    parity: storage.k8s.io/v1/CSIDriver create minimal add -1 spec.nodeAllocatableUpdatePeriodSeconds
  MutablePodResourcesForSuspendedJobs:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/batch-jobs.yaml#suspended job gets more
  MutablePVNodeAffinity: { upstream: Alpha off, decision: off }
  MutableSchedulingDirectivesForSuspendedJobs:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/batch-jobs.yaml#suspended job moves
  MutatingAdmissionPolicy:
    upstream: GA on
    decision: implemented
    test: test/server/admission/scenarios/mutating.yaml#labels that are set
  NativeHistograms:
    upstream: Beta on
    decision: not implemented
    reason: /metrics has only classic histograms.
  NFTablesNetlink: { upstream: Beta on, decision: not applicable, reason: Only kube-proxy reads it. }
  NFTablesProxyMode: { upstream: GA on, decision: not applicable, reason: Only kube-proxy reads it. }
  NodeControllerLeaseCircuitBreaker:
    upstream: Beta on
    decision: not implemented
    reason: The node lifecycle controller does not read a Lease again before it marks a node unreachable.
  NodeDeclaredFeatures:
    upstream: GA on
    decision: partly implemented
    test: test/server/admission/scenarios/plugins.yaml#resizes
    reason: Admission checks pod updates, but the built-in scheduler ignores a node's declared features.
  NodeInclusionPolicyInPodTopologySpread:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#topology spread
  NodeLifecycleConditions: { upstream: Alpha off, decision: off }
  NodeLogQuery: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  NodeSwap: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  NominatedNodeNameForExpectation:
    upstream: Beta on
    decision: not implemented
    reason: The built-in scheduler nominates a node only for preemption.
  OpenAPIEnums:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#OpenAPI publishes the values of enums
  OpportunisticBatching: { upstream: Beta on, decision: not applicable, reason: It tunes the internals of kube-scheduler. }
  PersistentVolumeClaimUnusedSinceTime:
    upstream: Beta on
    decision: not implemented
    reason: No controller sets the condition Unused of a claim.
  PLEGOnDemandRelist: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  PodAndContainerStatsFromCRI: { upstream: Beta off, decision: off }
  PodCertificateRequest:
    upstream: GA on
    decision: partly implemented
    parity: certificates.k8s.io/v1/PodCertificateRequest create minimal
    reason: No controller deletes old requests.
  PodDeletionCost:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#annotations of pods
  PodGroupPreemptionPolicy: { upstream: Alpha off, decision: off }
  PodLevelResourceManagers: { upstream: Beta off, decision: off }
  PodLevelResources:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#pod level resources
  PodLevelResourcesFixDefaulting:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#pod level resources
  PodLevelResourcesFixKubeletQOSClass:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#empty pod-level resources leave the QoS class to the containers
  PodLogsQuerySplitStreams: { upstream: Alpha off, decision: off }
  PodObservedGenerationTracking:
    upstream: GA on
    decision: implemented
    conformance: issue 500 podspec updates and verify generation and observedGeneration eventually converge
  PodReadyToStartContainersCondition: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  PodsAPI: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  PodSchedulingReadiness:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#scheduling gated
  PodTopologyLabelsAdmission:
    upstream: Beta on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#topology labels
  PortForwardWebsockets:
    upstream: Beta on
    decision: implemented
    test: test/cli/connect.test.ts#port-forward carries several connections
  PreferSameTrafficDistribution:
    upstream: GA on
    decision: partly implemented
    parity: v1/Service create minimal add empty spec.trafficDistribution
    reason: The values are accepted and synced to the host, but the EndpointSlice controller writes no hints.
  ProcMountType:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#container security context
  QOSReserved: { upstream: Alpha off, decision: off }
  RecoverVolumeExpansionFailure:
    upstream: GA on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a claim may shrink to more than its capacity
  RecursiveReadOnlyMounts:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#mounts
  ReduceDefaultCrashLoopBackOffDecay: { upstream: Alpha off, decision: off }
  RelaxedEnvironmentVariableValidation:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#env errors
  RelaxedServiceNameValidation:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/services.yaml#name is a DNS-1123 label
  ReloadKubeletClientCAFile: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  ReloadKubeletServerCertificateFile: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  RemoteRequestHeaderUID:
    upstream: Beta on
    decision: implemented
    test: test/server/aggregation-proxy.test.ts#carry the impersonated identity
  ResourceHealthStatus:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#health of resources
  ResourceHealthStatusMessage:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#health of resources
  RestartAllContainersOnContainerExits:
    upstream: Beta on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#container restart rules
  RotateKubeletServerCertificate: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  RuntimeClassInImageCriApi: { upstream: Alpha off, decision: off }
  SchedulerAsyncAPICalls: { upstream: Beta off, decision: off }
  SchedulerAsyncPreemption: { upstream: Beta on, decision: not applicable, reason: It tunes the internals of kube-scheduler. }
  SchedulerPopFromBackoffQ: { upstream: Beta on, decision: not applicable, reason: It tunes the internals of kube-scheduler. }
  SchedulerPreQueueingHints: { upstream: Alpha off, decision: off }
  SELinuxChangePolicy:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#pod security context
  SELinuxMount:
    upstream: GA on
    decision: not applicable
    reason: The kubelet implements it; the API server only has its fields or default roles.
  SELinuxMountReadWriteOncePod:
    upstream: GA on
    decision: implemented
    parity: storage.k8s.io/v1/CSIDriver create full drop spec.seLinuxMount
  SeparateCacheWatchRPC: { upstream: Deprecated off, decision: off }
  SeparateTaintEvictionController:
    upstream: GA on
    decision: implemented
    test: src/controllers/eviction/eviction.test.ts#pods are evicted from a tainted node when their toleration expires
  ServiceAccountNodeAudienceRestriction:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#a node gets a token only for an audience that its pod uses
  ServiceAccountTokenJTI:
    upstream: GA on
    decision: implemented
    test: src/apiserver/authn/authenticator.test.ts#authenticate their service account
  ServiceAccountTokenNodeBinding:
    upstream: GA on
    decision: implemented
    test: src/apiserver/reviews/review.test.ts#rejects invalid requests with upstream’s messages
  ServiceAccountTokenNodeBindingValidation:
    upstream: GA on
    decision: implemented
    test: src/apiserver/authn/authenticator.test.ts#become invalid when their bound object is deleted
  ServiceAccountTokenPodNodeInfo:
    upstream: GA on
    decision: implemented
    test: src/apiserver/authn/authenticator.test.ts#of a pod name it and its node
  ServiceCIDRStatusFieldWiping:
    upstream: Deprecated on
    decision: implemented
    parity: networking.k8s.io/v1/ServiceCIDR create full
  ShardedListAndWatch: { upstream: Alpha off, decision: off }
  SizeBasedListCostEstimate:
    upstream: Beta on
    decision: not implemented
    reason: Tenantry's fair scheduling does not use upstream's estimate of a list's seats.
  StaleControllerConsistencyDaemonSet:
    upstream: Beta on
    decision: not implemented
    reason: The controller does not wait until its cache has the resourceVersion of its last write.
  StaleControllerConsistencyHPA:
    upstream: Beta on
    decision: not implemented
    reason: The controller does not wait until its cache has the resourceVersion of its last write.
  StaleControllerConsistencyJob:
    upstream: Beta on
    decision: not implemented
    reason: The controller does not wait until its cache has the resourceVersion of its last write.
  StaleControllerConsistencyReplicaSet:
    upstream: Beta on
    decision: not implemented
    reason: The controller does not wait until its cache has the resourceVersion of its last write.
  StaleControllerConsistencyStatefulSet:
    upstream: Beta on
    decision: not implemented
    reason: The controller does not wait until its cache has the resourceVersion of its last write.
  StatefulSetRecreateStrategy: { upstream: Alpha off, decision: off }
  StatefulSetSemanticRevisionComparison:
    upstream: Beta on
    decision: partly implemented
    test: src/controllers/statefulset/controller.test.ts#updates proceed from the highest ordinal, stop at the partition, and can be rolled back
    reason: Revisions are compared by value, but an old revision does not get new defaults first.
  StorageCapacityScoring:
    upstream: Beta on
    decision: not implemented
    reason: The built-in scheduler ignores CSIStorageCapacity.
  StorageNamespaceIndex:
    upstream: Deprecated on
    decision: not applicable
    reason: It concerns etcd or the watch cache, and the server has neither.
  StorageVersionAPI: { upstream: Alpha off, decision: off }
  StorageVersionHash:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/discovery/discovery.test.ts#the storage version hash is computed as upstream does
  StorageVersionMigrator:
    upstream: GA on
    decision: implemented
    test: src/controllers/migration/controller.test.ts#objects are rewritten in the current storage version
  StrictIPCIDRValidation:
    upstream: Beta on
    decision: implemented
    test: test/parity/upstream-features.test.ts#an IP address with leading zeros is rejected
  StructuredAuthenticationConfigurationEgressSelector:
    upstream: Beta on
    decision: not implemented
    reason: egressSelectorType is validated and has no effect; the egress policy applies to all calls.
  StructuredAuthenticationConfigurationJWKSMetrics:
    upstream: Beta on
    decision: not implemented
    reason: The server has no metrics of key set downloads.
  SupplementalGroupsPolicy:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#pod security context
  SystemdWatchdog: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  TaintTolerationComparisonOperators: { upstream: Alpha off, decision: off }
  TokenRequestServiceAccountUIDValidation:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/reviews/review.test.ts#rejects invalid requests with upstream’s messages
  TopologyAwareWorkloadScheduling: { upstream: Alpha off, decision: off }
  TopologyManagerPolicyAlphaOptions: { upstream: Alpha off, decision: off }
  TopologyManagerPolicyBetaOptions: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  TopologyManagerPolicyOptions: { upstream: GA on, decision: not applicable, reason: Only the kubelet reads it. }
  TranslateStreamCloseWebsocketRequests:
    upstream: Beta on
    decision: implemented
    test: test/cli/connect.test.ts#exec passes input to its end
  UnauthenticatedHTTP2DOSMitigation:
    upstream: Beta on
    decision: not implemented
    reason: The server keeps the connection of an unauthenticated client; it limits stream resets on all connections.
  UnknownVersionInteroperabilityProxy:
    upstream: Beta on
    decision: not applicable
    reason: One API server serves a cluster at a time, so it has no peers.
  UserNamespacesHostNetworkSupport: { upstream: Alpha off, decision: off }
  UserNamespacesSupport:
    upstream: GA on
    decision: implemented
    test: src/machinery/kinds/testdata/pods.yaml#host users
  VolumeAttributesClass:
    upstream: GA on
    decision: implemented
    test: src/controllers/protection/protection.test.ts#classes of volume attributes stay while a claim names them
  VolumeBindMountOptions: { upstream: Alpha off, decision: off }
  VolumeLimitScaling:
    upstream: Beta on
    decision: partly implemented
    parity: storage.k8s.io/v1/CSIDriver create full add spec.preventPodSchedulingIfMissing
    reason: The built-in scheduler ignores preventPodSchedulingIfMissing.
  WatchCacheInitializationPostStartHook:
    upstream: GA on
    decision: not applicable
    reason: It concerns etcd or the watch cache, and the server has neither.
  WatchList:
    upstream: Beta on
    decision: implemented
    test: 'src/apiserver/registry/read/watch.test.ts#WatchList: state, the bookmark that ends it, then changes'
  WatchListCompression:
    upstream: Beta on
    decision: not implemented
    reason: Watches are never compressed.
  WebhookRoundTripLoadBalancing:
    upstream: Beta on
    decision: implemented
    test: src/apiserver/dial/parts.test.ts#a Service resolves to a ready endpoint of its port
  WindowsCPUAndMemoryAffinity: { upstream: Alpha off, decision: off }
  WindowsGracefulNodeShutdown: { upstream: Beta on, decision: not applicable, reason: Only the kubelet reads it. }
  WindowsHostNetwork: { upstream: Deprecated off, decision: off }
  WinDSR: { upstream: GA on, decision: not applicable, reason: Only kube-proxy reads it. }
  WinOverlay: { upstream: GA on, decision: not applicable, reason: Only kube-proxy reads it. }
  WorkloadWithJob: { upstream: Alpha off, decision: off }

# The files of k8s.io/pod-security-admission/policy. After a change, compare the two versions of the file.
podSecurity:
  check_allowPrivilegeEscalation:
    upstream: sha256:12b73d328abd
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#allowPrivilegeEscalation != false
  check_appArmorProfile:
    upstream: sha256:abe73e059cd2
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#forbidden AppArmor profiles
  check_capabilities_baseline:
    upstream: sha256:653a5f227eb6
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#non-default capabilities
  check_capabilities_restricted:
    upstream: sha256:ae46d34d41b9
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#unrestricted capabilities
  check_hostNamespaces:
    upstream: sha256:a13e5a4dc90d
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#host namespaces
  check_hostPathVolumes:
    upstream: sha256:b0841bd6413c
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#hostPath volumes
  check_hostPorts:
    upstream: sha256:ea43b62bbb49
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#hostPort (container
  check_hostProbesAndhostLifecycle:
    upstream: sha256:04cb3cbbd898
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#probe or lifecycle host
  check_privileged:
    upstream: sha256:d09bc56d1cc7
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#privileged (container "a"
  check_procMount_baseline:
    upstream: sha256:702679057c27
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#procMount (container "a"
  check_procMount_restricted:
    upstream: sha256:8bfc5953467d
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#procMount (container "b"
  check_restrictedVolumes:
    upstream: sha256:ef44abd6fd17
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#restricted volume types
  check_runAsNonRoot:
    upstream: sha256:968c5c06a871
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#runAsNonRoot != true
  check_runAsUser:
    upstream: sha256:a0bedbbc2e6d
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#runAsUser=0
  check_seccompProfile_baseline:
    upstream: sha256:eb0367c7738f
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#seccompProfile (pod must not
  check_seccompProfile_restricted:
    upstream: sha256:6e3167ef2cb8
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#seccompProfile (pod or containers
  check_seLinuxOptions:
    upstream: sha256:933dafa1093e
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#seLinuxOptions (pod
  check_sysctls:
    upstream: sha256:d34564ea2c65
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#forbidden sysctls
  check_windowsHostProcess:
    upstream: sha256:761cdf5acccc
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#hostProcess (pod
  checks:
    upstream: sha256:5ac73e20c955
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#pod security
  helpers:
    upstream: sha256:e35b8a4e18a6
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#pod security
  registry:
    upstream: sha256:cd5c8de16bc0
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#forbidden sysctls (net.ipv4.tcp_rmem)
  visitor:
    upstream: sha256:7a0bc3a08c9a
    decision: implemented
    test: src/machinery/podsecurity/evaluate.test.ts#privileged (containers "i", "e"

# The plug-ins of kube-apiserver.
admissionPlugins:
  AlwaysAdmit: { upstream: off, decision: off }
  AlwaysDeny: { upstream: off, decision: off }
  AlwaysPullImages: { upstream: off, decision: off }
  CertificateApproval:
    upstream: on
    decision: implemented
    test: test/parity/upstream-features.test.ts#approving, signing and attesting each need their verb on the signer
  CertificateSigning:
    upstream: on
    decision: implemented
    test: test/parity/upstream-features.test.ts#approving, signing and attesting each need their verb on the signer
  CertificateSubjectRestriction:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#certificates
  ClusterTrustBundleAttest:
    upstream: on
    decision: implemented
    test: test/parity/upstream-features.test.ts#approving, signing and attesting each need their verb on the signer
  DefaultIngressClass:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#ingress classes
  DefaultStorageClass:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#classes of claims
  DefaultTolerationSeconds:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#tolerations
  DenyServiceExternalIPs: { upstream: off, decision: off }
  EventRateLimit: { upstream: off, decision: off }
  ExtendedResourceToleration: { upstream: off, decision: off }
  ImagePolicyWebhook: { upstream: off, decision: off }
  LimitPodHardAntiAffinityTopology: { upstream: off, decision: off }
  LimitRanger:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#limit ranges
  MutatingAdmissionPolicy:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/mutating.yaml#labels that are set
  MutatingAdmissionWebhook:
    upstream: on
    decision: implemented
    conformance: should mutate pod and apply defaults after mutation
  NamespaceAutoProvision: { upstream: off, decision: off }
  NamespaceExists: { upstream: off, decision: off }
  NamespaceLifecycle:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#namespaces that are missing or ending
  NodeDeclaredFeatureValidator:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#resizes
  NodeRestriction:
    upstream: off
    decision: implemented
    test: test/server/admission/scenarios/nodes.yaml#what nodes may do
  OwnerReferencesPermissionEnforcement: { upstream: off, decision: off }
  PersistentVolumeClaimResize:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#classes of claims
  PodGroupProtection: { upstream: on, decision: not applicable, reason: Its gate GenericWorkload is off. }
  PodNodeSelector: { upstream: off, decision: off }
  PodResizeValidator:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#resizes
  PodSecurity:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#pod security
  PodTolerationRestriction: { upstream: off, decision: off }
  PodTopologyLabels:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#topology labels
  Priority:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#priorities
  ResourceQuota:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#quotas
  RuntimeClass:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#runtime classes
  ServiceAccount:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#service accounts of pods
  StorageObjectInUseProtection:
    upstream: on
    decision: implemented
    test: src/controllers/protection/protection.test.ts#a claim is kept while pods use it
  TaintNodesByCondition:
    upstream: on
    decision: implemented
    test: test/server/admission/scenarios/plugins.yaml#nodes are tainted
  ValidatingAdmissionPolicy:
    upstream: on
    decision: implemented
    conformance: should validate against a Deployment
  ValidatingAdmissionWebhook:
    upstream: on
    decision: implemented
    conformance: should be able to deny pod and configmap creation

# The controllers of kube-controller-manager. src/controllers/controller-sets.ts says in which clusters each one runs.
controllers:
  bootstrap-signer-controller:
    upstream: off
    decision: implemented
    test: src/controllers/tokens/tokens.test.ts#cluster-info is signed by the signing tokens
  certificatesigningrequest-approving-controller:
    upstream: on
    decision: implemented
    test: src/controllers/certificates/approver.test.ts#only authorized kubelet certificate requests are approved automatically
  certificatesigningrequest-cleaner-controller:
    upstream: on
    decision: implemented
    test: src/controllers/certificates/certificates.test.ts#decided requests are deleted after an hour
  certificatesigningrequest-signing-controller:
    upstream: on
    decision: implemented
    test: src/controllers/certificates/certificates.test.ts#an approved request is signed by the cluster CA
  clusterrole-aggregation-controller:
    upstream: on
    decision: implemented
    test: test/parity/upstream-features.test.ts#an aggregated ClusterRole gets the rules of the roles that it selects
  cronjob-controller:
    upstream: on
    decision: implemented
    test: src/controllers/cronjob/controller.test.ts#Jobs are created when they are due
  daemonset-controller:
    upstream: on
    decision: implemented
    test: src/controllers/daemonset/controller.test.ts#pods follow added, removed and tainted nodes
  deployment-controller:
    upstream: on
    decision: implemented
    test: src/controllers/loops.test.ts#a Deployment runs, updates, rolls back and scales
  device-taint-eviction-controller:
    upstream: on
    decision: not implemented
    reason: Device taints that are set in the cluster evict no pods.
  disruption-controller:
    upstream: on
    decision: implemented
    test: src/controllers/disruption/controller.test.ts#a budget repeatedly allows
  endpoints-controller:
    upstream: on
    decision: implemented
    test: src/controllers/loops.test.ts#a service has endpoints in both forms
  endpointslice-controller:
    upstream: on
    decision: implemented
    test: src/controllers/loops.test.ts#a service has endpoints in both forms
  endpointslice-mirroring-controller:
    upstream: on
    decision: implemented
    test: src/controllers/mirroring/controller.test.ts#hand-written Endpoints are mirrored
  ephemeral-volume-controller:
    upstream: on
    decision: implemented
    test: src/controllers/volumes/volumes.test.ts#an ephemeral volume is owned by its pod
  garbage-collector-controller:
    upstream: on
    decision: implemented
    conformance: Garbage collector should delete pods created by rc when not orphaning
  horizontal-pod-autoscaler-controller:
    upstream: on
    decision: implemented
    test: test/server/autoscaling.test.ts#reach the same status as with kube-controller-manager
  job-controller:
    upstream: on
    decision: implemented
    test: src/controllers/job/controller.test.ts#a Job completes
  kube-apiserver-serving-clustertrustbundle-publisher-controller:
    upstream: on
    decision: not implemented
    reason: The API server's CA is published only in the ConfigMap kube-root-ca.crt.
  legacy-serviceaccount-token-cleaner-controller:
    upstream: on
    decision: implemented
    test: src/controllers/tokens/tokens.test.ts#unused auto-generated tokens are invalidated and then deleted
  namespace-controller:
    upstream: on
    decision: implemented
    test: src/controllers/loops.test.ts#deleting a namespace deletes its contents
  node-ipam-controller:
    upstream: on
    decision: implemented
    test: src/controllers/nodes/pod-cidrs.test.ts#a node gets the first free CIDR
  node-lifecycle-controller:
    upstream: on
    decision: implemented
    test: src/controllers/nodes/lifecycle.test.ts#a node without heartbeats becomes unreachable
  persistentvolume-attach-detach-controller:
    upstream: on
    decision: not implemented
    reason: The host attaches synced volumes. On own nodes, nothing creates VolumeAttachments.
  persistentvolume-binder-controller:
    upstream: on
    decision: implemented
    test: src/controllers/volumes/volumes.test.ts#a claim binds the smallest existing volume that fits
  persistentvolume-expander-controller:
    upstream: on
    decision: not implemented
    reason: In-tree volumes are not expanded. CSI drivers have their own resizer.
  persistentvolume-protection-controller:
    upstream: on
    decision: implemented
    test: src/controllers/protection/protection.test.ts#volumes stay while they are bound
  persistentvolumeclaim-protection-controller:
    upstream: on
    decision: implemented
    test: src/controllers/protection/protection.test.ts#a claim is kept while pods use it
  pod-garbage-collector-controller:
    upstream: on
    decision: implemented
    test: test/parity/upstream-features.test.ts#the pod garbage collector deletes finished pods above its threshold
  podcertificaterequest-cleaner-controller:
    upstream: on
    decision: not implemented
    reason: Old PodCertificateRequests are not deleted by age.
  podgroup-protection-controller: { upstream: on, decision: not applicable, reason: Its gate GenericWorkload is off. }
  replicaset-controller:
    upstream: on
    decision: implemented
    test: src/controllers/loops.test.ts#no excess pod is ever created
  replicationcontroller-controller:
    upstream: on
    decision: implemented
    test: src/controllers/replicationcontroller/controller.test.ts#a ReplicationController creates, adopts, releases and deletes pods
  resourceclaim-controller:
    upstream: on
    decision: partly implemented
    test: test/syncer/devices.test.ts#a ResourceClaim allocates a host device to one tenant pod at a time
    reason: It creates and deletes the claims of templates. Only the host's controller reserves and deallocates claims.
  resourcepoolstatusrequest-controller: { upstream: on, decision: not applicable, reason: Its gate DRAResourcePoolStatus is off. }
  resourcequota-controller:
    upstream: on
    decision: implemented
    test: src/controllers/resourcequota/controller.test.ts#usage is charged, rejected beyond the limit, and released
  root-ca-certificate-publisher-controller:
    upstream: on
    decision: implemented
    conformance: should guarantee kube-root-ca.crt exist in any namespace
  selinux-warning-controller: { upstream: off, decision: off }
  service-cidr-controller:
    upstream: on
    decision: not implemented
    reason: An added ServiceCIDR gets no finalizer and no condition Ready.
  serviceaccount-controller:
    upstream: on
    decision: implemented
    test: src/controllers/loops.test.ts#a namespace gets its account
  serviceaccount-token-controller:
    upstream: on
    decision: implemented
    test: src/controllers/tokens/tokens.test.ts#a service account's token Secrets are populated
  statefulset-controller:
    upstream: on
    decision: implemented
    test: src/controllers/statefulset/controller.test.ts#pods come one after the other
  storage-version-migrator-controller:
    upstream: on
    decision: implemented
    test: src/controllers/migration/controller.test.ts#objects are rewritten in the current storage version
  storageversion-garbage-collector-controller: { upstream: on, decision: not applicable, reason: Its gate StorageVersionAPI is off. }
  taint-eviction-controller:
    upstream: on
    decision: implemented
    test: src/controllers/eviction/eviction.test.ts#pods are evicted from a tainted node when their toleration expires
  token-cleaner-controller:
    upstream: off
    decision: implemented
    test: src/controllers/tokens/tokens.test.ts#bootstrap tokens are deleted when they expire
  ttl-after-finished-controller:
    upstream: on
    decision: implemented
    test: src/controllers/job/controller.test.ts#a finished Job is deleted with its pods after its TTL
  ttl-controller:
    upstream: on
    decision: not implemented
    reason: Nodes get no annotation node.alpha.kubernetes.io/ttl, so kubelets use their default.
  validatingadmissionpolicy-status-controller:
    upstream: on
    decision: implemented
    test: src/controllers/policies/status.test.ts#type-checking warnings are reported once per generation
  volumeattributesclass-protection-controller:
    upstream: on
    decision: implemented
    test: src/controllers/protection/protection.test.ts#classes of volume attributes stay while a claim names them

# Each test is in the list of passing tests, or in `failing` with a reason.
conformanceTests:
  passing: test/conformance/known-green-trusted.txt
  failing: {}

# The resources and subresources of stable versions. The generator includes only those in `served`. `omitted` takes a name
# such as `v1/pods/log` with a reason.
resources:
  omitted: {}
  served:
    v1: bindings componentstatuses configmaps endpoints events limitranges namespaces namespaces/finalize
      namespaces/status nodes nodes/proxy nodes/status persistentvolumeclaims persistentvolumeclaims/status
      persistentvolumes persistentvolumes/status pods pods/attach pods/binding pods/ephemeralcontainers pods/eviction
      pods/exec pods/log pods/portforward pods/proxy pods/resize pods/status podtemplates replicationcontrollers
      replicationcontrollers/scale replicationcontrollers/status resourcequotas resourcequotas/status secrets
      serviceaccounts serviceaccounts/token services services/proxy services/status
    apiregistration.k8s.io/v1: apiservices apiservices/status
    apps/v1: controllerrevisions daemonsets daemonsets/status deployments deployments/scale deployments/status
      replicasets replicasets/scale replicasets/status statefulsets statefulsets/scale statefulsets/status
    events.k8s.io/v1: events
    authentication.k8s.io/v1: selfsubjectreviews tokenreviews
    authorization.k8s.io/v1: localsubjectaccessreviews selfsubjectaccessreviews selfsubjectrulesreviews
      subjectaccessreviews
    autoscaling/v2: horizontalpodautoscalers horizontalpodautoscalers/status
    autoscaling/v1: horizontalpodautoscalers horizontalpodautoscalers/status
    batch/v1: cronjobs cronjobs/status jobs jobs/status
    certificates.k8s.io/v1: certificatesigningrequests certificatesigningrequests/approval
      certificatesigningrequests/status clustertrustbundles podcertificaterequests podcertificaterequests/status
    networking.k8s.io/v1: ingressclasses ingresses ingresses/status ipaddresses networkpolicies servicecidrs
      servicecidrs/status
    policy/v1: poddisruptionbudgets poddisruptionbudgets/status
    rbac.authorization.k8s.io/v1: clusterrolebindings clusterroles rolebindings roles
    storage.k8s.io/v1: csidrivers csinodes csinodes/status csistoragecapacities storageclasses volumeattachments
      volumeattachments/status volumeattributesclasses
    admissionregistration.k8s.io/v1: mutatingadmissionpolicies mutatingadmissionpolicybindings
      mutatingwebhookconfigurations validatingadmissionpolicies validatingadmissionpolicies/status
      validatingadmissionpolicybindings validatingwebhookconfigurations
    apiextensions.k8s.io/v1: customresourcedefinitions customresourcedefinitions/status
    scheduling.k8s.io/v1: priorityclasses
    coordination.k8s.io/v1: leases
    node.k8s.io/v1: runtimeclasses
    discovery.k8s.io/v1: endpointslices
    resource.k8s.io/v1: deviceclasses devicetaintrules devicetaintrules/status resourceclaims resourceclaims/status
      resourceclaimtemplates resourceslices
    flowcontrol.apiserver.k8s.io/v1: flowschemas flowschemas/status prioritylevelconfigurations
      prioritylevelconfigurations/status
    storagemigration.k8s.io/v1: storageversionmigrations storageversionmigrations/status

# The generator leaves a field without an entry out of the type table, so the server drops it as unknown.
fields:
  # Decoded, and then removed by the kind's rules because this gate is off. dropped-fields.test.ts checks that.
  dropped:
    batch.v1.JobSpec.scheduling: WorkloadWithJob
    coordination.v1.LeaseSpec.preferredHolder: CoordinatedLeaderElection
    coordination.v1.LeaseSpec.strategy: CoordinatedLeaderElection
    core.v1.ClusterTrustBundleProjection.user: AtomicWriteVolumeUserFields
    core.v1.ConfigMapVolumeSource.defaultUser: AtomicWriteVolumeUserFields
    core.v1.DownwardAPIVolumeFile.user: AtomicWriteVolumeUserFields
    core.v1.DownwardAPIVolumeSource.defaultUser: AtomicWriteVolumeUserFields
    core.v1.EmptyDirVolumeSource.mode: EmptyDirVolumeMode
    core.v1.GRPCAction.mode: GRPCContainerProbeTLS
    core.v1.HTTPGetAction.protocol: H2CContainerProbe
    core.v1.KeyToPath.user: AtomicWriteVolumeUserFields
    core.v1.Lifecycle.stopSignal: ContainerStopSignals
    core.v1.NodeSpec.podPreemptionPolicy: InPlacePodVerticalScalingSchedulerPreemption
    core.v1.PersistentVolumeClaimStatus.healthStatus: CSIVolumeHealth
    core.v1.PodCertificateProjection.user: AtomicWriteVolumeUserFields
    core.v1.PodSpec.evictionResponders: EvictionRequestAPI
    core.v1.PodSpec.schedulingGroup: GenericWorkload
    core.v1.ProjectedVolumeSource.defaultUser: AtomicWriteVolumeUserFields
    core.v1.SecretVolumeSource.defaultUser: AtomicWriteVolumeUserFields
    core.v1.ServiceAccountTokenProjection.user: AtomicWriteVolumeUserFields
    core.v1.VolumeMount.bindMountOptions: VolumeBindMountOptions
    core.v1.VolumeMountStatus.volumeStatus: ImageVolumeWithDigest
    core.v1.VolumeStatus.image: ImageVolumeWithDigest
    resource.v1.Device.nodeAllocatableResources: DRANodeAllocatableResources
    resource.v1.DeviceAttribute.bools: DRAListTypeAttributes
    resource.v1.DeviceAttribute.ints: DRAListTypeAttributes
    resource.v1.DeviceAttribute.strings: DRAListTypeAttributes
    resource.v1.DeviceAttribute.versions: DRAListTypeAttributes
    resource.v1.DeviceCounterConsumption.compatibilityGroups: DRADeviceCompatibilityGroups
    resource.v1.DeviceRequestAllocationResult.skipNodeOperations: DRAOptionalNodeOperations
    resource.v1.DeviceSubRequest.derivedAttributes: DRADerivedAttributes
    resource.v1.ExactDeviceRequest.derivedAttributes: DRADerivedAttributes
    resource.v1.ResourceSliceSpec.partitionTypeAttribute: DRAPartitionableDevicesType
    resource.v1.ResourceSliceSpec.skipNodeOperations: DRAOptionalNodeOperations
    storage.v1.CSINodeStatus.storageHealth: CSIVolumeHealth
  # Not removed although their gate is off, with the reason.
  servedWithoutGate:
    core.v1.ContainerStatus.stopSignal: Upstream keeps it too.
    core.v1.PodLogOptions.stream: It is a query parameter, which the server rejects.
    core.v1.PodStatus.nodeAllocatableResourceClaimStatuses: Upstream drops it. The server stores what a kubelet or the host reports.
    core.v1.PodStatus.volumeHealth: Upstream drops it. The server stores what a kubelet or the host reports.
    core.v1.TypedObjectReference.namespace: Without it, an empty volume would be provisioned in silence.
    meta.v1.ListMeta.shardInfo: It belongs to responses, and the server never sets it.
    meta.v1.ListOptions.shardSelector: It is a query parameter, which the server ignores.
  served:
    admission.v1.AdmissionRequest: uid kind resource subResource requestKind requestResource requestSubResource name
      namespace operation userInfo object oldObject dryRun options
    admission.v1.AdmissionResponse: uid allowed status patch patchType auditAnnotations warnings
    admission.v1.AdmissionReview: kind apiVersion request response
    admissionregistration.v1.ApplyConfiguration: expression
    admissionregistration.v1.AuditAnnotation: key valueExpression
    admissionregistration.v1.ExpressionWarning: fieldRef warning
    admissionregistration.v1.JSONPatch: expression
    admissionregistration.v1.MatchCondition: name expression
    admissionregistration.v1.MatchResources: namespaceSelector objectSelector resourceRules excludeResourceRules
      matchPolicy
    admissionregistration.v1.MutatingAdmissionPolicy: kind apiVersion metadata spec
    admissionregistration.v1.MutatingAdmissionPolicyBinding: kind apiVersion metadata spec
    admissionregistration.v1.MutatingAdmissionPolicyBindingList: kind apiVersion metadata items
    admissionregistration.v1.MutatingAdmissionPolicyBindingSpec: policyName paramRef matchResources
    admissionregistration.v1.MutatingAdmissionPolicyList: kind apiVersion metadata items
    admissionregistration.v1.MutatingAdmissionPolicySpec: paramKind matchConstraints variables mutations failurePolicy
      matchConditions reinvocationPolicy
    admissionregistration.v1.MutatingWebhook: name clientConfig rules failurePolicy matchPolicy namespaceSelector
      objectSelector sideEffects timeoutSeconds admissionReviewVersions reinvocationPolicy matchConditions
    admissionregistration.v1.MutatingWebhookConfiguration: kind apiVersion metadata webhooks
    admissionregistration.v1.MutatingWebhookConfigurationList: kind apiVersion metadata items
    admissionregistration.v1.Mutation: patchType applyConfiguration jsonPatch
    admissionregistration.v1.NamedRuleWithOperations: resourceNames operations apiGroups apiVersions resources scope
    admissionregistration.v1.ParamKind: apiVersion kind
    admissionregistration.v1.ParamRef: name namespace selector parameterNotFoundAction
    admissionregistration.v1.RuleWithOperations: operations apiGroups apiVersions resources scope
    admissionregistration.v1.ServiceReference: namespace name path port
    admissionregistration.v1.TypeChecking: expressionWarnings
    admissionregistration.v1.ValidatingAdmissionPolicy: kind apiVersion metadata spec status
    admissionregistration.v1.ValidatingAdmissionPolicyBinding: kind apiVersion metadata spec
    admissionregistration.v1.ValidatingAdmissionPolicyBindingList: kind apiVersion metadata items
    admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec: policyName paramRef matchResources validationActions
    admissionregistration.v1.ValidatingAdmissionPolicyList: kind apiVersion metadata items
    admissionregistration.v1.ValidatingAdmissionPolicySpec: paramKind matchConstraints validations failurePolicy
      auditAnnotations matchConditions variables
    admissionregistration.v1.ValidatingAdmissionPolicyStatus: observedGeneration typeChecking conditions
    admissionregistration.v1.ValidatingWebhook: name clientConfig rules failurePolicy matchPolicy namespaceSelector
      objectSelector sideEffects timeoutSeconds admissionReviewVersions matchConditions
    admissionregistration.v1.ValidatingWebhookConfiguration: kind apiVersion metadata webhooks
    admissionregistration.v1.ValidatingWebhookConfigurationList: kind apiVersion metadata items
    admissionregistration.v1.Validation: expression message reason messageExpression
    admissionregistration.v1.Variable: name expression
    admissionregistration.v1.WebhookClientConfig: url service caBundle
    apidiscovery.v2.APIGroupDiscovery: kind apiVersion metadata versions
    apidiscovery.v2.APIGroupDiscoveryList: kind apiVersion metadata items
    apidiscovery.v2.APIResourceDiscovery: resource responseKind scope singularResource verbs shortNames categories
      subresources
    apidiscovery.v2.APISubresourceDiscovery: subresource responseKind acceptedTypes verbs
    apidiscovery.v2.APIVersionDiscovery: version resources freshness
    apiextensions.v1.ConversionRequest: uid desiredAPIVersion objects
    apiextensions.v1.ConversionResponse: uid convertedObjects result
    apiextensions.v1.ConversionReview: kind apiVersion request response
    apiextensions.v1.CustomResourceColumnDefinition: name type format description priority jsonPath
    apiextensions.v1.CustomResourceConversion: strategy webhook
    apiextensions.v1.CustomResourceDefinition: kind apiVersion metadata spec status
    apiextensions.v1.CustomResourceDefinitionCondition: type status lastTransitionTime reason message observedGeneration
    apiextensions.v1.CustomResourceDefinitionList: kind apiVersion metadata items
    apiextensions.v1.CustomResourceDefinitionNames: plural singular shortNames kind listKind categories
    apiextensions.v1.CustomResourceDefinitionSpec: group names scope versions conversion preserveUnknownFields
    apiextensions.v1.CustomResourceDefinitionStatus: conditions acceptedNames storedVersions observedGeneration
    apiextensions.v1.CustomResourceDefinitionVersion: name served storage deprecated deprecationWarning schema
      subresources additionalPrinterColumns selectableFields
    apiextensions.v1.CustomResourceSubresourceScale: specReplicasPath statusReplicasPath labelSelectorPath
    apiextensions.v1.CustomResourceSubresources: status scale
    apiextensions.v1.CustomResourceValidation: openAPIV3Schema
    apiextensions.v1.ExternalDocumentation: description url
    apiextensions.v1.JSONSchemaProps: id $schema $ref description type format title default maximum exclusiveMaximum
      minimum exclusiveMinimum maxLength minLength pattern maxItems minItems uniqueItems multipleOf enum maxProperties
      minProperties required items allOf oneOf anyOf not properties additionalProperties patternProperties dependencies
      additionalItems definitions externalDocs example nullable x-kubernetes-preserve-unknown-fields
      x-kubernetes-embedded-resource x-kubernetes-int-or-string x-kubernetes-list-map-keys x-kubernetes-list-type
      x-kubernetes-map-type x-kubernetes-validations
    apiextensions.v1.SelectableField: jsonPath
    apiextensions.v1.ServiceReference: namespace name path port
    apiextensions.v1.ValidationRule: rule message messageExpression reason fieldPath optionalOldSelf
    apiextensions.v1.WebhookClientConfig: url service caBundle
    apiextensions.v1.WebhookConversion: clientConfig conversionReviewVersions
    apiregistration.v1.APIService: kind apiVersion metadata spec status
    apiregistration.v1.APIServiceCondition: type status lastTransitionTime reason message
    apiregistration.v1.APIServiceList: kind apiVersion metadata items
    apiregistration.v1.APIServiceSpec: service group version insecureSkipTLSVerify caBundle groupPriorityMinimum
      versionPriority
    apiregistration.v1.APIServiceStatus: conditions
    apiregistration.v1.ServiceReference: namespace name port
    apps.v1.ControllerRevision: kind apiVersion metadata data revision
    apps.v1.ControllerRevisionList: kind apiVersion metadata items
    apps.v1.DaemonSet: kind apiVersion metadata spec status
    apps.v1.DaemonSetCondition: type status lastTransitionTime reason message
    apps.v1.DaemonSetList: kind apiVersion metadata items
    apps.v1.DaemonSetSpec: selector template updateStrategy minReadySeconds revisionHistoryLimit
    apps.v1.DaemonSetStatus: currentNumberScheduled numberMisscheduled desiredNumberScheduled numberReady
      observedGeneration updatedNumberScheduled numberAvailable numberUnavailable collisionCount conditions
    apps.v1.DaemonSetUpdateStrategy: type rollingUpdate
    apps.v1.Deployment: kind apiVersion metadata spec status
    apps.v1.DeploymentCondition: type status lastUpdateTime lastTransitionTime reason message
    apps.v1.DeploymentList: kind apiVersion metadata items
    apps.v1.DeploymentSpec: replicas selector template strategy minReadySeconds revisionHistoryLimit paused
      progressDeadlineSeconds
    apps.v1.DeploymentStatus: observedGeneration replicas updatedReplicas readyReplicas availableReplicas
      unavailableReplicas terminatingReplicas conditions collisionCount
    apps.v1.DeploymentStrategy: type rollingUpdate
    apps.v1.ReplicaSet: kind apiVersion metadata spec status
    apps.v1.ReplicaSetCondition: type status lastTransitionTime reason message
    apps.v1.ReplicaSetList: kind apiVersion metadata items
    apps.v1.ReplicaSetSpec: replicas minReadySeconds selector template
    apps.v1.ReplicaSetStatus: replicas fullyLabeledReplicas readyReplicas availableReplicas terminatingReplicas
      observedGeneration conditions
    apps.v1.RollingUpdateDaemonSet: maxUnavailable maxSurge
    apps.v1.RollingUpdateDeployment: maxUnavailable maxSurge
    apps.v1.RollingUpdateStatefulSetStrategy: partition maxUnavailable
    apps.v1.StatefulSet: kind apiVersion metadata spec status
    apps.v1.StatefulSetCondition: type status lastTransitionTime reason message
    apps.v1.StatefulSetList: kind apiVersion metadata items
    apps.v1.StatefulSetOrdinals: start
    apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy: whenDeleted whenScaled
    apps.v1.StatefulSetSpec: replicas selector template volumeClaimTemplates serviceName podManagementPolicy
      updateStrategy revisionHistoryLimit minReadySeconds persistentVolumeClaimRetentionPolicy ordinals
    apps.v1.StatefulSetStatus: observedGeneration replicas readyReplicas currentReplicas updatedReplicas currentRevision
      updateRevision collisionCount conditions availableReplicas
    apps.v1.StatefulSetUpdateStrategy: type rollingUpdate
    authentication.v1.BoundObjectReference: kind apiVersion name uid
    authentication.v1.SelfSubjectReview: kind apiVersion metadata status
    authentication.v1.SelfSubjectReviewStatus: userInfo
    authentication.v1.TokenRequest: kind apiVersion metadata spec status
    authentication.v1.TokenRequestSpec: audiences expirationSeconds boundObjectRef attestations
    authentication.v1.TokenRequestStatus: token expirationTimestamp
    authentication.v1.TokenReview: kind apiVersion metadata spec status
    authentication.v1.TokenReviewSpec: token audiences
    authentication.v1.TokenReviewStatus: authenticated user audiences error
    authentication.v1.UserInfo: username uid groups extra
    authorization.v1.FieldSelectorAttributes: rawSelector requirements
    authorization.v1.LabelSelectorAttributes: rawSelector requirements
    authorization.v1.LocalSubjectAccessReview: kind apiVersion metadata spec status
    authorization.v1.NonResourceAttributes: path verb
    authorization.v1.NonResourceRule: verbs nonResourceURLs
    authorization.v1.ResourceAttributes: namespace verb group version resource subresource name fieldSelector
      labelSelector
    authorization.v1.ResourceRule: verbs apiGroups resources resourceNames
    authorization.v1.SelfSubjectAccessReview: kind apiVersion metadata spec status
    authorization.v1.SelfSubjectAccessReviewSpec: resourceAttributes nonResourceAttributes
    authorization.v1.SelfSubjectRulesReview: kind apiVersion metadata spec status
    authorization.v1.SelfSubjectRulesReviewSpec: namespace
    authorization.v1.SubjectAccessReview: kind apiVersion metadata spec status
    authorization.v1.SubjectAccessReviewSpec: resourceAttributes nonResourceAttributes user groups extra uid
    authorization.v1.SubjectAccessReviewStatus: allowed denied reason evaluationError
    authorization.v1.SubjectRulesReviewStatus: resourceRules nonResourceRules incomplete evaluationError
    autoscaling.v1.CrossVersionObjectReference: kind name apiVersion
    autoscaling.v1.HorizontalPodAutoscaler: kind apiVersion metadata spec status
    autoscaling.v1.HorizontalPodAutoscalerList: kind apiVersion metadata items
    autoscaling.v1.HorizontalPodAutoscalerSpec: scaleTargetRef minReplicas maxReplicas targetCPUUtilizationPercentage
    autoscaling.v1.HorizontalPodAutoscalerStatus: observedGeneration lastScaleTime currentReplicas desiredReplicas
      currentCPUUtilizationPercentage
    autoscaling.v1.Scale: kind apiVersion metadata spec status
    autoscaling.v1.ScaleSpec: replicas
    autoscaling.v1.ScaleStatus: replicas selector
    autoscaling.v2.ContainerResourceMetricSource: name target container
    autoscaling.v2.ContainerResourceMetricStatus: name current container
    autoscaling.v2.CrossVersionObjectReference: kind name apiVersion
    autoscaling.v2.ExternalMetricSource: metric target
    autoscaling.v2.ExternalMetricStatus: metric current
    autoscaling.v2.HPAScalingPolicy: type value periodSeconds
    autoscaling.v2.HPAScalingRules: stabilizationWindowSeconds selectPolicy policies tolerance
    autoscaling.v2.HorizontalPodAutoscaler: kind apiVersion metadata spec status
    autoscaling.v2.HorizontalPodAutoscalerBehavior: scaleUp scaleDown
    autoscaling.v2.HorizontalPodAutoscalerCondition: type status lastTransitionTime reason message observedGeneration
    autoscaling.v2.HorizontalPodAutoscalerList: kind apiVersion metadata items
    autoscaling.v2.HorizontalPodAutoscalerSpec: scaleTargetRef minReplicas maxReplicas metrics behavior
    autoscaling.v2.HorizontalPodAutoscalerStatus: observedGeneration lastScaleTime currentReplicas desiredReplicas
      currentMetrics conditions
    autoscaling.v2.MetricIdentifier: name selector
    autoscaling.v2.MetricSpec: type object pods resource containerResource external
    autoscaling.v2.MetricStatus: type object pods resource containerResource external
    autoscaling.v2.MetricTarget: type value averageValue averageUtilization
    autoscaling.v2.MetricValueStatus: value averageValue averageUtilization
    autoscaling.v2.ObjectMetricSource: describedObject target metric
    autoscaling.v2.ObjectMetricStatus: metric current describedObject
    autoscaling.v2.PodsMetricSource: metric target
    autoscaling.v2.PodsMetricStatus: metric current
    autoscaling.v2.ResourceMetricSource: name target
    autoscaling.v2.ResourceMetricStatus: name current
    batch.v1.CronJob: kind apiVersion metadata spec status
    batch.v1.CronJobList: kind apiVersion metadata items
    batch.v1.CronJobSpec: schedule timeZone startingDeadlineSeconds concurrencyPolicy suspend jobTemplate
      successfulJobsHistoryLimit failedJobsHistoryLimit
    batch.v1.CronJobStatus: active lastScheduleTime lastSuccessfulTime
    batch.v1.Job: kind apiVersion metadata spec status
    batch.v1.JobCondition: type status lastProbeTime lastTransitionTime reason message
    batch.v1.JobList: kind apiVersion metadata items
    batch.v1.JobSchedulingConfiguration: schedulingPolicy schedulingConstraints disruptionMode resourceClaims
    batch.v1.JobSpec: parallelism completions activeDeadlineSeconds podFailurePolicy successPolicy backoffLimit
      backoffLimitPerIndex maxFailedIndexes selector manualSelector template ttlSecondsAfterFinished completionMode
      suspend podReplacementPolicy managedBy
    batch.v1.JobStatus: conditions startTime completionTime active succeeded failed terminating completedIndexes
      failedIndexes uncountedTerminatedPods ready
    batch.v1.JobTemplateSpec: metadata spec
    batch.v1.PodFailurePolicy: rules
    batch.v1.PodFailurePolicyOnExitCodesRequirement: containerName operator values
    batch.v1.PodFailurePolicyOnPodConditionsPattern: type status
    batch.v1.PodFailurePolicyRule: action onExitCodes onPodConditions
    batch.v1.SuccessPolicy: rules
    batch.v1.SuccessPolicyRule: succeededIndexes succeededCount
    batch.v1.UncountedTerminatedPods: succeeded failed
    certificates.v1.CertificateSigningRequest: kind apiVersion metadata spec status
    certificates.v1.CertificateSigningRequestCondition: type status reason message lastUpdateTime lastTransitionTime
    certificates.v1.CertificateSigningRequestList: kind apiVersion metadata items
    certificates.v1.CertificateSigningRequestSpec: request signerName expirationSeconds usages username uid groups extra
    certificates.v1.CertificateSigningRequestStatus: conditions certificate
    certificates.v1.ClusterTrustBundle: kind apiVersion metadata spec
    certificates.v1.ClusterTrustBundleList: kind apiVersion metadata items
    certificates.v1.ClusterTrustBundleSpec: signerName trustBundle
    certificates.v1.PodCertificateRequest: kind apiVersion metadata spec status
    certificates.v1.PodCertificateRequestList: kind apiVersion metadata items
    certificates.v1.PodCertificateRequestSpec: signerName podName podUID serviceAccountName serviceAccountUID nodeName
      nodeUID maxExpirationSeconds stubPKCS10Request unverifiedUserAnnotations
    certificates.v1.PodCertificateRequestStatus: conditions certificateChain notBefore beginRefreshAt notAfter
    coordination.v1.Lease: kind apiVersion metadata spec
    coordination.v1.LeaseList: kind apiVersion metadata items
    coordination.v1.LeaseSpec: holderIdentity leaseDurationSeconds acquireTime renewTime leaseTransitions
    core.v1.AWSElasticBlockStoreVolumeSource: volumeID fsType partition readOnly
    core.v1.Affinity: nodeAffinity podAffinity podAntiAffinity
    core.v1.AppArmorProfile: type localhostProfile
    core.v1.AttachedVolume: name devicePath
    core.v1.AzureDiskVolumeSource: diskName diskURI cachingMode fsType readOnly kind
    core.v1.AzureFilePersistentVolumeSource: secretName shareName readOnly secretNamespace
    core.v1.AzureFileVolumeSource: secretName shareName readOnly
    core.v1.Binding: kind apiVersion metadata target
    core.v1.CSIPersistentVolumeSource: driver volumeHandle readOnly fsType volumeAttributes controllerPublishSecretRef
      nodeStageSecretRef nodePublishSecretRef controllerExpandSecretRef nodeExpandSecretRef
    core.v1.CSIVolumeSource: driver readOnly fsType volumeAttributes nodePublishSecretRef
    core.v1.Capabilities: add drop
    core.v1.CephFSPersistentVolumeSource: monitors path user secretFile secretRef readOnly
    core.v1.CephFSVolumeSource: monitors path user secretFile secretRef readOnly
    core.v1.CinderPersistentVolumeSource: volumeID fsType readOnly secretRef
    core.v1.CinderVolumeSource: volumeID fsType readOnly secretRef
    core.v1.ClientIPConfig: timeoutSeconds
    core.v1.ClusterTrustBundleProjection: name signerName labelSelector optional path
    core.v1.ComponentCondition: type status message error
    core.v1.ComponentStatus: kind apiVersion metadata conditions
    core.v1.ComponentStatusList: kind apiVersion metadata items
    core.v1.ConfigMap: kind apiVersion metadata immutable data binaryData
    core.v1.ConfigMapEnvSource: name optional
    core.v1.ConfigMapKeySelector: name key optional
    core.v1.ConfigMapList: kind apiVersion metadata items
    core.v1.ConfigMapNodeConfigSource: namespace name uid resourceVersion kubeletConfigKey
    core.v1.ConfigMapProjection: name items optional
    core.v1.ConfigMapVolumeSource: name items defaultMode optional
    core.v1.Container: name image command args workingDir ports envFrom env resources resizePolicy restartPolicy
      restartPolicyRules volumeMounts volumeDevices livenessProbe readinessProbe startupProbe lifecycle
      terminationMessagePath terminationMessagePolicy imagePullPolicy securityContext stdin stdinOnce tty
    core.v1.ContainerExtendedResourceRequest: containerName resourceName requestName
    core.v1.ContainerImage: names sizeBytes
    core.v1.ContainerPort: name hostPort containerPort protocol hostIP
    core.v1.ContainerResizePolicy: resourceName restartPolicy
    core.v1.ContainerRestartRule: action exitCodes
    core.v1.ContainerRestartRuleOnExitCodes: operator values
    core.v1.ContainerState: waiting running terminated
    core.v1.ContainerStateRunning: startedAt
    core.v1.ContainerStateTerminated: exitCode signal reason message startedAt finishedAt containerID
    core.v1.ContainerStateWaiting: reason message
    core.v1.ContainerStatus: name state lastState ready restartCount image imageID containerID started
      allocatedResources resources volumeMounts user allocatedResourcesStatus
    core.v1.ContainerUser: linux
    core.v1.DaemonEndpoint: Port
    core.v1.DownwardAPIProjection: items
    core.v1.DownwardAPIVolumeFile: path fieldRef resourceFieldRef mode
    core.v1.DownwardAPIVolumeSource: items defaultMode
    core.v1.EmptyDirVolumeSource: medium sizeLimit
    core.v1.EndpointAddress: ip hostname nodeName targetRef
    core.v1.EndpointPort: name port protocol appProtocol
    core.v1.EndpointSubset: addresses notReadyAddresses ports
    core.v1.Endpoints: kind apiVersion metadata subsets
    core.v1.EndpointsList: kind apiVersion metadata items
    core.v1.EnvFromSource: prefix configMapRef secretRef
    core.v1.EnvVar: name value valueFrom
    core.v1.EnvVarSource: fieldRef resourceFieldRef configMapKeyRef secretKeyRef fileKeyRef
    core.v1.EphemeralContainer: name image command args workingDir ports envFrom env resources resizePolicy
      restartPolicy restartPolicyRules volumeMounts volumeDevices livenessProbe readinessProbe startupProbe lifecycle
      terminationMessagePath terminationMessagePolicy imagePullPolicy securityContext stdin stdinOnce tty
      targetContainerName
    core.v1.EphemeralVolumeSource: volumeClaimTemplate
    core.v1.Event: kind apiVersion metadata involvedObject reason message source firstTimestamp lastTimestamp count type
      eventTime series action related reportingComponent reportingInstance
    core.v1.EventList: kind apiVersion metadata items
    core.v1.EventSeries: count lastObservedTime
    core.v1.EventSource: component host
    core.v1.EvictionResponder: name priority
    core.v1.ExecAction: command
    core.v1.FCVolumeSource: targetWWNs lun fsType readOnly wwids
    core.v1.FileKeySelector: volumeName path key optional
    core.v1.FlexPersistentVolumeSource: driver fsType secretRef readOnly options
    core.v1.FlexVolumeSource: driver fsType secretRef readOnly options
    core.v1.FlockerVolumeSource: datasetName datasetUUID
    core.v1.GCEPersistentDiskVolumeSource: pdName fsType partition readOnly
    core.v1.GRPCAction: port service
    core.v1.GitRepoVolumeSource: repository revision directory
    core.v1.GlusterfsPersistentVolumeSource: endpoints path readOnly endpointsNamespace
    core.v1.GlusterfsVolumeSource: endpoints path readOnly
    core.v1.HTTPGetAction: path port host scheme httpHeaders
    core.v1.HTTPHeader: name value
    core.v1.HostAlias: ip hostnames
    core.v1.HostIP: ip
    core.v1.HostPathVolumeSource: path type
    core.v1.ISCSIPersistentVolumeSource: targetPortal iqn lun iscsiInterface fsType readOnly portals chapAuthDiscovery
      chapAuthSession secretRef initiatorName
    core.v1.ISCSIVolumeSource: targetPortal iqn lun iscsiInterface fsType readOnly portals chapAuthDiscovery
      chapAuthSession secretRef initiatorName
    core.v1.ImageVolumeSource: reference pullPolicy
    core.v1.ImageVolumeStatus: imageRef
    core.v1.KeyToPath: key path mode
    core.v1.Lifecycle: postStart preStop
    core.v1.LifecycleHandler: exec httpGet tcpSocket sleep
    core.v1.LimitRange: kind apiVersion metadata spec
    core.v1.LimitRangeItem: type max min default defaultRequest maxLimitRequestRatio
    core.v1.LimitRangeList: kind apiVersion metadata items
    core.v1.LimitRangeSpec: limits
    core.v1.LinuxContainerUser: uid gid supplementalGroups
    core.v1.List: kind apiVersion metadata items
    core.v1.LoadBalancerIngress: ip hostname ipMode ports
    core.v1.LoadBalancerStatus: ingress
    core.v1.LocalObjectReference: name
    core.v1.LocalVolumeSource: path fsType
    core.v1.ModifyVolumeStatus: targetVolumeAttributesClassName status
    core.v1.NFSVolumeSource: server path readOnly
    core.v1.Namespace: kind apiVersion metadata spec status
    core.v1.NamespaceCondition: type status lastTransitionTime reason message
    core.v1.NamespaceList: kind apiVersion metadata items
    core.v1.NamespaceSpec: finalizers
    core.v1.NamespaceStatus: phase conditions
    core.v1.Node: kind apiVersion metadata spec status
    core.v1.NodeAddress: type address
    core.v1.NodeAffinity: requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution
    core.v1.NodeAllocatableMappedResources: name quantity
    core.v1.NodeAllocatableOverheadResources: name perPod perContainer
    core.v1.NodeAllocatableResourceClaimStatus: resourceClaimName containers mapping overhead
    core.v1.NodeCondition: type status lastHeartbeatTime lastTransitionTime reason message
    core.v1.NodeConfigSource: configMap
    core.v1.NodeConfigStatus: assigned active lastKnownGood error
    core.v1.NodeDaemonEndpoints: kubeletEndpoint
    core.v1.NodeFeatures: supplementalGroupsPolicy
    core.v1.NodeList: kind apiVersion metadata items
    core.v1.NodePodPreemptionPolicy: disableResizePreemption
    core.v1.NodeProxyOptions: kind apiVersion path
    core.v1.NodeRuntimeHandler: name features
    core.v1.NodeRuntimeHandlerFeatures: recursiveReadOnlyMounts userNamespaces
    core.v1.NodeSelector: nodeSelectorTerms
    core.v1.NodeSelectorRequirement: key operator values
    core.v1.NodeSelectorTerm: matchExpressions matchFields
    core.v1.NodeSpec: podCIDR podCIDRs providerID unschedulable taints configSource externalID
    core.v1.NodeStatus: capacity allocatable phase conditions addresses daemonEndpoints nodeInfo images volumesInUse
      volumesAttached config runtimeHandlers features declaredFeatures
    core.v1.NodeSwapStatus: capacity
    core.v1.NodeSystemInfo: machineID systemUUID bootID kernelVersion osImage containerRuntimeVersion kubeletVersion
      kubeProxyVersion operatingSystem architecture swap runningInUserNamespace
    core.v1.ObjectFieldSelector: apiVersion fieldPath
    core.v1.ObjectReference: kind namespace name uid apiVersion resourceVersion fieldPath
    core.v1.PersistentVolume: kind apiVersion metadata spec status
    core.v1.PersistentVolumeClaim: kind apiVersion metadata spec status
    core.v1.PersistentVolumeClaimCondition: type status lastProbeTime lastTransitionTime reason message
    core.v1.PersistentVolumeClaimList: kind apiVersion metadata items
    core.v1.PersistentVolumeClaimSpec: accessModes selector resources volumeName storageClassName volumeMode dataSource
      dataSourceRef volumeAttributesClassName
    core.v1.PersistentVolumeClaimStatus: phase accessModes capacity conditions allocatedResources
      allocatedResourceStatuses currentVolumeAttributesClassName modifyVolumeStatus
    core.v1.PersistentVolumeClaimTemplate: metadata spec
    core.v1.PersistentVolumeClaimVolumeSource: claimName readOnly
    core.v1.PersistentVolumeList: kind apiVersion metadata items
    core.v1.PersistentVolumeSpec: capacity gcePersistentDisk awsElasticBlockStore hostPath glusterfs nfs rbd iscsi
      cinder cephfs fc flocker flexVolume azureFile vsphereVolume quobyte azureDisk photonPersistentDisk portworxVolume
      scaleIO local storageos csi accessModes claimRef persistentVolumeReclaimPolicy storageClassName mountOptions
      volumeMode nodeAffinity volumeAttributesClassName
    core.v1.PersistentVolumeStatus: phase message reason lastPhaseTransitionTime
    core.v1.PhotonPersistentDiskVolumeSource: pdID fsType
    core.v1.Pod: kind apiVersion metadata spec status
    core.v1.PodAffinity: requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution
    core.v1.PodAffinityTerm: labelSelector namespaces topologyKey namespaceSelector matchLabelKeys mismatchLabelKeys
    core.v1.PodAntiAffinity: requiredDuringSchedulingIgnoredDuringExecution
      preferredDuringSchedulingIgnoredDuringExecution
    core.v1.PodAttachOptions: kind apiVersion stdin stdout stderr tty container
    core.v1.PodCertificateProjection: signerName keyType maxExpirationSeconds credentialBundlePath keyPath
      certificateChainPath userAnnotations
    core.v1.PodCondition: type observedGeneration status lastProbeTime lastTransitionTime reason message
    core.v1.PodDNSConfig: nameservers searches options
    core.v1.PodDNSConfigOption: name value
    core.v1.PodExecOptions: kind apiVersion stdin stdout stderr tty container command
    core.v1.PodExtendedResourceClaimStatus: requestMappings resourceClaimName
    core.v1.PodIP: ip
    core.v1.PodList: kind apiVersion metadata items
    core.v1.PodLogOptions: kind apiVersion container follow previous sinceSeconds sinceTime timestamps tailLines
      limitBytes insecureSkipTLSVerifyBackend
    core.v1.PodOS: name
    core.v1.PodPortForwardOptions: kind apiVersion ports
    core.v1.PodProxyOptions: kind apiVersion path
    core.v1.PodReadinessGate: conditionType
    core.v1.PodResourceClaim: name resourceClaimName resourceClaimTemplateName
    core.v1.PodResourceClaimStatus: name resourceClaimName
    core.v1.PodSchedulingGate: name
    core.v1.PodSchedulingGroup: podGroupName
    core.v1.PodSecurityContext: seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot supplementalGroups
      supplementalGroupsPolicy fsGroup sysctls fsGroupChangePolicy seccompProfile appArmorProfile seLinuxChangePolicy
    core.v1.PodSpec: volumes initContainers containers ephemeralContainers restartPolicy terminationGracePeriodSeconds
      activeDeadlineSeconds dnsPolicy nodeSelector serviceAccountName serviceAccount automountServiceAccountToken
      nodeName hostNetwork hostPID hostIPC shareProcessNamespace securityContext imagePullSecrets hostname subdomain
      affinity schedulerName tolerations hostAliases priorityClassName priority dnsConfig readinessGates
      runtimeClassName enableServiceLinks preemptionPolicy overhead topologySpreadConstraints setHostnameAsFQDN os
      hostUsers schedulingGates resourceClaims resources hostnameOverride
    core.v1.PodStatus: observedGeneration phase conditions message reason nominatedNodeName hostIP hostIPs podIP podIPs
      startTime initContainerStatuses containerStatuses qosClass ephemeralContainerStatuses resize resourceClaimStatuses
      extendedResourceClaimStatus allocatedResources resources
    core.v1.PodTemplate: kind apiVersion metadata template
    core.v1.PodTemplateList: kind apiVersion metadata items
    core.v1.PodTemplateSpec: metadata spec
    core.v1.PodVolumeHealth: name healthConditions lastTransitionTime
    core.v1.PortStatus: port protocol error
    core.v1.PortworxVolumeSource: volumeID fsType readOnly
    core.v1.PreferredSchedulingTerm: weight preference
    core.v1.Probe: exec httpGet tcpSocket grpc initialDelaySeconds timeoutSeconds periodSeconds successThreshold
      failureThreshold terminationGracePeriodSeconds
    core.v1.ProjectedVolumeSource: sources defaultMode
    core.v1.QuobyteVolumeSource: registry volume readOnly user group tenant
    core.v1.RBDPersistentVolumeSource: monitors image fsType pool user keyring secretRef readOnly
    core.v1.RBDVolumeSource: monitors image fsType pool user keyring secretRef readOnly
    core.v1.RangeAllocation: kind apiVersion metadata range data
    core.v1.ReplicationController: kind apiVersion metadata spec status
    core.v1.ReplicationControllerCondition: type status lastTransitionTime reason message
    core.v1.ReplicationControllerList: kind apiVersion metadata items
    core.v1.ReplicationControllerSpec: replicas minReadySeconds selector template
    core.v1.ReplicationControllerStatus: replicas fullyLabeledReplicas readyReplicas availableReplicas
      observedGeneration conditions
    core.v1.ResourceClaim: name request
    core.v1.ResourceFieldSelector: containerName resource divisor
    core.v1.ResourceHealth: resourceID health message
    core.v1.ResourceQuota: kind apiVersion metadata spec status
    core.v1.ResourceQuotaList: kind apiVersion metadata items
    core.v1.ResourceQuotaSpec: hard scopes scopeSelector
    core.v1.ResourceQuotaStatus: hard used
    core.v1.ResourceRequirements: limits requests claims
    core.v1.ResourceStatus: name resources
    core.v1.SELinuxOptions: user role type level
    core.v1.ScaleIOPersistentVolumeSource: gateway system secretRef sslEnabled protectionDomain storagePool storageMode
      volumeName fsType readOnly
    core.v1.ScaleIOVolumeSource: gateway system secretRef sslEnabled protectionDomain storagePool storageMode volumeName
      fsType readOnly
    core.v1.ScopeSelector: matchExpressions
    core.v1.ScopedResourceSelectorRequirement: scopeName operator values
    core.v1.SeccompProfile: type localhostProfile
    core.v1.Secret: kind apiVersion metadata immutable data stringData type
    core.v1.SecretEnvSource: name optional
    core.v1.SecretKeySelector: name key optional
    core.v1.SecretList: kind apiVersion metadata items
    core.v1.SecretProjection: name items optional
    core.v1.SecretReference: name namespace
    core.v1.SecretVolumeSource: secretName items defaultMode optional
    core.v1.SecurityContext: capabilities privileged seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot
      readOnlyRootFilesystem allowPrivilegeEscalation procMount seccompProfile appArmorProfile
    core.v1.SerializedReference: kind apiVersion reference
    core.v1.Service: kind apiVersion metadata spec status
    core.v1.ServiceAccount: kind apiVersion metadata secrets imagePullSecrets automountServiceAccountToken
    core.v1.ServiceAccountList: kind apiVersion metadata items
    core.v1.ServiceAccountTokenProjection: audience expirationSeconds path
    core.v1.ServiceList: kind apiVersion metadata items
    core.v1.ServicePort: name protocol appProtocol port targetPort nodePort
    core.v1.ServiceProxyOptions: kind apiVersion path
    core.v1.ServiceSpec: ports selector clusterIP clusterIPs type externalIPs sessionAffinity loadBalancerIP
      loadBalancerSourceRanges externalName externalTrafficPolicy healthCheckNodePort publishNotReadyAddresses
      sessionAffinityConfig ipFamilies ipFamilyPolicy allocateLoadBalancerNodePorts loadBalancerClass
      internalTrafficPolicy trafficDistribution
    core.v1.ServiceStatus: loadBalancer conditions
    core.v1.SessionAffinityConfig: clientIP
    core.v1.SleepAction: seconds
    core.v1.StorageOSPersistentVolumeSource: volumeName volumeNamespace fsType readOnly secretRef
    core.v1.StorageOSVolumeSource: volumeName volumeNamespace fsType readOnly secretRef
    core.v1.Sysctl: name value
    core.v1.TCPSocketAction: port host
    core.v1.Taint: key value effect timeAdded
    core.v1.Toleration: key operator value effect tolerationSeconds
    core.v1.TopologySelectorLabelRequirement: key values
    core.v1.TopologySelectorTerm: matchLabelExpressions
    core.v1.TopologySpreadConstraint: maxSkew topologyKey whenUnsatisfiable labelSelector minDomains nodeAffinityPolicy
      nodeTaintsPolicy matchLabelKeys
    core.v1.TypedLocalObjectReference: apiGroup kind name
    core.v1.TypedObjectReference: apiGroup kind name
    core.v1.Volume: name hostPath emptyDir gcePersistentDisk awsElasticBlockStore gitRepo secret nfs iscsi glusterfs
      persistentVolumeClaim rbd flexVolume cinder cephfs flocker downwardAPI fc azureFile configMap vsphereVolume
      quobyte azureDisk photonPersistentDisk projected portworxVolume scaleIO storageos csi ephemeral image
    core.v1.VolumeDevice: name devicePath
    core.v1.VolumeHealthCondition: status reason message
    core.v1.VolumeHealthStatus: healthConditions lastTransitionTime
    core.v1.VolumeMount: name readOnly recursiveReadOnly mountPath subPath mountPropagation subPathExpr
    core.v1.VolumeMountStatus: name mountPath readOnly recursiveReadOnly
    core.v1.VolumeNodeAffinity: required
    core.v1.VolumeProjection: secret downwardAPI configMap serviceAccountToken clusterTrustBundle podCertificate
    core.v1.VolumeResourceRequirements: limits requests
    core.v1.VsphereVirtualDiskVolumeSource: volumePath fsType storagePolicyName storagePolicyID
    core.v1.WeightedPodAffinityTerm: weight podAffinityTerm
    core.v1.WindowsSecurityContextOptions: gmsaCredentialSpecName gmsaCredentialSpec runAsUserName hostProcess
    discovery.v1.Endpoint: addresses conditions hostname targetRef deprecatedTopology nodeName zone hints
    discovery.v1.EndpointConditions: ready serving terminating
    discovery.v1.EndpointHints: forZones forNodes
    discovery.v1.EndpointPort: name protocol port appProtocol
    discovery.v1.EndpointSlice: kind apiVersion metadata addressType endpoints ports
    discovery.v1.EndpointSliceList: kind apiVersion metadata items
    discovery.v1.ForNode: name
    discovery.v1.ForZone: name
    events.v1.Event: kind apiVersion metadata eventTime series reportingController reportingInstance action reason
      regarding related note type deprecatedSource deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedCount
    events.v1.EventList: kind apiVersion metadata items
    events.v1.EventSeries: count lastObservedTime
    flowcontrol.v1.ExemptPriorityLevelConfiguration: nominalConcurrencyShares lendablePercent
    flowcontrol.v1.FlowDistinguisherMethod: type
    flowcontrol.v1.FlowSchema: kind apiVersion metadata spec status
    flowcontrol.v1.FlowSchemaCondition: type status lastTransitionTime reason message
    flowcontrol.v1.FlowSchemaList: kind apiVersion metadata items
    flowcontrol.v1.FlowSchemaSpec: priorityLevelConfiguration matchingPrecedence distinguisherMethod rules
    flowcontrol.v1.FlowSchemaStatus: conditions
    flowcontrol.v1.GroupSubject: name
    flowcontrol.v1.LimitResponse: type queuing
    flowcontrol.v1.LimitedPriorityLevelConfiguration: nominalConcurrencyShares limitResponse lendablePercent
      borrowingLimitPercent
    flowcontrol.v1.NonResourcePolicyRule: verbs nonResourceURLs
    flowcontrol.v1.PolicyRulesWithSubjects: subjects resourceRules nonResourceRules
    flowcontrol.v1.PriorityLevelConfiguration: kind apiVersion metadata spec status
    flowcontrol.v1.PriorityLevelConfigurationCondition: type status lastTransitionTime reason message
    flowcontrol.v1.PriorityLevelConfigurationList: kind apiVersion metadata items
    flowcontrol.v1.PriorityLevelConfigurationReference: name
    flowcontrol.v1.PriorityLevelConfigurationSpec: type limited exempt
    flowcontrol.v1.PriorityLevelConfigurationStatus: conditions
    flowcontrol.v1.QueuingConfiguration: queues handSize queueLengthLimit
    flowcontrol.v1.ResourcePolicyRule: verbs apiGroups resources clusterScope namespaces
    flowcontrol.v1.ServiceAccountSubject: namespace name
    flowcontrol.v1.Subject: kind user group serviceAccount
    flowcontrol.v1.UserSubject: name
    meta.v1.APIGroup: kind apiVersion name versions preferredVersion serverAddressByClientCIDRs
    meta.v1.APIGroupList: kind apiVersion groups
    meta.v1.APIResource: name singularName namespaced group version kind verbs shortNames categories storageVersionHash
    meta.v1.APIResourceList: kind apiVersion groupVersion resources
    meta.v1.APIVersions: kind apiVersion versions serverAddressByClientCIDRs
    meta.v1.ApplyOptions: kind apiVersion dryRun force fieldManager
    meta.v1.Condition: type status observedGeneration lastTransitionTime reason message
    meta.v1.CreateOptions: kind apiVersion dryRun fieldManager fieldValidation
    meta.v1.DeleteOptions: kind apiVersion gracePeriodSeconds preconditions orphanDependents propagationPolicy dryRun
      ignoreStoreReadErrorWithClusterBreakingPotential
    meta.v1.FieldSelectorRequirement: key operator values
    meta.v1.GetOptions: kind apiVersion resourceVersion
    meta.v1.GroupResource: group resource
    meta.v1.GroupVersionForDiscovery: groupVersion version
    meta.v1.GroupVersionKind: group version kind
    meta.v1.GroupVersionResource: group version resource
    meta.v1.LabelSelector: matchLabels matchExpressions
    meta.v1.LabelSelectorRequirement: key operator values
    meta.v1.List: kind apiVersion metadata items
    meta.v1.ListMeta: selfLink resourceVersion continue remainingItemCount
    meta.v1.ListOptions: kind apiVersion labelSelector fieldSelector watch allowWatchBookmarks resourceVersion
      resourceVersionMatch timeoutSeconds limit continue sendInitialEvents
    meta.v1.ManagedFieldsEntry: manager operation apiVersion time fieldsType fieldsV1 subresource
    meta.v1.ObjectMeta: name generateName namespace selfLink uid resourceVersion generation creationTimestamp
      deletionTimestamp deletionGracePeriodSeconds labels annotations ownerReferences finalizers managedFields
    meta.v1.OwnerReference: apiVersion kind name uid controller blockOwnerDeletion
    meta.v1.PartialObjectMetadata: kind apiVersion metadata
    meta.v1.PartialObjectMetadataList: kind apiVersion metadata items
    meta.v1.PatchOptions: kind apiVersion dryRun force fieldManager fieldValidation
    meta.v1.Preconditions: uid resourceVersion
    meta.v1.ServerAddressByClientCIDR: clientCIDR serverAddress
    meta.v1.ShardInfo: selector
    meta.v1.Status: kind apiVersion metadata status message reason details code
    meta.v1.StatusCause: reason message field
    meta.v1.StatusDetails: name group kind uid causes retryAfterSeconds
    meta.v1.Table: kind apiVersion metadata columnDefinitions rows
    meta.v1.TableColumnDefinition: name type format description priority
    meta.v1.TableOptions: kind apiVersion includeObject
    meta.v1.TableRow: cells conditions object
    meta.v1.TableRowCondition: type status reason message
    meta.v1.UpdateOptions: kind apiVersion dryRun fieldManager fieldValidation
    meta.v1.WatchEvent: type object
    networking.v1.HTTPIngressPath: path pathType backend
    networking.v1.HTTPIngressRuleValue: paths
    networking.v1.IPAddress: kind apiVersion metadata spec
    networking.v1.IPAddressList: kind apiVersion metadata items
    networking.v1.IPAddressSpec: parentRef
    networking.v1.IPBlock: cidr except
    networking.v1.Ingress: kind apiVersion metadata spec status
    networking.v1.IngressBackend: service resource
    networking.v1.IngressClass: kind apiVersion metadata spec
    networking.v1.IngressClassList: kind apiVersion metadata items
    networking.v1.IngressClassParametersReference: apiGroup kind name scope namespace
    networking.v1.IngressClassSpec: controller parameters
    networking.v1.IngressList: kind apiVersion metadata items
    networking.v1.IngressLoadBalancerIngress: ip hostname ports
    networking.v1.IngressLoadBalancerStatus: ingress
    networking.v1.IngressPortStatus: port protocol error
    networking.v1.IngressRule: host http
    networking.v1.IngressServiceBackend: name port
    networking.v1.IngressSpec: ingressClassName defaultBackend tls rules
    networking.v1.IngressStatus: loadBalancer
    networking.v1.IngressTLS: hosts secretName
    networking.v1.NetworkPolicy: kind apiVersion metadata spec
    networking.v1.NetworkPolicyEgressRule: ports to
    networking.v1.NetworkPolicyIngressRule: ports from
    networking.v1.NetworkPolicyList: kind apiVersion metadata items
    networking.v1.NetworkPolicyPeer: podSelector namespaceSelector ipBlock
    networking.v1.NetworkPolicyPort: protocol port endPort
    networking.v1.NetworkPolicySpec: podSelector ingress egress policyTypes
    networking.v1.ParentReference: group resource namespace name
    networking.v1.ServiceBackendPort: name number
    networking.v1.ServiceCIDR: kind apiVersion metadata spec status
    networking.v1.ServiceCIDRList: kind apiVersion metadata items
    networking.v1.ServiceCIDRSpec: cidrs
    networking.v1.ServiceCIDRStatus: conditions
    node.v1.Overhead: podFixed
    node.v1.RuntimeClass: kind apiVersion metadata handler overhead scheduling
    node.v1.RuntimeClassList: kind apiVersion metadata items
    node.v1.Scheduling: nodeSelector tolerations
    policy.v1.Eviction: kind apiVersion metadata deleteOptions
    policy.v1.PodDisruptionBudget: kind apiVersion metadata spec status
    policy.v1.PodDisruptionBudgetList: kind apiVersion metadata items
    policy.v1.PodDisruptionBudgetSpec: minAvailable selector maxUnavailable unhealthyPodEvictionPolicy
    policy.v1.PodDisruptionBudgetStatus: observedGeneration disruptedPods disruptionsAllowed currentHealthy
      desiredHealthy expectedPods conditions
    rbac.v1.AggregationRule: clusterRoleSelectors
    rbac.v1.ClusterRole: kind apiVersion metadata rules aggregationRule
    rbac.v1.ClusterRoleBinding: kind apiVersion metadata subjects roleRef
    rbac.v1.ClusterRoleBindingList: kind apiVersion metadata items
    rbac.v1.ClusterRoleList: kind apiVersion metadata items
    rbac.v1.PolicyRule: verbs apiGroups resources resourceNames nonResourceURLs
    rbac.v1.Role: kind apiVersion metadata rules
    rbac.v1.RoleBinding: kind apiVersion metadata subjects roleRef
    rbac.v1.RoleBindingList: kind apiVersion metadata items
    rbac.v1.RoleList: kind apiVersion metadata items
    rbac.v1.RoleRef: apiGroup kind name
    rbac.v1.Subject: kind apiGroup name namespace
    resource.v1.AllocatedDeviceStatus: driver pool device shareID conditions data networkData
    resource.v1.AllocationResult: devices nodeSelector allocationTimestamp
    resource.v1.CELDeviceSelector: expression
    resource.v1.CapacityRequestPolicy: default validValues validRange
    resource.v1.CapacityRequestPolicyRange: min max step
    resource.v1.CapacityRequirements: requests
    resource.v1.Counter: value
    resource.v1.CounterSet: name counters
    resource.v1.Device: name attributes capacity consumesCounters nodeName nodeSelector allNodes taints bindsToNode
      bindingConditions bindingFailureConditions allowMultipleAllocations
    resource.v1.DeviceAllocationConfiguration: source requests opaque
    resource.v1.DeviceAllocationResult: results config
    resource.v1.DeviceAttribute: int bool string version
    resource.v1.DeviceCapacity: value requestPolicy
    resource.v1.DeviceClaim: requests constraints config
    resource.v1.DeviceClaimConfiguration: requests opaque
    resource.v1.DeviceClass: kind apiVersion metadata spec
    resource.v1.DeviceClassConfiguration: opaque
    resource.v1.DeviceClassList: kind apiVersion metadata items
    resource.v1.DeviceClassSpec: selectors config extendedResourceName
    resource.v1.DeviceConstraint: requests matchAttribute distinctAttribute
    resource.v1.DeviceCounterConsumption: counterSet counters
    resource.v1.DeviceDerivedAttribute: name expression
    resource.v1.DeviceRequest: name exactly firstAvailable
    resource.v1.DeviceRequestAllocationResult: request driver pool device adminAccess tolerations bindingConditions
      bindingFailureConditions shareID consumedCapacity
    resource.v1.DeviceSelector: cel
    resource.v1.DeviceSubRequest: name deviceClassName selectors allocationMode count tolerations capacity
    resource.v1.DeviceTaint: key value effect timeAdded
    resource.v1.DeviceTaintRule: kind apiVersion metadata spec status
    resource.v1.DeviceTaintRuleList: kind apiVersion metadata items
    resource.v1.DeviceTaintRuleSpec: deviceSelector taint
    resource.v1.DeviceTaintRuleStatus: conditions
    resource.v1.DeviceTaintSelector: driver pool device
    resource.v1.DeviceToleration: key operator value effect tolerationSeconds
    resource.v1.ExactDeviceRequest: deviceClassName selectors allocationMode count adminAccess tolerations capacity
    resource.v1.NetworkDeviceData: interfaceName ips hardwareAddress
    resource.v1.NodeAllocatableMapping: capacityKey capacityMultiplier deviceMultiplier
    resource.v1.NodeAllocatableOverhead: perPod perContainer
    resource.v1.NodeAllocatableResource: mapping overhead
    resource.v1.OpaqueDeviceConfiguration: driver parameters
    resource.v1.ResourceClaim: kind apiVersion metadata spec status
    resource.v1.ResourceClaimConsumerReference: apiGroup resource name uid
    resource.v1.ResourceClaimList: kind apiVersion metadata items
    resource.v1.ResourceClaimSpec: devices
    resource.v1.ResourceClaimStatus: allocation reservedFor devices
    resource.v1.ResourceClaimTemplate: kind apiVersion metadata spec
    resource.v1.ResourceClaimTemplateList: kind apiVersion metadata items
    resource.v1.ResourceClaimTemplateSpec: metadata spec
    resource.v1.ResourcePool: name generation resourceSliceCount
    resource.v1.ResourceSlice: kind apiVersion metadata spec
    resource.v1.ResourceSliceList: kind apiVersion metadata items
    resource.v1.ResourceSliceSpec: driver pool nodeName nodeSelector allNodes devices perDeviceNodeSelection
      sharedCounters
    scheduling.v1.PriorityClass: kind apiVersion metadata value globalDefault description preemptionPolicy
    scheduling.v1.PriorityClassList: kind apiVersion metadata items
    scheduling.v1alpha3.TopologyConstraint: key
    scheduling.v1alpha3.WorkloadPodGroupDisruptionMode: single all
    scheduling.v1alpha3.WorkloadPodGroupGangSchedulingPolicy: minCount
    scheduling.v1alpha3.WorkloadPodGroupResourceClaim: name resourceClaimName resourceClaimTemplateName
    scheduling.v1alpha3.WorkloadPodGroupSchedulingConstraints: topology
    scheduling.v1alpha3.WorkloadPodGroupSchedulingPolicy: basic gang
    storage.v1.CSIDriver: kind apiVersion metadata spec
    storage.v1.CSIDriverList: kind apiVersion metadata items
    storage.v1.CSIDriverSpec: attachRequired podInfoOnMount volumeLifecycleModes storageCapacity fsGroupPolicy
      tokenRequests requiresRepublish seLinuxMount nodeAllocatableUpdatePeriodSeconds serviceAccountTokenInSecrets
      preventPodSchedulingIfMissing
    storage.v1.CSINode: kind apiVersion metadata spec status
    storage.v1.CSINodeDriver: name nodeID topologyKeys allocatable
    storage.v1.CSINodeList: kind apiVersion metadata items
    storage.v1.CSINodeSpec: drivers
    storage.v1.CSIStorageCapacity: kind apiVersion metadata nodeTopology storageClassName capacity maximumVolumeSize
    storage.v1.CSIStorageCapacityList: kind apiVersion metadata items
    storage.v1.StorageClass: kind apiVersion metadata provisioner parameters reclaimPolicy mountOptions
      allowVolumeExpansion volumeBindingMode allowedTopologies
    storage.v1.StorageClassList: kind apiVersion metadata items
    storage.v1.StorageHealth: name healthConditions
    storage.v1.StorageHealthCondition: status reason message accessMode volumeMode lastTransitionTime
    storage.v1.TokenRequest: audience expirationSeconds
    storage.v1.VolumeAttachment: kind apiVersion metadata spec status
    storage.v1.VolumeAttachmentList: kind apiVersion metadata items
    storage.v1.VolumeAttachmentSource: persistentVolumeName inlineVolumeSpec
    storage.v1.VolumeAttachmentSpec: attacher source nodeName
    storage.v1.VolumeAttachmentStatus: attached attachmentMetadata attachError detachError
    storage.v1.VolumeAttributesClass: kind apiVersion metadata driverName parameters
    storage.v1.VolumeAttributesClassList: kind apiVersion metadata items
    storage.v1.VolumeError: time message errorCode
    storage.v1.VolumeNodeResources: count
    storagemigration.v1.StorageVersionMigration: kind apiVersion metadata spec status
    storagemigration.v1.StorageVersionMigrationList: kind apiVersion metadata items
    storagemigration.v1.StorageVersionMigrationSpec: resource
    storagemigration.v1.StorageVersionMigrationStatus: conditions resourceVersion
