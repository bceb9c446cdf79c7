/** `kubectl explain` descriptions of workload types, in the format that `text.ts` parses. */
export const workloads = () => `
@apps.v1
ControllerRevision
 data The template as it was.
 revision Its number; the highest is the newest.
DeploymentSpec
 progressDeadlineSeconds Seconds without progress after which it counts as stuck.
DeploymentStatus ReplicaSetStatus StatefulSetStatus
 replicas How many pods there are.
 updatedReplicas How many have the newest template.
 readyReplicas How many are ready.
 availableReplicas How many are available.
 unavailableReplicas How many are missing or not available.
 terminatingReplicas How many are about to end.
 fullyLabeledReplicas How many have all labels of the template.
 collisionCount How often a name that was made had been taken.
 currentReplicas How many have the template of currentRevision.
 currentRevision The revision that pods have which are not updated.
 updateRevision The revision that pods get.
DaemonSetSpec
 updateStrategy How old pods are replaced by new ones.
DaemonSetStatus
 currentNumberScheduled Nodes that should have its pod and do.
 numberMisscheduled Nodes that have its pod and should not.
 desiredNumberScheduled Nodes that should have its pod.
 numberReady Nodes whose pod is ready.
 updatedNumberScheduled Nodes whose pod has the newest template.
 numberAvailable Nodes whose pod is available.
 numberUnavailable Nodes that should have an available pod and have none.
 collisionCount How often a name that was made had been taken.
DaemonSetUpdateStrategy StatefulSetUpdateStrategy
 type RollingUpdate, or OnDelete: when somebody deletes the old pod.
 rollingUpdate Settings of RollingUpdate.
DeploymentStrategy
 type RollingUpdate, or Recreate: all old pods end first.
 rollingUpdate Settings of RollingUpdate.
RollingUpdateDaemonSet RollingUpdateDeployment RollingUpdateStatefulSetStrategy
 maxUnavailable How many may be missing meanwhile, as a number or in percent.
 maxSurge How many there may be beyond the wanted number, as a number or in percent.
 partition Pods whose number is smaller keep the old template.
StatefulSetOrdinals
 start The number of the first pod; 0 without it.
StatefulSetPersistentVolumeClaimRetentionPolicy
 whenDeleted What becomes of claims when the set is deleted: Retain or Delete.
 whenScaled What becomes of claims whose pod is no more wanted: Retain or Delete.
StatefulSetSpec
 podManagementPolicy OrderedReady for one pod after the other, or Parallel.
 updateStrategy How old pods are replaced by new ones.
 persistentVolumeClaimRetentionPolicy What becomes of the claims of pods that are gone.
 ordinals How its pods are numbered.
@batch.v1
CronJobSpec
 schedule When, in the five fields of cron.
 timeZone The time zone of the schedule, such as Europe/Berlin; without it, that of the control plane.
 startingDeadlineSeconds How late a job may still begin.
 concurrencyPolicy What happens while one still runs: Allow, Forbid or Replace.
 suspend Whether no new jobs are made.
 jobTemplate What its jobs look like.
 successfulJobsHistoryLimit How many jobs that succeeded are kept.
 failedJobsHistoryLimit How many jobs that failed are kept.
CronJobStatus
 active Its jobs that run.
 lastScheduleTime When the last job was made.
 lastSuccessfulTime When a job last succeeded.
JobSchedulingConfiguration
 schedulingPolicy Pod by pod, or all at once.
 schedulingConstraints How near to each other its pods must be.
 disruptionMode Whether its pods may be taken down one by one, or only together.
 resourceClaims Claims that its pods share.
JobSpec
 activeDeadlineSeconds Seconds after which it fails, whatever its pods do.
 podFailurePolicy What a failure means, by its exit code or the pod's conditions.
 successPolicy When it has succeeded before all of its pods have.
 backoffLimitPerIndex Failures before an index fails.
 maxFailedIndexes Failed indexes before the job fails.
 selector Which pods belong to it. Made by the server.
 manualSelector Whether the selector is yours.
 ttlSecondsAfterFinished Seconds after its end until it is deleted.
 completionMode NonIndexed, or Indexed: each pod has a number of its own.
 suspend Whether it has no pods for now.
 podReplacementPolicy When a pod is replaced: TerminatingOrFailed, or Failed for once it has ended.
 managedBy The controller that runs it; without it, the built-in one.
 scheduling How its pods are scheduled together.
JobStatus
 startTime When it began.
 completionTime When it succeeded.
 active How many pods run or wait to.
 succeeded How many pods have succeeded.
 failed How many pods have failed.
 terminating How many pods are about to end.
 completedIndexes Indexes that have succeeded, such as 1,3-5.
 failedIndexes Indexes that have failed, such as 1,3-5.
 uncountedTerminatedPods Pods that have ended and are not yet in the numbers.
 ready How many pods are ready.
PodFailurePolicy
 rules The first one that fits holds.
PodFailurePolicyOnExitCodesRequirement
 containerName The container; any without it.
 operator In or NotIn.
 values The exit codes.
PodFailurePolicyOnPodConditionsPattern
 type The condition.
 status True, False or Unknown.
PodFailurePolicyRule
 action FailJob, FailIndex, Ignore or Count.
 onExitCodes Fits by the exit code.
 onPodConditions Fits by conditions of the pod.
SuccessPolicy
 rules One of them is enough.
SuccessPolicyRule
 succeededIndexes Indexes that must succeed, such as 1,3-5.
 succeededCount How many must succeed.
UncountedTerminatedPods
 succeeded Uids of those that succeeded.
 failed Uids of those that failed.
@autoscaling.v1
Scale: How many pods something has and should have.
HorizontalPodAutoscaler: Changes the number of pods by measured load.
CrossVersionObjectReference
 kind Its kind.
HorizontalPodAutoscalerSpec
 scaleTargetRef What it scales.
 minReplicas The fewest pods.
 maxReplicas The most pods.
 targetCPUUtilizationPercentage How busy pods should be, in percent of the processor time that they request.
HorizontalPodAutoscalerStatus
 lastScaleTime When it last changed the number.
 currentReplicas How many pods there are.
 desiredReplicas How many there should be.
 currentCPUUtilizationPercentage How busy they are, in percent of what they request.
ScaleSpec
 replicas How many pods are wanted.
ScaleStatus
 replicas How many pods there are.
 selector Their labels, as a text.
@autoscaling.v2
CrossVersionObjectReference
 kind Its kind.
ContainerResourceMetricSource ContainerResourceMetricStatus
 name The resource, such as cpu.
 target How much there should be.
 current How much there is.
 container The container.
ExternalMetricSource ExternalMetricStatus
 metric Which one.
 target How much there should be.
 current How much there is.
HPAScalingPolicy
 type Pods for a number, Percent for a part of those that are there.
 value How many.
 periodSeconds In how many seconds.
HPAScalingRules
 stabilizationWindowSeconds Seconds to look back, so that the number does not go up and down.
 selectPolicy Which policy holds: Max, Min, or Disabled for no change.
 policies How fast the number may change.
 tolerance How far from its target a metric may be without a change.
HorizontalPodAutoscalerBehavior
 scaleUp On the way up.
 scaleDown On the way down.
HorizontalPodAutoscalerSpec
 scaleTargetRef What it scales.
 minReplicas The fewest pods.
 maxReplicas The most pods.
 metrics What it goes by; the one that asks for most pods holds.
 behavior How fast it may go.
HorizontalPodAutoscalerStatus
 lastScaleTime When it last changed the number.
 currentReplicas How many pods there are.
 desiredReplicas How many there should be.
 currentMetrics What it last measured.
MetricIdentifier
 selector Labels of the metric.
MetricSpec MetricStatus
 type Which of the other fields is set.
 object A metric of one object, such as requests to an ingress.
 pods A metric that each pod has.
 resource Processor or memory of the pods.
 containerResource The same of one of their containers.
 external A metric from outside of the cluster.
MetricTarget
 type Utilization, Value or AverageValue.
 value So much in all.
 averageValue So much for each pod.
 averageUtilization In percent of what the pods request.
MetricValueStatus
 value So much in all.
 averageValue So much for each pod.
 averageUtilization In percent of what the pods request.
ObjectMetricSource ObjectMetricStatus
 describedObject The object.
 target How much there should be.
 metric Which one.
 current How much there is.
PodsMetricSource PodsMetricStatus
 metric Which one.
 target How much there should be.
 current How much there is.
ResourceMetricSource ResourceMetricStatus
 name The resource, such as cpu.
 target How much there should be.
 current How much there is.
@policy.v1
Eviction: Asks a pod to go, where its disruption budget lets it.
 deleteOptions How it is deleted.
PodDisruptionBudgetSpec
 minAvailable How many must stay, as a number or in percent.
 selector Which pods it is about, by label.
 maxUnavailable How many may be missing, as a number or in percent.
 unhealthyPodEvictionPolicy When pods that are not ready may go: IfHealthyBudget or AlwaysAllow.
PodDisruptionBudgetStatus
 disruptedPods Pods that were told to go and are still there, with the time.
 disruptionsAllowed How many may go.
 currentHealthy How many are ready.
 desiredHealthy How many must be ready.
 expectedPods How many pods there are.
@scheduling.v1
PriorityClass
 value The number; pods with a higher one come first.
 globalDefault Whether pods that name no class have this one.
 description When to use it.
 preemptionPolicy PreemptLowerPriority, or Never: then others are not ended to make room.
@scheduling.v1alpha3
TopologyConstraint
 key The label of nodes whose value all pods share.
WorkloadPodGroupDisruptionMode
 single One by one.
 all Only together.
WorkloadPodGroupGangSchedulingPolicy
 minCount How many must find a place, before any of them starts.
WorkloadPodGroupResourceClaim
 name Its name in the group.
 resourceClaimName The claim.
 resourceClaimTemplateName The template that the claim is made from.
WorkloadPodGroupSchedulingConstraints
 topology By labels of nodes.
WorkloadPodGroupSchedulingPolicy
 basic Pod by pod.
 gang Enough of them, or none.
@resource.v1
DeviceClass: Devices that claims can ask for by one name.
DeviceTaintRule: Puts a taint on devices.
ResourceClaim: A request for devices.
ResourceClaimTemplate: From this each pod gets a claim of its own.
ResourceSlice: Some of the devices that a driver offers.
AllocatedDeviceStatus DeviceRequestAllocationResult DeviceTaintSelector
 request The request that it is for.
 driver The driver that has it.
 pool The pool that it is in.
 device Its name in the pool.
 adminAccess Whether it was given for looking after it, beside those who use it.
 tolerations Taints that do not matter to the request.
 bindingConditions Conditions that must come true before the pod has its node.
 bindingFailureConditions Conditions with which that has failed.
 shareID Which share of it this is.
 consumedCapacity How much of it is used.
 skipNodeOperations Steps that its driver does not need on the node.
 data What the driver tells beside.
 networkData How it is seen on the network.
AllocationResult
 devices The devices.
 nodeSelector The nodes where they can be used; all without it.
 allocationTimestamp Since when they are given.
CELDeviceSelector
 expression Tells in CEL whether a device fits.
CapacityRequestPolicy
 default How much is used when the request does not say.
 validValues Amounts that can be asked for.
 validRange The same as a range.
CapacityRequestPolicyRange
 min The least.
 max The most.
 step Amounts grow by this.
CapacityRequirements
 requests How much of which.
Counter
 value How much there is.
CounterSet
 counters What can be used up, by name.
Device
 attributes What it is, by name.
 capacity What it has, by name.
 consumesCounters What it uses up of what several devices share.
 nodeName The node that it is at.
 nodeSelector The nodes from which it can be used.
 allNodes Whether it can be used from everywhere.
 taints What keeps claims away that do not tolerate it.
 bindsToNode Whether it can be used only at the node that was chosen with it.
 bindingConditions Conditions that must come true before a pod with it has its node.
 bindingFailureConditions Conditions with which that has failed.
 allowMultipleAllocations Whether several requests can have it.
 nodeAllocatableResources What it takes from the node's processors, memory and the like.
DeviceAllocationConfiguration DeviceClaimConfiguration DeviceClassConfiguration
 source Whether the class or the claim says so: FromClass or FromClaim.
 requests For which requests; all without it.
 opaque Settings that only the driver knows.
DeviceAllocationResult
 results The devices.
 config How they are set up.
DeviceAttribute
 int A number.
 bool True or false.
 string A text.
 version A version, such as 1.2.3.
 ints Several numbers.
 bools Several times true or false.
 strings Several texts.
 versions Several versions.
DeviceCapacity
 value How much there is.
 requestPolicy How much one can ask for.
DeviceClaim
 requests The devices that are wanted.
 constraints What must hold among them.
 config How they are set up.
DeviceClassSpec
 selectors Which devices belong to it.
 config How they are set up.
 extendedResourceName The name by which pods can ask for them like for processors.
DeviceConstraint
 requests Among which requests; all without it.
 matchAttribute An attribute that is the same for all.
 distinctAttribute An attribute that is another for each.
DeviceCounterConsumption
 counterSet From which set.
 counters How much of which.
 compatibilityGroups Only devices that have one of these in common are used at a time.
DeviceDerivedAttribute
 name A name for constraints to use.
 expression Makes the value in CEL, from what the device has.
DeviceRequest
 exactly What is wanted.
 firstAvailable The first of these that can be had.
DeviceSelector
 cel An expression that tells which devices fit.
ExactDeviceRequest DeviceSubRequest
 deviceClassName The class of the devices.
 selectors What must hold of them, beside the class.
 allocationMode ExactCount for a number of them, or All.
 count How many; 1 without it.
 adminAccess Whether it is for looking after devices, also such as others use.
 tolerations Taints that do not matter.
 capacity How much of each is wanted.
 derivedAttributes Attributes that are computed, for constraints.
DeviceTaint
 key Its key.
 value Its value.
 effect None, NoSchedule, or NoExecute, which also ends pods that use it.
 timeAdded Since when it is there.
DeviceTaintRuleSpec
 deviceSelector Which devices.
 taint The taint.
DeviceToleration
 key The taint's key; all without it.
 operator Exists, or Equal for a certain value.
 value The taint's value.
 effect The taint's effect; all without it.
 tolerationSeconds Seconds that NoExecute waits.
NetworkDeviceData
 interfaceName The network interface in the pod.
 ips Its addresses.
 hardwareAddress Its MAC address or the like.
NodeAllocatableMapping
 capacityKey The capacity that is made of the node's resource.
 capacityMultiplier How much of the resource one of it is.
 deviceMultiplier How much of the resource one device is.
NodeAllocatableOverhead
 perPod How much each pod needs beside.
 perContainer How much each container with the device needs beside.
NodeAllocatableResource
 mapping For a device that is a part of the resource itself.
 overhead For a device that needs some of the resource to work.
OpaqueDeviceConfiguration
 driver The driver that it is for.
 parameters The settings.
ResourceClaimConsumerReference
 apiGroup The group; empty for core.
 resource What it is, most often pods.
ResourceClaimSpec
 devices The devices that are wanted.
ResourceClaimStatus
 allocation What it was given.
 reservedFor Who may use it.
 devices What drivers tell of its devices.
ResourcePool
 generation Grows when the pool changes; older slices do not count.
 resourceSliceCount How many slices it is made of.
ResourceSliceSpec
 driver The driver that offers them.
 pool The pool that they are in.
 nodeName The node that has them.
 nodeSelector The nodes from which they can be used.
 allNodes Whether they can be used from everywhere.
 devices The devices.
 perDeviceNodeSelection Whether each device says where it can be used.
 sharedCounters What several of them share and use up.
 partitionTypeAttribute The attribute that says what part of a whole a device is.
 skipNodeOperations Steps that the driver does not need on the node.
`
