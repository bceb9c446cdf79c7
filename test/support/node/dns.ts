/** The objects of a standard CoreDNS deployment. */
import { images } from './images.ts'

const COREFILE = `.:53 {
  errors
  health
  ready
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    pods insecure
    fallthrough in-addr.arpa ip6.arpa
    ttl 0
  }
  cache 5
  reload
}
`

/** Returns the CoreDNS objects as a List for `kubectl create`. */
export function dnsObjects(address: string): object {
  const metadata = { name: 'coredns', namespace: 'kube-system' }
  const labels = { 'k8s-app': 'kube-dns' }
  const role = { name: 'system:coredns' }
  const rule = (group: string, ...resources: string[]) => ({ apiGroups: [group], resources, verbs: ['list', 'watch'] })
  const port = (name: string, protocol: string) => ({ name, protocol, port: 53 })
  return {
    apiVersion: 'v1',
    kind: 'List',
    items: [
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRole',
        metadata: role,
        rules: [rule('', 'services', 'pods', 'namespaces'), rule('discovery.k8s.io', 'endpointslices')],
      },
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRoleBinding',
        metadata: role,
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role.name },
        subjects: [{ kind: 'ServiceAccount', ...metadata }],
      },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { Corefile: COREFILE } },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { ...metadata, labels },
        spec: {
          selector: { matchLabels: labels },
          template: {
            metadata: { labels },
            spec: {
              serviceAccountName: metadata.name,
              dnsPolicy: 'Default',
              priorityClassName: 'system-cluster-critical',
              containers: [
                {
                  name: 'coredns',
                  image: images.coredns,
                  args: ['-conf', '/etc/coredns/Corefile'],
                  volumeMounts: [{ name: 'config', mountPath: '/etc/coredns' }],
                  readinessProbe: { httpGet: { path: '/ready', port: 8181 }, periodSeconds: 1 },
                },
              ],
              volumes: [{ name: 'config', configMap: { name: metadata.name } }],
            },
          },
        },
      },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'kube-dns', namespace: 'kube-system', labels },
        spec: {
          clusterIP: address,
          ipFamilyPolicy: 'PreferDualStack',
          selector: labels,
          ports: [port('dns', 'UDP'), port('dns-tcp', 'TCP')],
        },
      },
    ],
  }
}
