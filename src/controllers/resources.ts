/** Resources that only controllers use. The others are in client/resources.ts. */
import type { Resource } from '../client/contract.ts'
import { resource } from '../client/resources.ts'

export const workloads = {
  replicationcontrollers: resource('', 'v1', 'replicationcontrollers', 'ReplicationController'),
  resourcequotas: resource('', 'v1', 'resourcequotas', 'ResourceQuota'),
  resourceclaims: resource('resource.k8s.io', 'v1', 'resourceclaims', 'ResourceClaim'),
  statefulsets: resource('apps', 'v1', 'statefulsets', 'StatefulSet'),
  daemonsets: resource('apps', 'v1', 'daemonsets', 'DaemonSet'),
  controllerrevisions: resource('apps', 'v1', 'controllerrevisions', 'ControllerRevision'),
  jobs: resource('batch', 'v1', 'jobs', 'Job'),
  cronjobs: resource('batch', 'v1', 'cronjobs', 'CronJob'),
  horizontalpodautoscalers: resource('autoscaling', 'v2', 'horizontalpodautoscalers', 'HorizontalPodAutoscaler'),
  storageversionmigrations: resource(
    'storagemigration.k8s.io',
    'v1',
    'storageversionmigrations',
    'StorageVersionMigration',
    false,
  ),
  certificatesigningrequests: resource(
    'certificates.k8s.io',
    'v1',
    'certificatesigningrequests',
    'CertificateSigningRequest',
    false,
  ),
  subjectaccessreviews: resource('authorization.k8s.io', 'v1', 'subjectaccessreviews', 'SubjectAccessReview', false),
} as const satisfies Record<string, Resource>
