/** `kubectl explain` descriptions of volume types, in the format that `text.ts` parses. */
export const volumes = () => `
@core.v1
Volume PersistentVolumeSpec
 awsElasticBlockStore A disk of Amazon's Elastic Block Store. Its CSI driver serves it.
 azureDisk A disk of Azure. Its CSI driver serves it.
 azureFile A share of Azure's file storage. Its CSI driver serves it.
 cephfs A directory of CephFS. Kubernetes has dropped it.
 cinder A volume of OpenStack. Its CSI driver serves it.
 flexVolume Storage of a FlexVolume driver, which CSI drivers have replaced.
 flocker A dataset of Flocker. Kubernetes has dropped it.
 gcePersistentDisk A disk of Google's Compute Engine. Its CSI driver serves it.
 gitRepo The content of a git repository. An init container that clones does the same.
 glusterfs A volume of GlusterFS. Kubernetes has dropped it.
 iscsi A disk that is reached by iSCSI.
 fc A disk that is reached by Fibre Channel.
 photonPersistentDisk A disk of a Photon controller. Kubernetes has dropped it.
 portworxVolume A volume of Portworx. Its CSI driver serves it.
 quobyte A volume of Quobyte. Kubernetes has dropped it.
 rbd An image of Ceph's block storage. Kubernetes has dropped it.
 scaleIO A volume of ScaleIO. Kubernetes has dropped it.
 storageos A volume of StorageOS. Kubernetes has dropped it.
 vsphereVolume A disk of vSphere. Its CSI driver serves it.
 volumeAttributesClassName The class of attributes that can change later.
AWSElasticBlockStoreVolumeSource
 volumeID The id of the disk at Amazon.
 partition The number of the partition; 0 for the whole disk.
AzureDiskVolumeSource
 diskName The name of the disk.
 diskURI Where the disk is in Azure.
 cachingMode How the machine caches it: None, ReadOnly or ReadWrite.
AzureFileVolumeSource AzureFilePersistentVolumeSource
 secretName The secret with the account's name and key.
 secretNamespace Where that secret is; without it, beside the claim.
 shareName The name of the share.
CSIPersistentVolumeSource CSIVolumeSource
 driver The name of the CSI driver.
 volumeHandle The id by which the driver knows the volume.
 volumeAttributes What the driver is told about the volume.
 controllerPublishSecretRef The secret for attaching it to a node and detaching it.
 nodeStageSecretRef The secret for preparing it on a node.
 nodePublishSecretRef The secret for mounting it into a pod.
 controllerExpandSecretRef The secret for making it larger.
 nodeExpandSecretRef The secret for making its file system larger on a node.
CephFSVolumeSource CephFSPersistentVolumeSource
 monitors Addresses of Ceph's monitors.
 path The directory to mount; / without it.
 user The Ceph user; admin without it.
 secretFile The file of the node with the user's key.
 secretRef The secret with the user's key, instead of a file.
CinderVolumeSource CinderPersistentVolumeSource
 volumeID The id of the volume in Cinder.
 secretRef The secret with credentials for OpenStack.
ClusterTrustBundleProjection
 name One bundle, by name.
 signerName All bundles of this signer that the labels choose.
 labelSelector Which bundles of the signer; none without it.
 optional Whether the pod starts without any such bundle.
 path The file that gets the certificates.
 user The id of the user who owns the file.
ConfigMapVolumeSource SecretVolumeSource DownwardAPIVolumeSource ProjectedVolumeSource
 defaultUser The id of the user who owns the files that name no other.
KeyToPath DownwardAPIVolumeFile ServiceAccountTokenProjection PodCertificateProjection
 user The id of the user who owns the file.
PodCertificateProjection
 signerName Who is to sign the certificate.
 keyType What key the node makes, such as ED25519 or ECDSAP256.
 maxExpirationSeconds The longest life that the certificate may have.
 credentialBundlePath One file with key and certificates.
 keyPath The file with the key alone.
 certificateChainPath The file with the certificates alone.
 userAnnotations What the signer is told beside; nobody checks it.
EmptyDirVolumeSource
 mode The mode of the directory; 0777 without it.
FCVolumeSource
 targetWWNs World wide names of the targets; with them a lun is needed.
 lun The number of the disk at the target.
 wwids World wide ids of the disk, instead of targets and lun.
FlexVolumeSource FlexPersistentVolumeSource
 driver The name of the driver.
 secretRef The secret that the driver gets.
 options What the driver is told beside.
FlockerVolumeSource
 datasetName The dataset by its old name.
 datasetUUID The dataset by its id.
GCEPersistentDiskVolumeSource
 pdName The name of the disk at Google.
 partition The number of the partition; 0 for the whole disk.
GitRepoVolumeSource
 repository The URL of the repository.
 revision The commit to check out.
 directory Where it goes in the volume; . for the volume itself.
GlusterfsVolumeSource GlusterfsPersistentVolumeSource
 endpoints The Endpoints object that has the servers' addresses.
 endpointsNamespace Where that object is; without it, beside the claim.
 path The name of the volume.
ISCSIVolumeSource ISCSIPersistentVolumeSource
 targetPortal Address and port of the target.
 portals Further addresses of it, for several ways to the disk.
 iqn The name of the target.
 lun The number of the disk at the target.
 iscsiInterface The initiator's interface; default means TCP.
 chapAuthDiscovery Whether finding the target needs CHAP credentials.
 chapAuthSession Whether using it needs CHAP credentials.
 secretRef The secret with the CHAP credentials.
 initiatorName The name that the node uses toward the target.
ImageVolumeSource
 reference The image, named as those of containers are.
 pullPolicy When the image is pulled: Always, IfNotPresent or Never.
LocalVolumeSource
 path The disk or directory on the node.
PhotonPersistentDiskVolumeSource
 pdID The id of the disk.
PortworxVolumeSource
 volumeID The id of the volume.
QuobyteVolumeSource
 registry Addresses of Quobyte's registries.
 volume The name of the volume.
 user The user who accesses it; root without it.
 group The group that accesses it; none without it.
 tenant Who owns the volume in Quobyte.
RBDVolumeSource RBDPersistentVolumeSource
 monitors Addresses of Ceph's monitors.
 image The name of the image.
 pool The pool that has the image; rbd without it.
 user The Ceph user; admin without it.
 keyring The file of the node with the user's key.
 secretRef The secret with the user's key, instead of a file.
ScaleIOVolumeSource ScaleIOPersistentVolumeSource
 gateway Where the API gateway is.
 system The name of the storage system.
 secretRef The secret with credentials for it.
 sslEnabled Whether the gateway is reached by TLS.
 protectionDomain The protection domain that has the storage.
 storagePool The pool that has the volume.
 storageMode ThickProvisioned or ThinProvisioned.
 volumeName The name of a volume that exists.
StorageOSVolumeSource StorageOSPersistentVolumeSource
 volumeName The name of the volume.
 volumeNamespace Its scope in StorageOS.
 secretRef The secret with credentials for its API.
VsphereVirtualDiskVolumeSource
 volumePath Where the disk is in vSphere.
 storagePolicyName The storage policy that it is kept by.
 storagePolicyID The same, by id.
VolumeNodeAffinity
 required What a node must have to reach it.
PersistentVolumeClaimStatus
 allocatedResources How much storage was set aside, also while it is still growing.
 allocatedResourceStatuses How far a change of size has come.
 currentVolumeAttributesClassName The class of attributes that holds.
 modifyVolumeStatus How far a change of that class has come.
 healthStatus What its driver says is wrong with it.
ModifyVolumeStatus
 targetVolumeAttributesClassName The class that is to hold.
 status Pending, InProgress, or Infeasible when the driver refuses it.
VolumeHealthStatus PodVolumeHealth
 name The volume, as the pod names it.
 healthConditions What is wrong; nothing when empty.
 lastTransitionTime Since when it is so.
VolumeHealthCondition
 status What sort of trouble it is, such as Inaccessible or DataLoss.
VolumeMount
 bindMountOptions Further options of the mount: noexec, nodev or nosuid.
VolumeMountStatus
 mountPath Where it is mounted.
 readOnly Whether the container can only read it.
 recursiveReadOnly The same for mounts inside of it: Enabled or Disabled.
 volumeStatus What only some sorts of volumes tell.
VolumeStatus
 image Of a volume that is an image.
ImageVolumeStatus
 imageRef The digest of the image.
AttachedVolume
 devicePath The device that it is on the node.
@storage.v1
CSIDriver: How a CSI driver wants to be called.
CSINode: The CSI drivers of a node.
CSIStorageCapacity: How much storage is left for a class, somewhere.
VolumeAttachment: That a volume is to be at a node.
VolumeAttributesClass: Attributes that volumes can change to.
CSIDriverSpec
 attachRequired Whether its volumes must be attached to a node first.
 podInfoOnMount Whether it is told for which pod it mounts.
 volumeLifecycleModes Persistent for claims, Ephemeral for volumes that live with their pod.
 storageCapacity Whether the scheduler looks at the capacity that it reports.
 fsGroupPolicy Whether the owner and mode of files may be changed: File, None or ReadWriteOnceWithFSType.
 tokenRequests Tokens of the pod's service account that it gets, by audience.
 requiresRepublish Whether it is called again and again, to refresh what it has mounted.
 seLinuxMount Whether it can mount with an SELinux context.
 nodeAllocatableUpdatePeriodSeconds How often a node asks how many volumes it can take.
 serviceAccountTokenInSecrets Whether tokens reach it among the secrets, not among the attributes.
 preventPodSchedulingIfMissing Whether pods with its volumes stay away from nodes without it.
CSINodeSpec
 drivers The drivers that are there.
CSINodeDriver
 name The name of the driver.
 nodeID How the driver names the node.
 topologyKeys Labels of nodes that say from where its volumes are reached.
 allocatable How many of its volumes fit.
CSINodeStatus
 storageHealth What drivers say is wrong with their storage.
StorageHealth
 name The name of the driver.
 healthConditions What is wrong.
StorageHealthCondition
 status StorageUnreachable or StorageDegraded.
 accessMode The access mode that it is about; all without it.
 volumeMode Filesystem or Block; both without it.
CSIStorageCapacity
 nodeTopology The nodes from which this storage is reached.
 storageClassName The class that it is about.
 capacity How much is left.
 maximumVolumeSize The largest volume that can be made.
StorageClass
 provisioner Who makes the volumes.
 parameters What it is told.
 reclaimPolicy What becomes of a volume when its claim is gone: Delete or Retain.
 mountOptions Options with which its volumes are mounted.
 allowVolumeExpansion Whether claims can be made larger.
 volumeBindingMode Immediate, or WaitForFirstConsumer: when a pod has its node.
 allowedTopologies Where volumes may be made.
TokenRequest
 audience For whom the token is.
 expirationSeconds How long it holds.
VolumeAttachmentSpec
 attacher The driver that does it.
 source The volume.
 nodeName The node.
VolumeAttachmentSource
 persistentVolumeName The name of the volume.
 inlineVolumeSpec A volume that a pod names itself, when it is moved to a CSI driver.
VolumeAttachmentStatus
 attached Whether it is attached.
 attachmentMetadata What the driver tells of it, for mounting.
 attachError Why attaching failed.
 detachError Why detaching failed.
VolumeAttributesClass
 driverName The driver that knows the attributes.
 parameters The attributes.
VolumeError
 time When it happened.
 errorCode The code of the driver's answer.
VolumeNodeResources
 count How many volumes; any number without it.
@storagemigration.v1
StorageVersionMigration: Writes all objects of a resource again, so that they are stored in today's version.
StorageVersionMigrationSpec
 resource The resource.
StorageVersionMigrationStatus
 resourceVersion Objects older than this are written again.
`
