/** `kubectl explain` descriptions of volume types, in the format that `text.ts` parses. */
export const volumes = () => `
@core.v1
Volume PersistentVolumeSpec
 awsElasticBlockStore An AWS Elastic Block Store volume. Deprecated; handled by its CSI driver.
 azureDisk An Azure data disk. Deprecated; handled by its CSI driver.
 azureFile An Azure Files share. Deprecated; handled by its CSI driver.
 cephfs A CephFS directory. No longer supported by Kubernetes.
 cinder An OpenStack Cinder volume. Deprecated; handled by its CSI driver.
 flexVolume A volume from a FlexVolume driver. Deprecated in favor of CSI.
 flocker A Flocker dataset. No longer supported by Kubernetes.
 gcePersistentDisk A Google Compute Engine persistent disk. Deprecated; handled by its CSI driver.
 gitRepo A clone of a Git repository. Deprecated; clone in an init container instead.
 glusterfs A GlusterFS volume. No longer supported by Kubernetes.
 iscsi An iSCSI disk.
 fc A Fibre Channel disk.
 photonPersistentDisk A Photon Controller disk. No longer supported by Kubernetes.
 portworxVolume A Portworx volume. Deprecated; handled by its CSI driver.
 quobyte A Quobyte volume. No longer supported by Kubernetes.
 rbd A Ceph RBD image. No longer supported by Kubernetes.
 scaleIO A ScaleIO volume. No longer supported by Kubernetes.
 storageos A StorageOS volume. No longer supported by Kubernetes.
 vsphereVolume A vSphere disk. Deprecated; handled by its CSI driver.
 volumeAttributesClassName Name of the volume's VolumeAttributesClass. Can change after creation.
AWSElasticBlockStoreVolumeSource
 volumeID ID of the EBS volume.
 partition Number of the partition to mount; 0 for the whole disk.
AzureDiskVolumeSource
 diskName The name of the disk.
 diskURI URI of the disk in Azure.
 cachingMode Caching on the host: None, ReadOnly or ReadWrite.
AzureFileVolumeSource AzureFilePersistentVolumeSource
 secretName Secret with the storage account's name and key.
 secretNamespace Namespace of the Secret. Defaults to the claim's namespace.
 shareName The name of the share.
CSIPersistentVolumeSource CSIVolumeSource
 driver The name of the CSI driver.
 volumeHandle Unique ID that the CSI driver uses for the volume.
 volumeAttributes Volume properties passed to the CSI driver.
 controllerPublishSecretRef Secret that the driver uses to attach and detach the volume.
 nodeStageSecretRef Secret that the driver uses to stage the volume on a node.
 nodePublishSecretRef Secret that the driver uses to mount the volume into a Pod.
 controllerExpandSecretRef Secret that the driver's controller uses to expand the volume.
 nodeExpandSecretRef Secret that the driver uses to expand the filesystem on a node.
CephFSVolumeSource CephFSPersistentVolumeSource
 monitors Addresses of the Ceph monitors.
 path Directory to mount. Defaults to /.
 user Ceph user. Defaults to admin.
 secretFile Path of the user's key file on the node.
 secretRef Secret with the user's key. Overrides secretFile.
CinderVolumeSource CinderPersistentVolumeSource
 volumeID ID of the Cinder volume.
 secretRef Secret with OpenStack credentials.
ClusterTrustBundleProjection
 name Name of a single ClusterTrustBundle to project.
 signerName Selects this signer's ClusterTrustBundles that match labelSelector.
 labelSelector Label selector for the signer's bundles. If unset, no bundle matches.
 optional Whether the Pod can start if no matching bundle exists.
 path Relative path of the file to write the certificates to.
 user UID of the file's owner.
ConfigMapVolumeSource SecretVolumeSource DownwardAPIVolumeSource ProjectedVolumeSource
 defaultUser Owner UID for files that do not specify one.
KeyToPath DownwardAPIVolumeFile ServiceAccountTokenProjection PodCertificateProjection
 user UID of the file's owner.
PodCertificateProjection
 signerName Signer that should issue the certificate.
 keyType Type of key that the kubelet generates, such as ED25519 or ECDSAP256.
 maxExpirationSeconds Maximum certificate lifetime in seconds.
 credentialBundlePath Path of a single file with the private key and certificate chain.
 keyPath Path of a file with only the private key.
 certificateChainPath Path of a file with only the certificate chain.
 userAnnotations Annotations passed to the signer. The values are not verified.
EmptyDirVolumeSource
 mode Permission bits of the directory. Defaults to 0777.
FCVolumeSource
 targetWWNs World Wide Names of the targets. Requires lun.
 lun Logical unit number of the disk on the target.
 wwids World Wide Identifiers of the volume, as an alternative to targetWWNs and lun.
FlexVolumeSource FlexPersistentVolumeSource
 driver The name of the driver.
 secretRef Secret passed to the driver.
 options Additional options passed to the driver.
FlockerVolumeSource
 datasetName Name of the dataset. Deprecated.
 datasetUUID UUID of the dataset.
GCEPersistentDiskVolumeSource
 pdName Name of the persistent disk in Compute Engine.
 partition Number of the partition to mount; 0 for the whole disk.
GitRepoVolumeSource
 repository The URL of the repository.
 revision The commit to check out.
 directory Directory in the volume to clone into; . for the volume root.
GlusterfsVolumeSource GlusterfsPersistentVolumeSource
 endpoints Endpoints object that lists the GlusterFS servers.
 endpointsNamespace Namespace of the Endpoints object. Defaults to the claim's namespace.
 path Name of the GlusterFS volume.
ISCSIVolumeSource ISCSIPersistentVolumeSource
 targetPortal Address and port of the target.
 portals Additional target portals for multipath access.
 iqn iSCSI Qualified Name of the target.
 lun Logical unit number of the disk on the target.
 iscsiInterface Name of the initiator's interface. Defaults to "default", which uses TCP.
 chapAuthDiscovery Whether target discovery uses CHAP authentication.
 chapAuthSession Whether sessions use CHAP authentication.
 secretRef Secret with the CHAP credentials.
 initiatorName Custom iSCSI initiator name for the node.
ImageVolumeSource
 reference Image reference, in the same format as a container's image.
 pullPolicy When the image is pulled: Always, IfNotPresent or Never.
LocalVolumeSource
 path Path of the block device or directory on the node.
PhotonPersistentDiskVolumeSource
 pdID ID of the Photon Controller disk.
PortworxVolumeSource
 volumeID ID of the Portworx volume.
QuobyteVolumeSource
 registry Addresses of the Quobyte registries, as comma-separated host:port pairs.
 volume The name of the volume.
 user User to access the volume as. Defaults to root.
 group Group to access the volume as. Defaults to none.
 tenant Quobyte tenant that owns the volume.
RBDVolumeSource RBDPersistentVolumeSource
 monitors Addresses of the Ceph monitors.
 image Name of the RBD image.
 pool Pool that contains the image. Defaults to rbd.
 user Ceph user. Defaults to admin.
 keyring Path of the user's keyring file on the node.
 secretRef Secret with the user's key. Overrides keyring.
ScaleIOVolumeSource ScaleIOPersistentVolumeSource
 gateway Address of the ScaleIO API gateway.
 system The name of the storage system.
 secretRef Secret with ScaleIO credentials.
 sslEnabled Whether connections to the gateway use TLS.
 protectionDomain Protection domain that contains the storage pool.
 storagePool Storage pool that contains the volume.
 storageMode Provisioning mode: ThickProvisioned or ThinProvisioned.
 volumeName Name of an existing ScaleIO volume.
StorageOSVolumeSource StorageOSPersistentVolumeSource
 volumeName The name of the volume.
 volumeNamespace StorageOS namespace of the volume.
 secretRef Secret with credentials for the StorageOS API.
VsphereVirtualDiskVolumeSource
 volumePath Path of the VMDK file in vSphere.
 storagePolicyName Name of the disk's storage policy.
 storagePolicyID ID of the disk's storage policy.
VolumeNodeAffinity
 required Node selector that a node must match to access the volume.
PersistentVolumeClaimStatus
 allocatedResources Storage allocated to the claim, including any expansion in progress.
 allocatedResourceStatuses Progress of a resize, per resource.
 currentVolumeAttributesClassName The VolumeAttributesClass currently applied to the volume.
 modifyVolumeStatus Progress of a change of VolumeAttributesClass.
 healthStatus Volume health as reported by the CSI driver.
ModifyVolumeStatus
 targetVolumeAttributesClassName The VolumeAttributesClass being applied.
 status State of the change: Pending, InProgress, or Infeasible if the driver rejected it.
VolumeHealthStatus PodVolumeHealth
 name Name of the volume in the Pod spec.
 healthConditions Problems reported for the volume; empty if there are none.
 lastTransitionTime Time when the health conditions last changed.
VolumeHealthCondition
 status Type of problem, such as Inaccessible or DataLoss.
VolumeMount
 bindMountOptions Additional bind mount options: noexec, nodev or nosuid.
VolumeMountStatus
 mountPath Path of the mount in the container.
 readOnly Whether the mount is read-only.
 recursiveReadOnly Whether submounts are also read-only: Enabled or Disabled.
 volumeStatus Status specific to the volume type.
VolumeStatus
 image Status of an image volume.
ImageVolumeStatus
 imageRef The digest of the image.
AttachedVolume
 devicePath Path of the volume's device on the node.
@storage.v1
CSIDriver: Describes a CSI driver's capabilities and how Kubernetes calls it.
CSINode: Lists the CSI drivers installed on a node.
CSIStorageCapacity: Reports the capacity available to a StorageClass in one topology segment.
VolumeAttachment: Requests that a volume be attached to a node.
VolumeAttributesClass: A named set of volume attributes that can be changed after provisioning.
CSIDriverSpec
 attachRequired Whether volumes must be attached to a node before they are mounted.
 podInfoOnMount Whether the kubelet passes Pod information to the driver when mounting.
 volumeLifecycleModes Supported modes: Persistent for PersistentVolumes, Ephemeral for inline volumes.
 storageCapacity Whether the scheduler considers the capacity that the driver reports.
 fsGroupPolicy Whether fsGroup changes file ownership and permissions: File, None or ReadWriteOnceWithFSType.
 tokenRequests Tokens for the Pod's ServiceAccount that the driver receives, one per audience.
 requiresRepublish Whether the kubelet calls NodePublishVolume periodically to refresh mounted volumes.
 seLinuxMount Whether the driver can mount volumes with an SELinux context option.
 nodeAllocatableUpdatePeriodSeconds Interval in seconds between updates of a node's allocatable volume count.
 serviceAccountTokenInSecrets Whether the driver receives tokens in the secrets field instead of the volume context.
 preventPodSchedulingIfMissing Whether Pods that use the driver are kept off nodes where it is not installed.
CSINodeSpec
 drivers CSI drivers installed on the node.
CSINodeDriver
 name The name of the driver.
 nodeID ID that the driver uses for the node.
 topologyKeys Node label keys that the driver uses for topology.
 allocatable The driver's volume limit on the node.
CSINodeStatus
 storageHealth Storage backend health as reported by each CSI driver.
StorageHealth
 name The name of the driver.
 healthConditions Problems reported for the storage backend.
StorageHealthCondition
 status Type of problem: StorageUnreachable or StorageDegraded.
 accessMode The affected access mode. If unset, all are affected.
 volumeMode The affected volume mode: Filesystem or Block. If unset, both are affected.
CSIStorageCapacity
 nodeTopology Label selector for the nodes that can access the storage.
 storageClassName StorageClass that the capacity is reported for.
 capacity Capacity available for new volumes, in bytes.
 maximumVolumeSize Size of the largest volume that can be provisioned, in bytes.
StorageClass
 provisioner Name of the provisioner that creates the volumes, such as a CSI driver.
 parameters Provisioner-specific settings for new volumes.
 reclaimPolicy What happens to a volume when its claim is deleted: Delete or Retain.
 mountOptions Mount options for volumes of this class.
 allowVolumeExpansion Whether claims of this class can be expanded.
 volumeBindingMode When claims are bound: Immediate, or WaitForFirstConsumer to wait until a Pod is being scheduled.
 allowedTopologies Topology domains, such as zones, in which volumes may be provisioned.
TokenRequest
 audience Intended recipient of the token.
 expirationSeconds Token lifetime in seconds.
VolumeAttachmentSpec
 attacher Name of the driver that must attach the volume.
 source The volume to attach.
 nodeName Node to attach the volume to.
VolumeAttachmentSource
 persistentVolumeName Name of the PersistentVolume to attach.
 inlineVolumeSpec Spec translated from a Pod's inline volume. Used only for CSI migration.
VolumeAttachmentStatus
 attached Whether the volume is attached.
 attachmentMetadata Data from the attach operation that the driver needs for mounting.
 attachError Most recent error from attaching the volume.
 detachError Most recent error from detaching the volume.
VolumeAttributesClass
 driverName CSI driver that the class applies to.
 parameters Driver-specific volume attributes.
VolumeError
 time Time when the error occurred.
 errorCode gRPC status code returned by the driver.
VolumeNodeResources
 count Maximum number of the driver's volumes on the node. If unset, there is no limit.
@storagemigration.v1
StorageVersionMigration: Rewrites all objects of a resource so that they are stored in the current storage version.
StorageVersionMigrationSpec
 resource The resource to migrate.
StorageVersionMigrationStatus
 resourceVersion Resource version at the start of the migration. Older objects are rewritten.
`
