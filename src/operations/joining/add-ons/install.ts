/** Installs add-ons in a virtual cluster, or updates them to its version. The tenant's changes are preserved. */
import type { Client } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { ResourceObject } from '../objects.ts'
import type { AddOn, AddOnFacts } from './contract.ts'
import { dns } from './dns.ts'
import { kubeProxy } from './kube-proxy.ts'
import { network } from './network.ts'

export const ADD_ONS: readonly AddOn[] = [network, kubeProxy, dns]
const MANAGED_BY = 'app.kubernetes.io/managed-by'

export interface InstallAddOnsOptions {
  /** The add-ons to install, overwriting changes to their workloads. @default the add-ons that are already installed */
  readonly requested?: readonly string[]
  /** Whether this is the first token. All add-ons are then installed, unless `requested` is set. */
  readonly isNew: boolean
  /** Reports an add-on that was not updated. */
  report(text: string): void
}

export async function installAddOns(
  tenant: Client,
  facts: AddOnFacts,
  { requested, isNew, report }: InstallAddOnsOptions,
): Promise<void> {
  for (const addOn of ADD_ONS) {
    const objects = addOn.objects(facts)
    const program = objects.at(-1)!
    const existing = await find(tenant, program)
    const isOurs = existing?.metadata.labels?.[MANAGED_BY] === 'tenantry'
    const isRequested = requested?.includes(addOn.name) === true
    if (!isRequested && !isOurs && (existing !== undefined || !isNew || requested !== undefined)) continue
    for (const one of objects) {
      const kept = await apply(tenant, one, existing, isRequested)
      if (kept === undefined) continue
      if (isConfiguration(one)) {
        if (addOn === dns && facts.dnsSettings !== undefined)
          report(
            `spec.dns was not written, because the ConfigMap kube-system/coredns was modified; edit it yourself, or delete it and run this command again: ${kept}`,
          )
      } else
        report(
          `add-on ${addOn.name} was not updated, because it was modified; "--add-ons ${addOn.name}" overwrites the changes: ${kept}`,
        )
    }
  }
}

const isConfiguration = ({ resource }: ResourceObject): boolean => resource.resource === 'configmaps'

const getNamespaceQuery = ({ object }: ResourceObject) =>
  object.metadata.namespace === undefined ? {} : { namespace: object.metadata.namespace }

const find = (tenant: Client, one: ResourceObject): Promise<KubeObject | undefined> =>
  ignoreNotFound(tenant.get(one.resource, one.object.metadata.name!, getNamespaceQuery(one)))

/** @returns the conflict message if another field manager owns a field; the object is then unchanged */
async function apply(
  tenant: Client,
  one: ResourceObject,
  program: KubeObject | undefined,
  force: boolean,
): Promise<string | undefined> {
  const { resource, object } = one
  const labels = { ...object.metadata.labels, [MANAGED_BY]: 'tenantry' }
  const body: KubeObject = { ...object, metadata: { ...object.metadata, labels } }
  // Keep the replica count, which the tenant or an autoscaler may have set.
  const replicas: unknown = program?.['spec']?.replicas
  if (object['spec']?.replicas !== undefined && replicas !== undefined) body['spec'] = { ...body['spec'], replicas }
  try {
    const patch = { type: 'apply', body, force: force && !isConfiguration(one) } as const
    await tenant.patch(resource, object.metadata.name!, patch, { ...getNamespaceQuery(one), fieldManager: 'tenantry' })
  } catch (error) {
    if (!isReason(error, 'Conflict')) throw error
    return error.message
  }
  return undefined
}
