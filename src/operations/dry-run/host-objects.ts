/** The manager's checks of a new virtual cluster against other objects of the host, run with the user's permissions. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { InvalidSpecError } from '../../manager/api/errors.ts'
import { isQuarantined } from '../../manager/api/quarantine.ts'
import { kubeconfigSecretName, type VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { explainUncheckedFork, FORK_POLICY_NAME, FORK_POLICY_PARTS } from '../../manager/escalation/fork-policy.ts'
import { validateFork } from '../../manager/fork/checks.ts'
import { describeMissingSource } from '../../manager/fork/source.ts'
import {
  describeTakenNames,
  getOwnAddresses,
  listServiceNames,
} from '../../manager/networking/host-service-identity.ts'
import type { HostRanges } from '../../manager/networking/service-range.ts'
import { checkSecretOwner } from '../../manager/runtime/kubeconfigs/secret.ts'
import { listNodeRanges } from '../../syncer/host/addresses.ts'

/** @throws InvalidSpecError, StatusError */
export async function checkKubeconfigSecret(host: Client, object: VirtualCluster): Promise<void> {
  const where = { namespace: object.metadata.namespace! }
  const secret = await ignoreNotFound(host.get(resources.secrets, kubeconfigSecretName(object.metadata), where))
  if (secret !== undefined) checkSecretOwner(secret, object)
}

/** @throws InvalidSpecError, StatusError */
export async function checkServiceName(host: Client, { metadata }: VirtualCluster): Promise<void> {
  const owner = { name: metadata.name!, namespace: metadata.namespace! }
  for (const name of listServiceNames(owner.name, 'api')) {
    const service = await ignoreNotFound(host.get(resources.services, name, { namespace: owner.namespace }))
    if (service === undefined || getOwnAddresses(service, owner, 'api') !== undefined) return
  }
  throw new InvalidSpecError(describeTakenNames(owner, 'api'))
}

/** @param fork has the effective spec, with `from` @throws InvalidSpecError, StatusError */
export async function checkSource(host: Client, fork: VirtualCluster): Promise<void> {
  const { name, namespace = fork.metadata.namespace! } = fork.spec.from!
  const source = await ignoreNotFound(host.get<VirtualCluster>(resources.virtualclusters, name, { namespace }))
  if (source === undefined || source.metadata.deletionTimestamp !== undefined)
    throw new InvalidSpecError(describeMissingSource(namespace, name))
  if (isQuarantined(source))
    throw new InvalidSpecError(`spec.from: ${namespace}/${name} is quarantined; see its condition Quarantined`)
  validateFork(fork, source)
}

/** @throws InvalidSpecError, StatusError */
export async function checkForkPolicy(host: Client, fork: VirtualCluster): Promise<void> {
  // A denial concerns the user here, and must not be reported as one of the manager.
  for (const [resource] of FORK_POLICY_PARTS) await ignoreNotFound(host.get(resource, FORK_POLICY_NAME))
  const problem = await explainUncheckedFork(host, fork)
  if (problem !== undefined) throw new InvalidSpecError(`spec.from: ${problem}`)
}

/** @throws StatusError */
export async function readHostRanges(host: Client): Promise<HostRanges> {
  const cidrs = await ignoreNotFound(host.list(resources.servicecidrs))
  const { items: nodes } = await host.list(resources.nodes)
  return { services: (cidrs?.items ?? []).flatMap(({ spec }) => spec.cidrs as string[]), nodes: listNodeRanges(nodes) }
}
