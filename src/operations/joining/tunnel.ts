/** The DaemonSet and RBAC objects with which a tenant's own nodes keep a reverse tunnel to the API server. */
import type { Client } from '../../client/contract.ts'
import { NODE_TUNNELS_PATH } from '../../client/node-tunnel/protocol.ts'
import { resources } from '../../client/resources.ts'
import { buildOwnNodeSelector, type AddOnFacts } from './add-ons/contract.ts'
import { buildServiceAccount, bindServiceAccount, NAMESPACE } from './add-ons/objects.ts'
import type { ResourceObject } from './objects.ts'

const NAME = 'tenantry-node-tunnel'
const RBAC = 'rbac.authorization.k8s.io'

/** Installs the DaemonSet or updates its image. @throws StatusError */
export async function addTunnel(tenant: Client, image: string, facts: Pick<AddOnFacts, 'mixed'> = {}): Promise<void> {
  for (const { resource, object } of buildTunnelObjects(image, buildOwnNodeSelector(facts)))
    await tenant.patch(
      resource,
      NAME,
      { type: 'apply', body: object, force: true },
      { fieldManager: 'tenantry', ...(resource.namespaced && { namespace: NAMESPACE }) },
    )
}

function buildTunnelObjects(image: string, nodeSelector: object): ResourceObject[] {
  const metadata = { name: NAME }
  const inside = { name: NAME, namespace: NAMESPACE }
  const labels = { 'app.kubernetes.io/name': NAME }
  return [
    buildServiceAccount(NAME),
    {
      resource: resources.clusterroles,
      object: {
        apiVersion: `${RBAC}/v1`,
        kind: 'ClusterRole',
        metadata,
        // The API server allows only the tunnel of the node that the pod's token is bound to.
        rules: [{ nonResourceURLs: [`${NODE_TUNNELS_PATH}*`], verbs: ['get'] }],
      },
    },
    bindServiceAccount(NAME, NAME, NAME),
    {
      resource: resources.daemonsets,
      object: {
        apiVersion: 'apps/v1',
        kind: 'DaemonSet',
        metadata: inside,
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { ...podSpec(image), nodeSelector } },
        },
      },
    },
  ]
}

const podSpec = (image: string): object => ({
  serviceAccountName: NAME,
  enableServiceLinks: false,
  terminationGracePeriodSeconds: 5,
  priorityClassName: 'system-node-critical',
  // Logs and exec are needed most on nodes that are not ready.
  tolerations: [{ operator: 'Exists' }],
  // The host network reaches the kubelet, and works before the pod network does.
  hostNetwork: true,
  containers: [
    {
      name: 'tunnel',
      image,
      args: ['node-tunnel'],
      env: [
        { name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
        { name: 'NODE_OPTIONS', value: '--max-semi-space-size=1' },
      ],
      terminationMessagePolicy: 'FallbackToLogsOnError',
      resources: { requests: { cpu: '10m', memory: '64Mi' } },
      securityContext: {
        runAsNonRoot: true,
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ['ALL'] },
        seccompProfile: { type: 'RuntimeDefault' },
      },
    },
  ],
})
