/** The built-in resources that each accepted version of Kubernetes serves by default. Pure. */
import type { Resource } from '../../client/contract.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { getMinor } from '../../manager/api/kubernetes.ts'
import { formatResource } from './contract.ts'

/** The minor version that has introduced the stable version of a resource, if the oldest accepted one lacks it. */
const INTRODUCED_IN_MINOR: Readonly<Record<string, number>> = {
  'ipaddresses.networking.k8s.io': 33,
  'servicecidrs.networking.k8s.io': 33,
  'deviceclasses.resource.k8s.io': 34,
  'resourceclaims.resource.k8s.io': 34,
  'resourceclaimtemplates.resource.k8s.io': 34,
  'resourceslices.resource.k8s.io': 34,
  'volumeattributesclasses.storage.k8s.io': 34,
  'mutatingadmissionpolicies.admissionregistration.k8s.io': 36,
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': 36,
  'clustertrustbundles.certificates.k8s.io': 37,
  'devicetaintrules.resource.k8s.io': 37,
  'podcertificaterequests.certificates.k8s.io': 37,
  'storageversionmigrations.storagemigration.k8s.io': 37,
}

/** @param kubernetesVersion `spec.kubernetes.version` */
export function isServed(wanted: Resource, kubernetesVersion: string | undefined): boolean {
  if (typeTable.resource(wanted.group, wanted.version, wanted.resource) === undefined) return false
  return !kubernetesVersion || getMinor(kubernetesVersion) >= (INTRODUCED_IN_MINOR[formatResource(wanted)] ?? 0)
}
