/** The two objects that `convert` prints, and the one VirtualCluster that `create -f` and `import -f` read from them. */
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'

const API_VERSION = 'tenantry.dev/v1alpha1'

/** The class has what grants access to the host. Its selector keeps the users of other namespaces from getting that too. */
export function splitIntoObjects(spec: Partial<VirtualClusterSpec>, name: string, namespace: string): KubeObject[] {
  const { rules, isolation, nodeView, ...own } = spec
  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': namespace } }
  const defaults = (isolation ?? nodeView) && { isolation, nodeView }
  return [
    {
      apiVersion: API_VERSION,
      kind: 'VirtualClusterClass',
      metadata: { name },
      spec: { namespaceSelector, defaults, rules },
    },
    {
      apiVersion: API_VERSION,
      kind: 'VirtualCluster',
      metadata: { name, namespace },
      spec: { className: name, ...own },
    },
  ]
}

/** The inverse of {@link splitIntoObjects}. Returns undefined for other documents, because a class can mean more than a spec. */
export function joinObjects(documents: readonly unknown[]): KubeObject | undefined {
  const [virtualClass, cluster] = ['VirtualClusterClass', 'VirtualCluster'].map((kind) =>
    documents.find((one): one is KubeObject => isObject(one) && one['kind'] === kind && isObject(one['spec'])),
  )
  if (documents.length !== 2 || virtualClass === undefined || cluster === undefined) return undefined
  const { className, ...own } = cluster['spec']
  const { namespaceSelector: _, defaults, ...rest } = virtualClass['spec']
  const granted = { ...defaults, ...rest }
  const isJoinable = (field: string): boolean => ['rules', 'isolation', 'nodeView'].includes(field) && !(field in own)
  if (className !== virtualClass.metadata?.name || defaults?.rules !== undefined) return undefined
  return Object.keys(granted).every(isJoinable) ? { ...cluster, spec: { ...granted, ...own } } : undefined
}
