/** `tenantry node` on each node, for virtual clusters whose pods the node's own rules do not lead to Services. */
import { OWN_LABELS } from './options.ts'
import { each, given, ifGiven, item, merged, namespace, not, option, since, when } from './template.ts'
import { fromField, image, metadata, NAME, nodeServices } from './workload.ts'

export const NODE_SERVICES = `${NAME}-node`

/** With room for large amounts of young objects, as V8 takes it, the program would have half as much memory again. */
export const NODE_FLAGS = '--max-semi-space-size=1'

const SELECTOR = { [OWN_LABELS.component]: 'node' } as const

const PRIORITY_CLASS = 'system-node-critical'

/** Older versions of Kubernetes take the AppArmor profile from an annotation. */
const hasAppArmorField = since(30)

/** GKE admits pods of the priority class outside kube-system only if a quota of their namespace covers that class. */
export const priorityQuota = when(nodeServices, {
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: metadata(NODE_SERVICES, { namespace }),
  spec: {
    // More than any cluster has nodes.
    hard: { pods: '1M' },
    scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: [PRIORITY_CLASS] }] },
  },
})

export const daemon = when(nodeServices, {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: metadata(NODE_SERVICES, { namespace }),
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
        serviceAccountName: NODE_SERVICES,
        enableServiceLinks: false,
        terminationGracePeriodSeconds: 5,
        // Pods wait for it, as they do for a network plug-in.
        priorityClassName: PRIORITY_CLASS,
        nodeSelector: ifGiven('nodeServices.nodeSelector'),
        tolerations: ifGiven('nodeServices.tolerations'),
        imagePullSecrets: when(given('image.pullSecrets'), [each('image.pullSecrets', { name: item })]),
        // It finds the sandboxes of pods by their processes.
        hostPID: true,
        containers: [
          {
            name: 'node',
            image,
            imagePullPolicy: option('image.pullPolicy'),
            args: ['node'],
            env: [fromField('NODE_NAME', 'spec.nodeName'), { name: 'NODE_OPTIONS', value: NODE_FLAGS }],
            terminationMessagePolicy: 'FallbackToLogsOnError',
            resources: ifGiven('nodeServices.resources'),
            securityContext: {
              runAsUser: 0,
              runAsGroup: 0,
              readOnlyRootFilesystem: true,
              // To look at processes of others, to enter their networks, and to write rules there.
              capabilities: { drop: ['ALL'], add: ['SYS_PTRACE', 'SYS_ADMIN', 'NET_ADMIN'] },
              // Others' processes have other profiles, and are out of reach of one that is confined.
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
