/** `kubectl explain` descriptions of the smaller core/v1 and meta/v1 types, in the format that `text.ts` parses. */
export const core = () => `
@core.v1
Binding: Assigns a pod to a node.
 target The node to bind the pod to.
ComponentStatus: Health of a control plane component. Deprecated.
ComponentCondition
 error Error from the component's health check.
PodTemplate: A pod template stored as a standalone object.
ConfigMapNodeConfigSource
 resourceVersion Resource version of the ConfigMap.
 kubeletConfigKey ConfigMap key that holds the kubelet configuration.
ContainerExtendedResourceRequest
 containerName Name of the requesting container.
 resourceName Name of the extended resource.
 requestName The corresponding request in the ResourceClaim.
ContainerImage
 names Tags and digests that refer to the image.
 sizeBytes Image size, in bytes.
ContainerRestartRule
 action Action to take when the rule matches, such as Restart.
 exitCodes Exit codes that trigger the rule.
ContainerRestartRuleOnExitCodes
 operator In or NotIn.
 values Exit codes to compare with.
ContainerStatus
 allocatedResourcesStatus Health of the container's devices and other allocated resources.
 stopSignal Signal used to stop the container.
ContainerUser
 linux User identity in a Linux container.
LinuxContainerUser
 uid UID of the container's first process.
 gid Primary GID of the container's first process.
 supplementalGroups Additional GIDs of the container's first process.
DaemonEndpoint
 Port The port number.
Endpoints
 subsets Sets of addresses that share the same ports.
EndpointSubset
 addresses Addresses that are ready for traffic.
 notReadyAddresses Addresses that are not ready for traffic.
 ports Ports exposed on every address.
EndpointAddress
 ip IP address of the endpoint.
 hostname DNS hostname of the endpoint.
 nodeName Node that hosts the endpoint.
 targetRef Object behind the address, usually a pod.
EndpointPort
 name Name of the corresponding Service port.
 port The port number.
 protocol TCP, UDP or SCTP.
 appProtocol Application protocol, such as kubernetes.io/h2c.
EphemeralContainer
 ports Must be unset in an ephemeral container.
 envFrom ConfigMaps and Secrets whose keys become environment variables.
 resources Must be unset in an ephemeral container.
 livenessProbe Must be unset in an ephemeral container.
 readinessProbe Must be unset in an ephemeral container.
 startupProbe Must be unset in an ephemeral container.
 imagePullPolicy When the image is pulled: Always, IfNotPresent or Never.
 securityContext Security settings of the container.
EventSeries
 count Number of occurrences so far.
 lastObservedTime When the event last occurred.
EventSource
 component Component that reported the event.
 host Node that the event was reported from.
EvictionResponder
 name Responder consulted before the pod is evicted, as DOMAIN/NAME.
 priority Responders with a higher priority are consulted first.
FileKeySelector
 volumeName Volume that contains the env file.
 path Path of the file within the volume.
 key Variable to read from the file.
 optional Whether the file or the key may be missing.
GRPCAction
 mode Plaintext, or TLS without certificate verification.
HTTPGetAction
 protocol HTTP version of the request. HTTP/1.1 is used if unset.
NodeAllocatableMappedResources
 name Resource name, such as cpu.
 quantity Amount allocated through the claim.
NodeAllocatableOverheadResources
 name Resource name, such as memory.
 perPod Overhead per pod.
 perContainer Overhead per container that uses the device.
NodeAllocatableResourceClaimStatus
 resourceClaimName ResourceClaim whose devices consume node allocatable resources.
 containers Containers that use the claim.
 mapping Node resources that the devices represent.
 overhead Node resources that the devices need as overhead.
NodeConfigSource
 configMap Deprecated ConfigMap reference that kubelets no longer read.
NodeConfigStatus
 assigned Configuration assigned to the kubelet.
 active Configuration that the kubelet is using.
 lastKnownGood Configuration that the kubelet falls back to.
 error Why the assigned configuration is not active.
NodeDaemonEndpoints
 kubeletEndpoint Where the kubelet listens.
NodeFeatures
 supplementalGroupsPolicy Whether the container runtime supports supplementalGroupsPolicy.
NodePodPreemptionPolicy
 disableResizePreemption Owners that have disabled preemption for in-place pod resizes on this node.
NodeProxyOptions PodProxyOptions ServiceProxyOptions: Options for a request to the proxy subresource.
 path URL path to request from the proxy target.
NodeRuntimeHandler
 name Handler name; empty for the default handler.
 features Features that the handler supports.
NodeRuntimeHandlerFeatures
 recursiveReadOnlyMounts Whether the handler supports recursive read-only mounts.
 userNamespaces Whether the handler supports user namespaces.
NodeSpec
 configSource Source of the dynamic kubelet configuration. Deprecated and ignored.
 externalID Deprecated node ID that is no longer used.
 podPreemptionPolicy Controls pod preemption on this node.
NodeStatus
 phase Deprecated and no longer set.
 config Status of the dynamic kubelet configuration.
 runtimeHandlers Runtime handlers available on the node.
 features Features that the container runtime supports.
 declaredFeatures Features that the node declares support for.
NodeSwapStatus
 capacity Total swap space, in bytes.
NodeSystemInfo
 machineID Machine ID assigned by the operating system.
 systemUUID UUID reported by the hardware.
 bootID ID that changes on every boot.
 kernelVersion The version of the kernel.
 osImage Name and version of the operating system.
 containerRuntimeVersion Name and version of the container runtime.
 kubeletVersion The version of the kubelet.
 kubeProxyVersion Deprecated; do not rely on this value.
 operatingSystem linux or windows.
 architecture CPU architecture, such as amd64.
 swap Swap space of the node.
 runningInUserNamespace Whether the kubelet runs in a user namespace (rootless mode).
PodExtendedResourceClaimStatus
 requestMappings Maps the containers' extended resources to requests in the claim.
 resourceClaimName ResourceClaim generated for the pod.
PodPortForwardOptions: Options for forwarding ports to a pod.
 ports Pod ports to forward.
PodExecOptions: Options for running a command in a container.
PodAttachOptions: Options for attaching to a running container.
PodResourceClaimStatus
 name Name of the entry in the pod's spec.resourceClaims.
 resourceClaimName ResourceClaim generated for the pod. Unset if none was needed.
PodSchedulingGroup
 podGroupName The PodGroup that the pod is scheduled with.
PodSpec
 schedulingGroup The group that the pod is scheduled with.
 evictionResponders Responders consulted before the pod is evicted.
PodStatus
 extendedResourceClaimStatus The ResourceClaim that backs the pod's extended resource requests.
 allocatedResources Resources that the node has allocated to the pod.
 resources Pod-level requests and limits currently in effect.
 nodeAllocatableResourceClaimStatuses Node allocatable resources consumed by the pod's claims.
 volumeHealth Volume health problems reported by the pod's node.
PortStatus
 port The port number.
 protocol TCP, UDP or SCTP.
 error Problem with the port, as a CamelCase code.
ReplicationControllerSpec
 replicas Desired number of pods. Defaults to 1.
 minReadySeconds Seconds a pod must be ready before it counts as available.
 selector Labels that select the managed pods.
 template Template for new pods.
ReplicationControllerStatus
 replicas Current number of pods.
 fullyLabeledReplicas Number of pods that have all the template's labels.
 readyReplicas Number of ready pods.
 availableReplicas Number of available pods.
ResourceClaim
 name Name of the entry in the pod's spec.resourceClaims.
 request Request within the claim to use. All requests if empty.
ResourceHealth
 resourceID Unique ID of the device.
 health Healthy, Unhealthy or Unknown.
ResourceStatus
 name Name of the resource.
 resources Health of each allocated device.
ScopeSelector
 matchExpressions Scope requirements, all of which must match.
ScopedResourceSelectorRequirement
 scopeName The quota scope, such as PriorityClass.
 operator In, NotIn, Exists or DoesNotExist.
 values Values for the In and NotIn operators.
TopologySelectorLabelRequirement
 key The topology label key.
 values Allowed values of the label.
TopologySelectorTerm
 matchLabelExpressions Label requirements, all of which must match.
TypedLocalObjectReference TypedObjectReference
 apiGroup API group of the referenced object; empty for the core group.
WindowsSecurityContextOptions
 gmsaCredentialSpecName Name of the GMSA credential spec.
 gmsaCredentialSpec Inline contents of the GMSA credential spec.
 runAsUserName Windows user that the container's processes run as.
 hostProcess Whether to run directly on the node as a HostProcess container.
@meta
DeleteOptions: Options for a delete request.
 orphanDependents Deprecated; use propagationPolicy.
 ignoreStoreReadErrorWithClusterBreakingPotential Force-deletes a corrupt object, bypassing its finalizers.
FieldSelectorRequirement
 key Path of the field to match.
 operator In, NotIn, Exists or DoesNotExist.
 values Values for the In and NotIn operators.
GroupResource
 group API group; empty for the core group.
 resource Plural resource name.
ListMeta
 selfLink Deprecated and no longer set.
 resourceVersion Resource version of the list, from which a watch can start.
 continue Token for requesting the next page of the list.
 remainingItemCount Number of items after this page.
 shardInfo The shard of the collection that this list covers.
ManagedFieldsEntry
 fieldsType Format of the field set; always FieldsV1.
ObjectMeta
 selfLink Deprecated and no longer set.
Preconditions
 uid The UID that the object must have.
 resourceVersion The resource version that the object must have.
ShardInfo
 selector The shard selector of the request.
Status: The outcome of an API request.
 status Success or Failure.
 details Machine-readable details of the outcome.
 code The HTTP status code.
StatusCause
 field Path of the field that caused the error.
StatusDetails
 name Name of the affected object.
 group API group of the affected object.
 causes Individual causes of the failure.
 retryAfterSeconds Seconds to wait before retrying.
`
