/** Validates host rules. It is separate from host-rules.ts, so that the library and pod admission do not load it. */
import { parsePrefix } from '../../machinery/ip.ts'
import { checkClassSelectors } from './class-selectors.ts'
import { checkCustomRules } from './custom-resource-rules.ts'
import { checkFromHostRules } from './from-host-rules.ts'
import { checkHostNameRules } from './host-name-rules.ts'
import type { HostRules } from './host-rules.ts'
import { checkImageMirrors } from './image-mirrors.ts'
import { checkNamespaceMetadata } from './namespace-metadata.ts'
import { checkServiceMappings } from './service-mappings.ts'
import { checkWorkloadIdentityRule } from './workload-identity.ts'

/** The value type of each rule, or the function that validates it. */
export const RULE_TYPES: Readonly<
  Record<
    keyof HostRules,
    'strings' | 'ranges' | 'boolean' | 'string' | 'custom' | 'fromHost' | ((rule: unknown) => void)
  >
> = {
  annotations: 'strings',
  reservedLabels: 'strings',
  reservedTaints: 'strings',
  runtimeClasses: 'strings',
  nodeLabels: 'strings',
  schedulers: 'strings',
  csiDrivers: 'strings',
  volumes: 'strings',
  endpoints: 'ranges',
  addresses: 'ranges',
  externalNames: 'strings',
  clusterDomain: 'string',
  ingressClasses: 'strings',
  hostNames: checkHostNameRules,
  namespaceLabels: (rule) => checkNamespaceMetadata('namespaceLabels', rule),
  namespaceAnnotations: (rule) => checkNamespaceMetadata('namespaceAnnotations', rule),
  storageClasses: 'strings',
  volumeAttributesClasses: 'strings',
  volumeSnapshotClasses: 'strings',
  deviceClasses: 'strings',
  gatewayClasses: 'strings',
  gateways: 'strings',
  priorityClasses: 'strings',
  classSelectors: checkClassSelectors,
  preemption: 'boolean',
  patches: () => undefined,
  imageMirrors: checkImageMirrors,
  daemonSets: 'boolean',
  customResources: 'custom',
  fromHost: 'fromHost',
  hostServices: (rule) => checkServiceMappings('hostServices', rule),
  publishedServices: (rule) => checkServiceMappings('publishedServices', rule),
  kubeconfigNamespaces: 'strings',
  exclusiveHosts: 'boolean',
  serviceAccount: 'string',
  workloadIdentity: checkWorkloadIdentityRule,
}

/** The rules are wrong as a whole. The message of any other TypeError continues the path of the rules. */
export class RuleSetError extends TypeError {}

/** Validates user-supplied rules, except `patches`, which need CEL: see patches/compile.ts. @throws TypeError that names the invalid rule and the expected value */
export function checkRules(value: unknown): Partial<HostRules> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new RuleSetError('rules must be an object, such as {"ingressClasses": ["public"]}')
  for (const [key, rule] of Object.entries(value)) {
    const type = Object.hasOwn(RULE_TYPES, key) ? RULE_TYPES[key as keyof HostRules] : undefined
    if (type === undefined)
      throw new RuleSetError(`unknown rule ${key}; the rules are ${Object.keys(RULE_TYPES).join(', ')}`)
    if (typeof type === 'function') type(rule)
    if (type === 'boolean' && typeof rule !== 'boolean') throw new TypeError(`${key} must be true or false`)
    if (type === 'string' && typeof rule !== 'string') throw new TypeError(`${key} must be a string`)
    if (type === 'custom') checkCustomRules(rule)
    if (type === 'fromHost') checkFromHostRules(rule)
    if (type !== 'strings' && type !== 'ranges') continue
    if (rule === null)
      throw new TypeError(`${key} is empty; it must be a list of strings: write [] for none, or remove the key`)
    if (!Array.isArray(rule) || rule.some((one) => typeof one !== 'string'))
      throw new TypeError(`${key} must be a list of strings`)
    const wrong = type === 'ranges' && (rule as readonly string[]).find((range) => parsePrefix(range) === undefined)
    if (wrong !== false && wrong !== undefined)
      throw new TypeError(`${key}: ${JSON.stringify(wrong)} is not a CIDR, such as 10.0.0.0/8`)
  }
  return value
}
