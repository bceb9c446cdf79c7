/** The DaemonSet of the node agent (`tenantry node`), which routes Service traffic for pods that bypass kube-proxy. */
import { OWN_LABELS } from './options.ts'
import { each, given, ifGiven, item, merged, namespace, not, option, since, when } from './template.ts'
import { fromField, image, metadata, NAME, hasNodeAgent } from './workload.ts'

export const NODE_AGENT_NAME = `${NAME}-node`

/** With V8's default size of the young generation, the agent would use 50% more memory. */
export const NODE_AGENT_V8_FLAGS = '--max-semi-space-size=1'

const SELECTOR = { [OWN_LABELS.component]: 'node' } as const

const PRIORITY_CLASS = 'system-node-critical'

/** Older versions of Kubernetes take the AppArmor profile from an annotation. */
const hasAppArmorField = since(30)

/** GKE admits pods of the priority class outside kube-system only if a quota of their namespace covers that class. */
export const priorityQuota = when(hasNodeAgent, {
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: metadata(NODE_AGENT_NAME, { namespace }),
  spec: {
    // Higher than the number of nodes in any cluster.
    hard: { pods: '1M' },
    scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: [PRIORITY_CLASS] }] },
  },
})

export const nodeAgentDaemonSet = when(hasNodeAgent, {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: metadata(NODE_AGENT_NAME, { namespace }),
  spec: {
    selector: { matchLabels: SELECTOR },
    updateStrategy: { rollingUpdate: { maxUnavailable: '10%' } },
    template: {
      metadata: {
        labels: merged({ [OWN_LABELS.name]: NAME, ...SELECTOR }, 'podLabels'),
        annotations: when(not(hasAppArmorField), {
          'container.apparmor.security.beta.kubernetes.io/node': 'unconfined',
        }),
      },
      spec: {
        serviceAccountName: NODE_AGENT_NAME,
        enableServiceLinks: false,
        terminationGracePeriodSeconds: 5,
        // Pods wait for the agent, as they do for a network plugin.
        priorityClassName: PRIORITY_CLASS,
        nodeSelector: ifGiven('nodeServices.nodeSelector'),
        tolerations: ifGiven('nodeServices.tolerations'),
        imagePullSecrets: when(given('image.pullSecrets'), [each('image.pullSecrets', { name: item })]),
        // The agent finds the sandboxes of pods through their processes.
        hostPID: true,
        containers: [
          {
            name: 'node',
            image,
            imagePullPolicy: option('image.pullPolicy'),
            args: ['node'],
            env: [fromField('NODE_NAME', 'spec.nodeName'), { name: 'NODE_OPTIONS', value: NODE_AGENT_V8_FLAGS }],
            terminationMessagePolicy: 'FallbackToLogsOnError',
            resources: ifGiven('nodeServices.resources'),
            securityContext: {
              runAsUser: 0,
              runAsGroup: 0,
              readOnlyRootFilesystem: true,
              // Needed to inspect other processes, enter their network namespaces, and write packet filter rules there.
              capabilities: { drop: ['ALL'], add: ['SYS_PTRACE', 'SYS_ADMIN', 'NET_ADMIN'] },
              // A confined process cannot inspect processes that run under another AppArmor profile.
              appArmorProfile: when(hasAppArmorField, { type: 'Unconfined' }),
              seccompProfile: { type: 'RuntimeDefault' },
            },
            volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }],
          },
        ],
        volumes: [{ name: 'tmp', emptyDir: {} }],
      },
    },
  },
})
