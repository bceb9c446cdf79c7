/** `spec.kubeconfigSecrets`: kubeconfigs for tools on the host. */
import type { StringMap } from '../../machinery/object.ts'
import { DATA_KEY_SCHEMA } from './key-reference.ts'

/** `{name}` and `{namespace}` in `name`, `namespace`, `server` and the values of maps stand for those of the VirtualCluster. */
export interface KubeconfigSecretSpec {
  readonly name: string
  /** Another namespace must be in the host rule `kubeconfigNamespaces`. @default that of the VirtualCluster */
  readonly namespace?: string
  /** @default 'kubeconfig' */
  readonly format?: 'kubeconfig' | 'flux' | 'argocd'
  /** The key of the kubeconfig. @default 'kubeconfig', or 'value' for Flux */
  readonly key?: string
  readonly labels?: StringMap
  readonly annotations?: StringMap
  /** @default `status.endpoint`, or the Service on the host for Flux and Argo CD */
  readonly server?: string
  /** The name of the context, or of the cluster in Argo CD. @default the cluster's name; NAME.NAMESPACE in Argo CD */
  readonly context?: string
  /** The Secret has a token with this ClusterRole of the virtual cluster. @default the administrator's credentials */
  readonly clusterRole?: string
  /** The Secret has a token of this account: `NAMESPACE/NAME`, or a name in kube-system. @default the administrator's credentials */
  readonly serviceAccount?: string
}

const text = (maxLength: number, description: string) => ({ type: 'string', minLength: 1, maxLength, description })
const map = (description: string) => ({
  type: 'object',
  maxProperties: 32,
  additionalProperties: { type: 'string', maxLength: 1024 },
  description,
})

export const KUBECONFIG_SECRETS_SCHEMA = {
  type: 'array',
  maxItems: 8,
  description:
    'Further Secrets with a kubeconfig, which the manager keeps up to date. {name} and {namespace} in a value stand for those of the VirtualCluster.',
  items: {
    type: 'object',
    required: ['name'],
    properties: {
      name: { ...text(253, 'The name of the Secret.'), pattern: '^[-.a-z0-9{}]+$' },
      namespace: {
        ...text(63, 'Defaults to that of the VirtualCluster. Another must be in the host rule kubeconfigNamespaces.'),
        pattern: '^[-a-z0-9{}]+$',
      },
      format: {
        type: 'string',
        enum: ['kubeconfig', 'flux', 'argocd'],
        description: 'kubeconfig (default), flux for kubeConfig.secretRef, or argocd for a cluster of Argo CD.',
      },
      key: { ...DATA_KEY_SCHEMA, description: 'The key of the kubeconfig. Defaults to kubeconfig, or value for flux.' },
      labels: map('Labels of the Secret.'),
      annotations: map('Annotations of the Secret.'),
      server: {
        ...text(
          255,
          "The URL of the API server. Its host is added to the certificate. Defaults to status.endpoint, or to the host's Service for flux and argocd.",
        ),
        pattern: '^https://[^?#@ ]+$',
      },
      context: text(
        253,
        'The name of the context, or of the cluster in Argo CD. Defaults to NAME, or NAME.NAMESPACE for argocd.',
      ),
      clusterRole: text(
        253,
        "A ClusterRole of the virtual cluster. The Secret has a token with this role instead of the administrator's credentials.",
      ),
      serviceAccount: text(
        317,
        "NAMESPACE/NAME of a ServiceAccount of the virtual cluster, or a name in kube-system. The Secret has a token with its roles, and with clusterRole, instead of the administrator's credentials.",
      ),
    },
  },
}
