/**
 * The add-on for the pod network and NetworkPolicies: kube-router. It routes traffic between nodes of the same subnet,
 * and tunnels it between subnets.
 */
import { buildServerEnv, type AddOn } from './contract.ts'
import { buildServiceAccount, buildConfigMap, kernel, buildDaemonSet, buildReaderRole } from './objects.ts'

const NAME = 'kube-router'
const IMAGE = 'docker.io/cloudnativelabs/kube-router:v2.1.0'
const FILE = '10-kuberouter.conflist'

/** The CNI configuration. kube-router fills in the pod CIDR on each node. */
const PLUGINS = {
  cniVersion: '1.0.0',
  name: 'pods',
  plugins: [
    {
      type: 'bridge',
      name: 'kubernetes',
      bridge: 'kube-bridge',
      isDefaultGateway: true,
      hairpinMode: true,
      ipam: { type: 'host-local' },
    },
    { type: 'portmap', capabilities: { portMappings: true, snat: true } },
  ],
}

/** Installs the CNI plugins and configuration. Existing files are kept, because they may be in use. */
const INSTALL = `set -e
for plugin in bridge host-local loopback portmap; do
  [ -x /opt/cni/bin/$plugin ] && continue
  cp /usr/libexec/cni/$plugin /opt/cni/bin/.$plugin
  mv /opt/cni/bin/.$plugin /opt/cni/bin/$plugin
done
[ -f /etc/cni/net.d/${FILE} ] && exit 0
cp /etc/kube-router/${FILE} /etc/cni/net.d/.kube-router
mv /etc/cni/net.d/.kube-router /etc/cni/net.d/${FILE}
`

export const network: AddOn = {
  name: 'network',
  objects(facts) {
    const map = buildConfigMap(NAME, { [FILE]: `${JSON.stringify(PLUGINS, undefined, 2)}\n` })
    const settings = { name: 'settings', mountPath: '/etc/cni/net.d' }
    const directory = (name: string, path: string, type: string) => ({ name, hostPath: { path, type } })
    const pod = {
      initContainers: [
        {
          name: 'install',
          image: IMAGE,
          command: ['/bin/sh', '-c', INSTALL],
          volumeMounts: [
            settings,
            { name: 'programs', mountPath: '/opt/cni/bin' },
            { name: 'config', mountPath: '/etc/kube-router' },
          ],
        },
      ],
      containers: [
        {
          name: NAME,
          image: IMAGE,
          args: [
            '--run-router=true',
            '--run-firewall=true',
            '--run-service-proxy=false',
            // Keeps the routes while kube-router restarts.
            '--bgp-graceful-restart=true',
            `--service-cluster-ip-range=${facts.services}`,
            // Host nodes are not BGP peers. The tenant's own nodes are annotated as peers when they join.
            ...(facts.mixed === true ? ['--nodes-full-mesh=false'] : []),
            '--hostname-override=$(NODE_NAME)',
          ],
          env: [
            { name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
            { name: 'KUBE_ROUTER_CNI_CONF_FILE', value: `/etc/cni/net.d/${FILE}` },
            ...buildServerEnv(facts),
          ],
          resources: { requests: { cpu: '100m', memory: '128Mi' } },
          livenessProbe: {
            httpGet: { path: '/healthz', port: 20_244 },
            initialDelaySeconds: 10,
            timeoutSeconds: 5,
            failureThreshold: 5,
          },
          // kube-router manages the node's links, routes and packet filter rules.
          securityContext: { privileged: true },
          volumeMounts: [settings, ...kernel.mounts],
        },
      ],
      volumes: [
        { name: 'config', configMap: { name: NAME } },
        directory('settings', '/etc/cni/net.d', 'DirectoryOrCreate'),
        directory('programs', '/opt/cni/bin', 'DirectoryOrCreate'),
        ...kernel.volumes,
      ],
    }
    return [
      buildServiceAccount(NAME),
      ...buildReaderRole(NAME, `tenantry:${NAME}`, {
        '': ['namespaces', 'pods', 'services', 'nodes', 'endpoints'],
        'networking.k8s.io': ['networkpolicies'],
        'discovery.k8s.io': ['endpointslices'],
      }),
      map,
      buildDaemonSet(NAME, map, pod, facts),
    ]
  },
}
