/** `kubectl explain` descriptions of workload types, in the format that `text.ts` parses. */
export const workloads = () => `
@apps.v1
ControllerRevision
 data Snapshot of the template at this revision.
 revision Revision number; the highest is the newest.
DeploymentSpec
 progressDeadlineSeconds Seconds without progress before the rollout is reported as stalled. Defaults to 600.
DeploymentStatus ReplicaSetStatus StatefulSetStatus
 replicas Current number of pods.
 updatedReplicas Number of pods with the latest template.
 readyReplicas Number of ready pods.
 availableReplicas Number of available pods.
 unavailableReplicas Number of pods that are missing or unavailable.
 terminatingReplicas Number of terminating pods.
 fullyLabeledReplicas Number of pods that have all the template's labels.
 collisionCount Number of hash collisions in generated revision names.
 currentReplicas Number of pods at currentRevision.
 currentRevision Revision of the pods that are not yet updated.
 updateRevision Revision that pods are updated to.
DaemonSetSpec
 updateStrategy How old pods are replaced by new ones.
DaemonSetStatus
 currentNumberScheduled Number of eligible nodes that run the daemon pod.
 numberMisscheduled Number of ineligible nodes that run the daemon pod.
 desiredNumberScheduled Number of nodes eligible for the daemon pod.
 numberReady Number of nodes whose daemon pod is ready.
 updatedNumberScheduled Number of nodes whose daemon pod has the latest template.
 numberAvailable Number of nodes whose daemon pod is available.
 numberUnavailable Number of eligible nodes without an available daemon pod.
 collisionCount Number of hash collisions in generated revision names.
DaemonSetUpdateStrategy StatefulSetUpdateStrategy
 type RollingUpdate (default), or OnDelete to update a pod only when it is deleted.
 rollingUpdate Settings for the RollingUpdate strategy.
DeploymentStrategy
 type RollingUpdate (default), or Recreate to terminate all old pods first.
 rollingUpdate Settings for the RollingUpdate strategy.
RollingUpdateDaemonSet RollingUpdateDeployment RollingUpdateStatefulSetStrategy
 maxUnavailable Number or percentage of pods that may be unavailable during an update.
 maxSurge Number or percentage of extra pods allowed during an update.
 partition Pods with an ordinal below this value keep the old template.
StatefulSetOrdinals
 start Ordinal of the first pod. Defaults to 0.
StatefulSetPersistentVolumeClaimRetentionPolicy
 whenDeleted What happens to PVCs when the StatefulSet is deleted: Retain (default) or Delete.
 whenScaled What happens to the PVCs of pods removed by a scale-down: Retain (default) or Delete.
StatefulSetSpec
 podManagementPolicy OrderedReady (default) to create and delete pods one at a time, or Parallel.
 updateStrategy How old pods are replaced by new ones.
 persistentVolumeClaimRetentionPolicy Whether PVCs are kept after a scale-down or deletion of the StatefulSet.
 ordinals How the pods are numbered.
@batch.v1
CronJobSpec
 schedule When to run Jobs, as a five-field cron expression.
 timeZone Time zone of the schedule, such as Europe/Berlin. Defaults to the control plane's time zone.
 startingDeadlineSeconds How many seconds late a Job may still start.
 concurrencyPolicy How to handle overlapping runs: Allow (default), Forbid or Replace.
 suspend Whether the creation of new Jobs is paused.
 jobTemplate Template for the Job of each run.
 successfulJobsHistoryLimit Number of successful Jobs to keep. Defaults to 3.
 failedJobsHistoryLimit Number of failed Jobs to keep. Defaults to 1.
CronJobStatus
 active References to the running Jobs.
 lastScheduleTime When a Job was last scheduled.
 lastSuccessfulTime When a Job last succeeded.
JobSchedulingConfiguration
 schedulingPolicy Whether pods are scheduled individually or as a gang.
 schedulingConstraints Topology constraints on the Job's pods.
 disruptionMode Whether pods may be disrupted individually or only together.
 resourceClaims Resource claims shared by the Job's pods.
JobSpec
 activeDeadlineSeconds Seconds the Job may be active before it is terminated and marked as failed.
 podFailurePolicy How pod failures are handled, by exit code or pod condition.
 successPolicy When an Indexed Job may succeed before all its indexes have.
 backoffLimitPerIndex Number of retries before an index fails.
 maxFailedIndexes Number of failed indexes tolerated before the Job fails.
 selector Label selector for the Job's pods. Generated unless manualSelector is true.
 manualSelector Whether you supply the selector instead of having it generated.
 ttlSecondsAfterFinished Seconds until a finished Job is deleted automatically.
 completionMode NonIndexed (default), or Indexed to give each pod a completion index.
 suspend Whether the Job is suspended. A suspended Job runs no pods.
 podReplacementPolicy When a pod is replaced: TerminatingOrFailed, or Failed to wait until it has terminated.
 managedBy Controller that manages the Job. Defaults to the built-in Job controller.
 scheduling How the Job's pods are scheduled as a group.
JobStatus
 startTime When the Job was started or last resumed.
 completionTime When the Job succeeded.
 active Number of pending or running pods.
 succeeded Number of succeeded pods.
 failed Number of failed pods.
 terminating Number of terminating pods.
 completedIndexes Indexes that have succeeded, such as 1,3-5.
 failedIndexes Indexes that have failed, such as 1,3-5.
 uncountedTerminatedPods Terminated pods not yet counted in succeeded or failed.
 ready Number of ready pods.
PodFailurePolicy
 rules Ordered rules; the first match applies.
PodFailurePolicyOnExitCodesRequirement
 containerName Container to check. All containers if unset.
 operator In or NotIn.
 values Exit codes to compare with.
PodFailurePolicyOnPodConditionsPattern
 type Pod condition type to match.
 status True, False or Unknown.
PodFailurePolicyRule
 action FailJob, FailIndex, Ignore or Count.
 onExitCodes Matches by container exit code.
 onPodConditions Matches by pod condition.
SuccessPolicy
 rules The Job succeeds once any of these rules is met.
SuccessPolicyRule
 succeededIndexes Indexes that must succeed, such as 1,3-5.
 succeededCount Number of indexes that must succeed.
UncountedTerminatedPods
 succeeded UIDs of the succeeded pods.
 failed UIDs of the failed pods.
@autoscaling.v1
Scale: The desired and current replica count of a scalable resource.
HorizontalPodAutoscaler: Adjusts a workload's replica count based on observed load.
CrossVersionObjectReference
 kind Kind of the referenced object.
HorizontalPodAutoscalerSpec
 scaleTargetRef The workload to scale.
 minReplicas Minimum number of replicas. Defaults to 1.
 maxReplicas Maximum number of replicas.
 targetCPUUtilizationPercentage Target average CPU usage, as a percentage of the pods' CPU requests.
HorizontalPodAutoscalerStatus
 lastScaleTime When the replica count was last changed.
 currentReplicas Current number of replicas.
 desiredReplicas Replica count last computed by the autoscaler.
 currentCPUUtilizationPercentage Average CPU usage, as a percentage of the pods' CPU requests.
ScaleSpec
 replicas Desired number of replicas.
ScaleStatus
 replicas Current number of replicas.
 selector Label selector for the pods, in string form.
@autoscaling.v2
CrossVersionObjectReference
 kind Kind of the referenced object.
ContainerResourceMetricSource ContainerResourceMetricStatus
 name Resource name, such as cpu.
 target Target value of the metric.
 current Current value of the metric.
 container Name of the container to measure.
ExternalMetricSource ExternalMetricStatus
 metric Metric name and selector.
 target Target value of the metric.
 current Current value of the metric.
HPAScalingPolicy
 type Pods for an absolute number, or Percent for a share of the current replicas.
 value Maximum change per period.
 periodSeconds Length of the period, in seconds.
HPAScalingRules
 stabilizationWindowSeconds Seconds of earlier recommendations to consider, to prevent flapping.
 selectPolicy Which policy applies: Max (default), Min, or Disabled for no scaling in this direction.
 policies Limits on the rate of scaling.
 tolerance Relative deviation from the target that does not trigger scaling.
HorizontalPodAutoscalerBehavior
 scaleUp Rules for scaling up.
 scaleDown Rules for scaling down.
HorizontalPodAutoscalerSpec
 scaleTargetRef The workload to scale.
 minReplicas Minimum number of replicas. Defaults to 1.
 maxReplicas Maximum number of replicas.
 metrics Metrics to scale on. The one that yields the most replicas wins.
 behavior Rate limits and stabilization for scaling up and down.
HorizontalPodAutoscalerStatus
 lastScaleTime When the replica count was last changed.
 currentReplicas Current number of replicas.
 desiredReplicas Replica count last computed by the autoscaler.
 currentMetrics Most recently observed metric values.
MetricIdentifier
 selector Label selector that narrows the metric.
MetricSpec MetricStatus
 type Metric source: Object, Pods, Resource, ContainerResource or External.
 object A metric of one object, such as an Ingress's request rate.
 pods A per-pod metric, averaged over the pods.
 resource CPU or memory usage of the pods.
 containerResource CPU or memory usage of one container in each pod.
 external A metric from outside the cluster.
MetricTarget
 type Utilization, Value or AverageValue.
 value Target total value.
 averageValue Target average value per pod.
 averageUtilization Target average usage, as a percentage of the pods' requests.
MetricValueStatus
 value Current total value.
 averageValue Current average value per pod.
 averageUtilization Current average usage, as a percentage of the pods' requests.
ObjectMetricSource ObjectMetricStatus
 describedObject The object that the metric describes.
 target Target value of the metric.
 metric Metric name and selector.
 current Current value of the metric.
PodsMetricSource PodsMetricStatus
 metric Metric name and selector.
 target Target value of the metric.
 current Current value of the metric.
ResourceMetricSource ResourceMetricStatus
 name Resource name, such as cpu.
 target Target value of the metric.
 current Current value of the metric.
@policy.v1
Eviction: A request to evict a pod, granted only if its PodDisruptionBudget allows.
 deleteOptions Options for deleting the pod.
PodDisruptionBudgetSpec
 minAvailable Number or percentage of pods that must remain available.
 selector Label selector for the pods that the budget covers.
 maxUnavailable Number or percentage of pods that may be unavailable.
 unhealthyPodEvictionPolicy When unready pods may be evicted: IfHealthyBudget (default) or AlwaysAllow.
PodDisruptionBudgetStatus
 disruptedPods Evicted pods whose deletion is not yet observed, with the time of eviction.
 disruptionsAllowed Number of pods that may be evicted now.
 currentHealthy Number of healthy pods.
 desiredHealthy Number of healthy pods required.
 expectedPods Total number of pods that the budget expects.
@scheduling.v1
PriorityClass
 value Priority of pods in this class; higher values are scheduled first.
 globalDefault Whether this class applies to pods without a priorityClassName.
 description Free-form guidance on when to use this class.
 preemptionPolicy PreemptLowerPriority (default), or Never to not preempt other pods.
@scheduling.v1alpha3
TopologyConstraint
 key Node label that must have the same value for all pods in the group.
WorkloadPodGroupDisruptionMode
 single Pods may be disrupted individually.
 all Pods may only be disrupted together.
WorkloadPodGroupGangSchedulingPolicy
 minCount Number of pods that must be schedulable before any is bound.
WorkloadPodGroupResourceClaim
 name Name of the claim within the pod group.
 resourceClaimName Name of an existing ResourceClaim.
 resourceClaimTemplateName ResourceClaimTemplate to create the claim from.
WorkloadPodGroupSchedulingConstraints
 topology Placement constraints based on node labels.
WorkloadPodGroupSchedulingPolicy
 basic Schedules each pod independently.
 gang Schedules at least minCount pods together, or none.
@resource.v1
DeviceClass: A named category of devices that claims can request.
DeviceTaintRule: Applies a taint to the selected devices.
ResourceClaim: A request for devices.
ResourceClaimTemplate: A template for creating one ResourceClaim per pod.
ResourceSlice: All or part of a pool of devices published by a driver.
AllocatedDeviceStatus DeviceRequestAllocationResult DeviceTaintSelector
 request Request that the device was allocated for.
 driver Name of the device's DRA driver.
 pool Name of the device's pool.
 device Name of the device within the pool.
 adminAccess Whether the device was allocated for administrative access.
 tolerations Device tolerations copied from the request.
 bindingConditions Conditions that must be True before the pod is bound to a node.
 bindingFailureConditions Conditions that signal a binding failure when True.
 shareID Identifies this share of a shared device.
 consumedCapacity Device capacity consumed by this allocation.
 skipNodeOperations Node operations that the kubelet skips for this device.
 data Additional driver-specific data.
 networkData Network details of the device.
AllocationResult
 devices The allocated devices.
 nodeSelector Nodes that can access the devices. All nodes if unset.
 allocationTimestamp When the devices were allocated.
CELDeviceSelector
 expression CEL expression that is true for matching devices.
CapacityRequestPolicy
 default Amount consumed when the request specifies none.
 validValues Amounts that can be requested.
 validRange Range of amounts that can be requested.
CapacityRequestPolicyRange
 min Minimum amount.
 max Maximum amount.
 step Increment between valid amounts.
CapacityRequirements
 requests Required amounts, by capacity name.
Counter
 value Quantity of the counter.
CounterSet
 counters Counters that devices can consume, by name.
Device
 attributes Device attributes, by name.
 capacity Device capacities, by name.
 consumesCounters Shared counters that the device consumes.
 nodeName Node that provides the device.
 nodeSelector Nodes that can access the device.
 allNodes Whether every node can access the device.
 taints Taints that repel claims without a matching toleration.
 bindsToNode Whether an allocation is usable only on the node selected with it.
 bindingConditions Conditions that must be True before a pod using the device is bound to a node.
 bindingFailureConditions Conditions that signal a binding failure when True.
 allowMultipleAllocations Whether several requests can share the device.
 nodeAllocatableResources Node resources, such as CPU and memory, that the device consumes.
DeviceAllocationConfiguration DeviceClaimConfiguration DeviceClassConfiguration
 source Origin of the configuration: FromClass or FromClaim.
 requests Requests that the configuration applies to. All if empty.
 opaque Driver-specific configuration.
DeviceAllocationResult
 results The allocated devices.
 config Device configuration from the claim and its classes.
DeviceAttribute
 int An integer.
 bool A boolean.
 string A string.
 version A semantic version, such as 1.2.3.
 ints A list of integers.
 bools A list of booleans.
 strings A list of strings.
 versions A list of semantic versions.
DeviceCapacity
 value Total amount of this capacity.
 requestPolicy Rules for the amounts that can be requested.
DeviceClaim
 requests The requested devices.
 constraints Constraints across the allocated devices.
 config Configuration for the devices.
DeviceClassSpec
 selectors Selectors that every device in the class must match.
 config Configuration for devices in the class.
 extendedResourceName Extended resource name by which pods can request these devices.
DeviceConstraint
 requests Requests that the constraint applies to. All if empty.
 matchAttribute Attribute that must be equal on all devices.
 distinctAttribute Attribute that must differ on every device.
DeviceCounterConsumption
 counterSet Name of the counter set to consume from.
 counters Amounts consumed, by counter name.
 compatibilityGroups Devices can be allocated at the same time only if they share one of these groups.
DeviceDerivedAttribute
 name Attribute name for use in constraints.
 expression CEL expression that computes the value from the device.
DeviceRequest
 exactly A single request with no alternatives.
 firstAvailable Prioritized subrequests; the first satisfiable one is used.
DeviceSelector
 cel Selects devices with a CEL expression.
ExactDeviceRequest DeviceSubRequest
 deviceClassName DeviceClass to allocate from.
 selectors Selectors that devices must match, besides those of the class.
 allocationMode ExactCount (default) for a fixed number of devices, or All.
 count Number of devices for ExactCount. Defaults to 1.
 adminAccess Whether to request administrative access, including to devices in use.
 tolerations Tolerations for device taints.
 capacity Capacity required of each device.
 derivedAttributes Computed attributes for use in constraints.
DeviceTaint
 key The taint key.
 value The taint value.
 effect None, NoSchedule, or NoExecute, which also evicts pods using the device.
 timeAdded When the taint was added.
DeviceTaintRuleSpec
 deviceSelector Selects the devices to taint.
 taint The taint to apply.
DeviceToleration
 key Taint key to match. All keys if empty.
 operator Equal (default) to match the value, or Exists for any value.
 value Taint value to match.
 effect Taint effect to match. All effects if empty.
 tolerationSeconds Seconds to tolerate a NoExecute taint before eviction.
NetworkDeviceData
 interfaceName Name of the network interface in the pod.
 ips Interface addresses, in CIDR notation.
 hardwareAddress Hardware address, such as a MAC address.
NodeAllocatableMapping
 capacityKey Device capacity that maps to the node resource.
 capacityMultiplier Amount of the node resource per unit of capacity.
 deviceMultiplier Amount of the node resource per device.
NodeAllocatableOverhead
 perPod Overhead per pod.
 perContainer Overhead per container that uses the device.
NodeAllocatableResource
 mapping Set when the device represents part of the node resource itself.
 overhead Set when using the device costs some of the node resource.
OpaqueDeviceConfiguration
 driver Driver that receives the parameters.
 parameters Driver-specific parameters.
ResourceClaimConsumerReference
 apiGroup API group of the consumer; empty for the core group.
 resource Resource type of the consumer, usually pods.
ResourceClaimSpec
 devices The requested devices.
ResourceClaimStatus
 allocation The devices allocated to the claim.
 reservedFor Consumers, usually pods, that may use the claim.
 devices Driver-reported status of the allocated devices.
ResourcePool
 generation Increases when the pool changes. Slices of older generations are ignored.
 resourceSliceCount Number of ResourceSlices in the pool.
ResourceSliceSpec
 driver DRA driver that publishes the devices.
 pool Pool that the devices belong to.
 nodeName Node that provides the devices.
 nodeSelector Nodes that can access the devices.
 allNodes Whether every node can access the devices.
 devices The devices in this slice.
 perDeviceNodeSelection Whether node access is specified per device.
 sharedCounters Counter sets shared by the pool's devices.
 partitionTypeAttribute Attribute that identifies a device's partition type.
 skipNodeOperations Node operations that the kubelet skips for these devices.
`
