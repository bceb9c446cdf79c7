/** The configuration of the kubelet and kube-proxy. Kubelet files are written as JSON, which is valid YAML. */

export interface KubeletFiles {
  /** containerd's socket. */
  readonly runtime: string
  readonly cgroup: string
  /** Address of the cluster's DNS. */
  readonly dns: string
  /** The CA of the kubelet's clients. */
  readonly clientCa: string
  /** Name servers of pods that do not want the cluster's. */
  readonly resolvConf: string
  readonly podLogs: string
}

export function kubeletConfiguration(files: KubeletFiles): object {
  return {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${files.runtime}`,
    cgroupDriver: 'cgroupfs',
    cgroupRoot: `/${files.cgroup}`,
    failCgroupV1: false,
    failSwapOn: false,
    oomScoreAdj: 0,
    maxOpenFiles: 20_000,
    address: '::',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: files.clientCa },
    },
    authorization: { mode: 'Webhook' },
    clusterDNS: [files.dns],
    clusterDomain: 'cluster.local',
    resolvConf: files.resolvConf,
    podLogsDir: files.podLogs,
    // The disk belongs to the test's host, however full it is, and garbage-collected images cannot be pulled again.
    evictionHard: { 'memory.available': '100Mi', 'nodefs.available': '1%', 'imagefs.available': '1%' },
    imageGCHighThresholdPercent: 100,
    imageGCLowThresholdPercent: 99,
    serializeImagePulls: false,
    registryPullQPS: 0,
    allowedUnsafeSysctls: ['kernel.shm*', 'kernel.msg*'],
  }
}

export function proxyConfiguration(kubeconfig: string, node: string, pods: string): object {
  return {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    mode: 'nftables',
    clusterCIDR: pods,
    clientConnection: { kubeconfig },
    hostnameOverride: node,
    oomScoreAdj: 0,
    // The conntrack table size is a kernel-wide setting, not one of this network namespace.
    conntrack: { maxPerCore: 0 },
  }
}
