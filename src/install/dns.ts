/** The DNS pods (`tenantry dns`), which serve the cluster DNS of all tenants even while the manager is down. */
import { MANAGED_BY } from '../controllers/endpoints/slices.ts'
import { ACTIVATOR_NAME } from '../manager/api/sleep.ts'
import { INSTALLATION_ANNOTATION } from '../manager/api/virtual-cluster.ts'
import { BINDINGS, POLICIES, POLICY_API_VERSION } from '../manager/escalation/policy.ts'
import { DNS_KEY_SECRET_NAME, DNS_LINK_PORT, DNS_PODS_SERVICE_NAME } from '../manager/networking/installation.ts'
import { CONTROL_PLANE_ROLE_LABEL } from '../syncer/host/control-plane-services.ts'
import { OWN_LABELS } from './options.ts'
import { each, given, ifGiven, item, merged, namespace, option, text, when, type Members } from './template.ts'
import {
  buildDisruptionBudget,
  buildNetworkPolicy,
  buildSpreadAffinity,
  CONTAINER_SECURITY_CONTEXT,
  image,
  metadata,
  NAME,
  NAMESPACE_ARGS,
  POD_ENV,
  PORTS,
  priorityClassName,
  probe,
} from './workload.ts'

export const DNS_NAME = `${NAME}-dns`

const SELECTOR = { [OWN_LABELS.component]: 'dns' } as const
/** Covers the default of `--shutdown-delay` and the last writes to the host. */
const GRACE_PERIOD_SECONDS = 45

const container: Members = {
  name: 'dns',
  image,
  imagePullPolicy: option('image.pullPolicy'),
  args: ['dns', NAMESPACE_ARGS],
  env: POD_ENV,
  ports: [
    { name: 'probes', containerPort: PORTS.probes },
    { name: 'zones', containerPort: DNS_LINK_PORT },
  ],
  livenessProbe: probe('/livez', { periodSeconds: 10, failureThreshold: 6 }),
  readinessProbe: probe('/readyz', { periodSeconds: 2, failureThreshold: 3 }),
  terminationMessagePolicy: 'FallbackToLogsOnError',
  resources: ifGiven('dns.resources'),
  securityContext: CONTAINER_SECURITY_CONTEXT,
  volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }],
}

const deployment: Members = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: metadata(DNS_NAME, { namespace }),
  spec: {
    replicas: option('dns.replicas'),
    // A new pod copies the zones from an old one, and enters the EndpointSlices once it is ready.
    strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    minReadySeconds: 2,
    selector: { matchLabels: SELECTOR },
    template: {
      metadata: { labels: merged({ [OWN_LABELS.name]: NAME, ...SELECTOR }, 'podLabels') },
      spec: {
        serviceAccountName: DNS_NAME,
        enableServiceLinks: false,
        terminationGracePeriodSeconds: GRACE_PERIOD_SECONDS,
        priorityClassName,
        nodeSelector: ifGiven('nodeSelector'),
        tolerations: ifGiven('tolerations'),
        affinity: buildSpreadAffinity(SELECTOR),
        imagePullSecrets: when(given('image.pullSecrets'), [each('image.pullSecrets', { name: item })]),
        securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
        containers: [container],
        volumes: [{ name: 'tmp', emptyDir: {} }],
      },
    },
  },
}

/** Managers and DNS pods find the DNS pods in this Service's EndpointSlices. Queries go through each tenant's own Service. */
const service: Members = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadata(DNS_PODS_SERVICE_NAME, { namespace }),
  spec: {
    clusterIP: 'None',
    ipFamilyPolicy: 'PreferDualStack',
    selector: SELECTOR,
    publishNotReadyAddresses: true,
    ports: [{ name: 'zones', port: DNS_LINK_PORT, targetPort: 'zones' }],
  },
}

export const dnsObjects: readonly Members[] = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: metadata(DNS_NAME, { namespace }) },
  // The manager writes the key.
  { apiVersion: 'v1', kind: 'Secret', metadata: metadata(DNS_KEY_SECRET_NAME, { namespace }) },
  service,
  deployment,
]

export const dnsDisruptionBudget = buildDisruptionBudget(DNS_NAME, SELECTOR, 1)
export const dnsNetworkPolicy = buildNetworkPolicy(DNS_NAME, SELECTOR)

const ROLE = `oldObject.metadata.?labels[?'${CONTROL_PLANE_ROLE_LABEL}'].orValue('')`
const IS_ACTIVATOR = `oldObject.metadata.?labels[?'${MANAGED_BY}'].orValue('') == '${ACTIVATOR_NAME}'`

/** RBAC cannot select by label, so this policy confines the DNS pods' permission to patch EndpointSlices. */
export const dnsAdmissionPolicy: readonly Members[] = [
  {
    apiVersion: POLICY_API_VERSION,
    kind: POLICIES.kind,
    metadata: metadata(DNS_NAME),
    spec: {
      failurePolicy: 'Fail',
      matchConstraints: {
        resourceRules: [
          {
            apiGroups: ['discovery.k8s.io'],
            apiVersions: ['*'],
            operations: ['UPDATE'],
            resources: ['endpointslices'],
          },
        ],
      },
      matchConditions: [
        {
          name: 'dns-pods',
          expression: text("request.userInfo.username == 'system:serviceaccount:", namespace, `:${DNS_NAME}'`),
        },
      ],
      validations: [
        {
          expression: text(
            `(${ROLE} != '' || ${IS_ACTIVATOR}) && oldObject.metadata.?annotations[?'${INSTALLATION_ANNOTATION}'].orValue('') == '`,
            namespace,
            "'",
          ),
          message: 'DNS pods may change only the EndpointSlices of virtual clusters of their installation',
        },
        {
          expression:
            'object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?annotations == oldObject.metadata.?annotations && object.?ports == oldObject.?ports',
          message: 'DNS pods may change only the endpoints of an EndpointSlice',
        },
        {
          expression: `${ROLE} == 'dns' || !has(object.endpoints) || dyn(object.endpoints) == null || size(object.endpoints) == 0`,
          message: "DNS pods may only remove the endpoint of a virtual cluster's API server",
        },
      ],
    },
  },
  {
    apiVersion: POLICY_API_VERSION,
    kind: BINDINGS.kind,
    metadata: metadata(DNS_NAME),
    spec: { policyName: DNS_NAME, validationActions: ['Deny'] },
  },
]
