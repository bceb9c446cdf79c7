/** Translates the status conditions that host controllers set on routes and Gateways. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Condition as ApiCondition } from '../../../machinery/types/kinds.ts'
import type { Tenant } from '../../types.ts'
import { translateMessage } from '../../translate/event.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const MESSAGES_COST: Cost = {
  cause: 'replacing the names of its references in the messages of status',
  fix: 'use fewer references',
}

export type Condition = Partial<Pick<ApiCondition, 'message' | 'observedGeneration'>>

interface Location {
  readonly namespace: string
  readonly name: string
}

/** An object that a message may name, as it is on the host and in the virtual cluster. */
export interface Rename {
  readonly host: Location
  readonly own: Location
}

const LABEL = '[a-z0-9][-a-z0-9]*'
const REFERENCE_PATTERN = new RegExp(
  [
    String.raw`(?<![-\w./])(?<namespace>${LABEL})/(?<name>[-.a-z0-9]*[a-z0-9])`,
    String.raw`(?<![-\w])(?<service>${LABEL})\.(?<zone>${LABEL})(?=\.svc\b)`,
    String.raw`(?<=\bnamespace ["']?)(?<announced>${LABEL})(?![-\w/])`,
    String.raw`(?<![-\w])${LABEL}(?![-\w])`,
  ].join('|'),
  'g',
)

type Groups = Partial<Record<'namespace' | 'name' | 'service' | 'zone' | 'announced', string>>

/** Returns the conditions with the tenant's names and the tenant object's generation. */
export function translateConditions(
  conditions: readonly Condition[] | undefined,
  host: KubeObject,
  object: KubeObject,
  tenant: Tenant,
  references: readonly Rename[],
): readonly Condition[] {
  const { generation = 1 } = object.metadata
  chargeWork(references.length, MESSAGES_COST)
  const renames = [{ host: host.metadata as Location, own: object.metadata as Location }, ...references]
  const translate = (message: string): string =>
    translateMessage(translateReferences(message, renames, tenant), host, object, tenant)
  return (conditions ?? []).map((condition) => ({
    ...condition,
    ...(condition.message !== undefined && { message: translate(condition.message) }),
    ...(condition.observedGeneration !== undefined && {
      observedGeneration:
        condition.observedGeneration === host.metadata.generation ? generation : Math.max(generation - 1, 0),
    }),
  }))
}

/** `translateMessage` knows only the object's own namespace, and keeps even that if tenants share it on the host. */
function translateReferences(message: string, renames: readonly Rename[], { placement }: Tenant): string {
  const findNamespace = (namespace: string): string | undefined =>
    renames.find(({ host }) => host.namespace === namespace)?.own.namespace
  const locate = (namespace: string, name: string): Location =>
    renames.find(({ host }) => host.namespace === namespace && host.name === name)?.own ?? {
      namespace: findNamespace(namespace) ?? namespace,
      name,
    }
  return message.replace(REFERENCE_PATTERN, (text: string, ...rest: unknown[]) => {
    chargeWork(renames.length * 2, MESSAGES_COST)
    const { namespace, name, service, zone, announced } = rest.at(-1) as Groups
    if (announced !== undefined) return findNamespace(announced) ?? text
    if (name !== undefined || service !== undefined) {
      const own = locate((namespace ?? zone)!, (name ?? service)!)
      return name === undefined ? `${own.name}.${own.namespace}` : `${own.namespace}/${own.name}`
    }
    // Only a generated name cannot be an ordinary word.
    for (const { host, own } of renames) {
      if (text === host.name) return own.name
      if (placement.mode === 'namespaces' && text === placement.namespace(own.namespace)) return own.namespace
    }
    return text
  })
}
