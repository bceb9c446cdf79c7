/** Runs requests as one of a cluster's ServiceAccounts. */
import type { Client } from '../../src/client/contract.ts'
import { formatKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'

/** Returns the account's kubeconfig for the cluster of `kubeconfig`. */
export async function asAccount(host: Client, kubeconfig: string, namespace: string, name: string): Promise<string> {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} }
  const { status } = await host.create(resources.serviceaccounts, request, { namespace, name, subresource: 'token' })
  const { server, ca } = parseKubeconfig(kubeconfig)
  return formatKubeconfig(name, { server, ca: ca!, token: status.token as string })
}
