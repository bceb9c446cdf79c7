/** The keys below `privateNodes`, and the add-ons below `deploy`, which only private nodes get. */
import { mapped, unnecessary, unsupported, type Row } from '../row.ts'
import { isOff, type Setting } from '../setting.ts'

export const hasPrivateNodes = ({ root }: Setting): boolean => root.at('privateNodes').isOn

const isUnused = (setting: Setting): boolean => !hasPrivateNodes(setting) || isOff(setting.value)

// prettier-ignore
export const PRIVATE_NODE_ROWS: readonly Row[] = [
  mapped('privateNodes.enabled', '`nodes: own`; join nodes with `tenantry node-token`', (flag, target) => {
    if (flag.flag() === true) target.set(flag, { nodes: 'own' })
  }),
  unsupported('privateNodes.{kubelet,joinNode}', 'prepare each node yourself, and add options to the `kubeadm join` command of `tenantry node-token`', isUnused),
  unsupported('privateNodes.autoUpgrade', 'upgrade kubelets yourself; `tenantry node-token` reports outdated ones', isUnused),
  unsupported('privateNodes.autoNodes', 'create nodes with the Cluster API and a TenantryControlPlane', isUnused),
  unsupported('privateNodes.defaultProfile', 'prepare each node yourself; Tenantry has no NodeProfiles', isUnused),
  unsupported('privateNodes.vpn', 'run `tenantry node-tunnel` on nodes that the manager cannot reach', isUnused),
  unnecessary('privateNodes.daemon', 'nodes connect to the endpoint of `expose`'),
  unnecessary('deploy.{kubeProxy,cni}', '`tenantry node-token` installs kube-proxy and kube-router on private nodes; choose with `--add-ons`'),
  unsupported('deploy.{metallb,localPathProvisioner,ingressNginx,metricsServer,volumeSnapshotController,csi}', 'install the add-on into the virtual cluster with Helm', isUnused),
  unsupported('deploy.argoCD', 'create the Argo CD Applications yourself, with the kubeconfig Secret of the virtual cluster'),
]
