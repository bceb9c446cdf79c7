/** `kubectl explain` descriptions of the smaller core/v1 and meta/v1 types, in the format that `text.ts` parses. */
export const core = () => `
@core.v1
Binding: Puts a pod on a node.
 target The node.
ComponentStatus: Whether a part of the control plane is well. Nothing uses it any more.
ComponentCondition
 error Why it is not well.
PodTemplate: A template for pods, kept by itself.
ConfigMapNodeConfigSource
 resourceVersion The version that is meant.
 kubeletConfigKey The key that has the configuration.
ContainerExtendedResourceRequest
 containerName The container that asks.
 resourceName What it asks for.
 requestName Which request of the claim stands for it.
ContainerImage
 names The names that it is known by.
 sizeBytes How large it is.
ContainerRestartRule
 action Restart is the only one.
 exitCodes For which exit codes.
ContainerRestartRuleOnExitCodes
 operator In or NotIn.
 values The exit codes.
ContainerStatus
 allocatedResourcesStatus How its devices and other resources are.
 stopSignal The signal that it is stopped with.
ContainerUser
 linux On Linux.
LinuxContainerUser
 uid The id of the user that its first process has.
 gid The id of that user's group.
 supplementalGroups Further groups of it.
DaemonEndpoint
 Port The port.
Endpoints
 subsets The addresses, with their ports.
EndpointSubset
 addresses Those that are ready.
 notReadyAddresses Those that are not ready.
 ports The ports that all of them have.
EndpointAddress
 ip The address.
 hostname A name for it in DNS.
 nodeName The node that it is at.
 targetRef What has this address, most often a pod.
EndpointPort
 name Its name, that of the service's port.
 port The port.
 protocol TCP, UDP or SCTP.
 appProtocol What is spoken on it, such as kubernetes.io/h2c.
EphemeralContainer
 ports It can have none.
 envFrom ConfigMaps and Secrets whose keys become environment variables.
 resources It can have none of its own.
 livenessProbe It can have none.
 readinessProbe It can have none.
 startupProbe It can have none.
 imagePullPolicy When the image is pulled: Always, IfNotPresent or Never.
 securityContext Security settings of the container.
EventSeries
 count How often it happened.
 lastObservedTime When it happened last.
EventSource
 component Who tells it.
 host The node from which it is told.
EvictionResponder
 name Who is asked before the pod is evicted, as DOMAIN/NAME.
 priority The highest is asked first.
FileKeySelector
 volumeName The volume that has the file.
 path Where the file is in it.
 key Which of its variables.
 optional Whether the file or the key may be missing.
GRPCAction
 mode Plaintext, or TLS without a look at the certificate.
HTTPGetAction
 protocol What is spoken; HTTP/1.1 without it.
NodeAllocatableMappedResources
 name The resource, such as cpu.
 quantity How much the claim has of it.
NodeAllocatableOverheadResources
 name The resource, such as memory.
 perPod How much each pod needs beside.
 perContainer How much each container with the device needs beside.
NodeAllocatableResourceClaimStatus
 resourceClaimName The claim whose devices take from the node's resources.
 containers The containers that use it.
 mapping What its devices are made of.
 overhead What its devices need beside.
NodeConfigSource
 configMap A ConfigMap. Kubelets do not read it any more.
NodeConfigStatus
 assigned The configuration that it is to have.
 active The configuration that it has.
 lastKnownGood The configuration that it falls back to.
 error Why it does not have the one that it should.
NodeDaemonEndpoints
 kubeletEndpoint Where the kubelet listens.
NodeFeatures
 supplementalGroupsPolicy Whether its runtime knows the policy for groups of containers.
NodePodPreemptionPolicy
 disableResizePreemption Who has asked that no pod ends so that another can grow.
NodeProxyOptions PodProxyOptions ServiceProxyOptions: How a request is passed on.
 path The path of the request, from there on.
NodeRuntimeHandler
 name Its name; empty for the default.
 features What it can do.
NodeRuntimeHandlerFeatures
 recursiveReadOnlyMounts Whether mounts inside of a read-only one can be read-only, too.
 userNamespaces Whether pods can have users of their own.
NodeSpec
 configSource Where the kubelet's configuration is. Nothing reads it any more.
 externalID An id that nothing uses any more.
 podPreemptionPolicy For what pods may end here, so that others have room.
NodeStatus
 phase Nothing sets it any more.
 config The kubelet's configuration, when it came from the API.
 runtimeHandlers The container runtimes that pods can ask for.
 features What the container runtime can do.
 declaredFeatures Features that the node says it has.
NodeSwapStatus
 capacity How much there is, in bytes.
NodeSystemInfo
 machineID The id that the operating system gave the machine.
 systemUUID The id that the hardware has.
 bootID Changes whenever the machine starts.
 kernelVersion The version of the kernel.
 osImage Which operating system it is, with its version.
 containerRuntimeVersion The container runtime, with its version.
 kubeletVersion The version of the kubelet.
 kubeProxyVersion Not filled in any more.
 operatingSystem linux or windows.
 architecture Of the processor, such as amd64.
 swap Its swap space.
 runningInUserNamespace Whether the kubelet is without root's power over the machine.
PodExtendedResourceClaimStatus
 requestMappings Which container asked for which device.
 resourceClaimName The claim that was made for the pod.
PodPortForwardOptions: Which ports are forwarded.
 ports The ports of the pod.
PodExecOptions: How a command is run in a container.
PodAttachOptions: How somebody attaches to a container.
PodResourceClaimStatus
 name The claim, as the pod names it.
 resourceClaimName The ResourceClaim that it is; none when there was no need.
PodSchedulingGroup
 podGroupName The PodGroup that the pod is scheduled with.
PodSpec
 schedulingGroup With which others it is scheduled.
 evictionResponders Who is asked before it is evicted.
PodStatus
 extendedResourceClaimStatus The claim for devices that it asked for by the name of a resource.
 allocatedResources What the node has set aside for it.
 resources Requests and limits of the whole pod, as they hold.
 nodeAllocatableResourceClaimStatuses What its claims take from the node's resources.
 volumeHealth What its node says is wrong with its volumes.
PortStatus
 port The port.
 protocol TCP, UDP or SCTP.
 error Why the port does not work, in a word.
ReplicationControllerSpec
 replicas How many pods are wanted.
 minReadySeconds Seconds a pod must be ready before it counts as available.
 selector Which pods belong to it, by label.
 template What its pods look like.
ReplicationControllerStatus
 replicas How many pods there are.
 fullyLabeledReplicas How many have all labels of the template.
 readyReplicas How many are ready.
 availableReplicas How many are available.
ResourceClaim
 name The claim, as the pod names it.
 request One request of it; all without it.
ResourceHealth
 resourceID Which device it is.
 health Healthy, Unhealthy or Unknown.
ResourceStatus
 name The resource.
 resources How each device of it is.
ScopeSelector
 matchExpressions What must hold, all of it.
ScopedResourceSelectorRequirement
 scopeName The scope, such as PriorityClass.
 operator In, NotIn, Exists or DoesNotExist.
 values The values, for In and NotIn.
TopologySelectorLabelRequirement
 key The key of the label.
 values Values that it may have.
TopologySelectorTerm
 matchLabelExpressions Labels that must fit, all of them.
TypedLocalObjectReference TypedObjectReference
 apiGroup The group of its kind; empty for core.
WindowsSecurityContextOptions
 gmsaCredentialSpecName The GMSA credential spec, by name.
 gmsaCredentialSpec The same, written out.
 runAsUserName The user that its processes run as.
 hostProcess Whether it runs outside of a container, as a process of the node.
@meta
DeleteOptions: How something is deleted.
 orphanDependents The old form of propagationPolicy.
 ignoreStoreReadErrorWithClusterBreakingPotential Deletes an object that can not be read any more, without its finalizers.
FieldSelectorRequirement
 key The field.
 operator In, NotIn, Exists or DoesNotExist.
 values The values, for In and NotIn.
GroupResource
 group The group; empty for core.
 resource Its name in the plural.
ListMeta
 selfLink Not filled in any more.
 resourceVersion The version of the whole list; a watch can begin there.
 continue What to send for the next part of the list.
 remainingItemCount How many objects come after this part.
 shardInfo Which part of all objects the list is of.
ManagedFieldsEntry
 fieldsType The form of the field set; FieldsV1 is the only one.
ObjectMeta
 selfLink Not filled in any more.
Preconditions
 uid The uid that the object must have.
 resourceVersion The version that the object must have.
ShardInfo
 selector What the list was asked to hold.
Status: What became of a request.
 status Success or Failure.
 details More about it, for programs.
 code The status code of HTTP.
StatusCause
 field The field that it is about.
StatusDetails
 name The object.
 group The group of its kind.
 causes What was wrong, one by one.
 retryAfterSeconds When another try is worth it.
`
