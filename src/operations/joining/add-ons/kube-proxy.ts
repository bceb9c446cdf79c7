/** The add-on that routes Service traffic: kube-proxy. */
import { dumpYaml } from '../../../machinery/codec/yaml/dump.ts'
import { buildServerEnv, type AddOn } from './contract.ts'
import { buildServiceAccount, bindServiceAccount, buildConfigMap, kernel, buildDaemonSet } from './objects.ts'

const NAME = 'kube-proxy'

export const kubeProxy: AddOn = {
  name: NAME,
  objects(facts) {
    const config = {
      apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
      kind: 'KubeProxyConfiguration',
      clusterCIDR: facts.pods,
    }
    const map = buildConfigMap(NAME, { 'config.conf': dumpYaml(config) })
    const pod = {
      containers: [
        {
          name: NAME,
          // The version skew policy forbids a kube-proxy that is newer, or much older, than the API server.
          image: `registry.k8s.io/kube-proxy:${facts.version}`,
          command: [
            '/usr/local/bin/kube-proxy',
            '--config=/var/lib/kube-proxy/config.conf',
            '--hostname-override=$(NODE_NAME)',
          ],
          env: [
            { name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
            ...buildServerEnv(facts),
          ],
          resources: { requests: { cpu: '50m', memory: '64Mi' } },
          // kube-proxy writes packet filter rules and sysctls.
          securityContext: { privileged: true },
          volumeMounts: [{ name: 'config', mountPath: '/var/lib/kube-proxy' }, ...kernel.mounts],
        },
      ],
      volumes: [{ name: 'config', configMap: { name: NAME } }, ...kernel.volumes],
    }
    return [
      buildServiceAccount(NAME),
      bindServiceAccount('kubeadm:node-proxier', 'system:node-proxier', NAME),
      map,
      buildDaemonSet(NAME, map, pod, facts),
    ]
  },
}
