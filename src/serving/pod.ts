/** The pod that this process runs in, from the environment variables that `tenantry install` sets. */

export interface Pod {
  /** One address per IP family. */
  readonly ips: readonly string[]
  readonly name: string
  readonly namespace: string
}

/** Returns undefined outside the pod of an installation. */
export function readOwnPod(env: NodeJS.ProcessEnv = process.env): Pod | undefined {
  const { KUBERNETES_SERVICE_HOST: host, POD_IPS: ips, POD_NAME: name, POD_NAMESPACE: namespace } = env
  if (!host || !ips || !name || !namespace) return undefined
  return { ips: ips.split(','), name, namespace }
}

/** The mount path of the installation's volume. */
export const POD_DATA_DIR = '/data'
/** The port of the kubelet's probes. */
export const POD_PROBE_PORT = 8081
/** The port that Prometheus scrapes. */
export const POD_METRICS_PORT = 8443
/** The metrics port on the pod's loopback address. Other pods cannot reach it; users can with a port-forward. */
export const POD_LOCAL_METRICS_PORT = 8082
