/** Syncs the Gateways of offered GatewayClasses to the host, and their status back. */
import type { Resource } from '../../../client/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { StringMap } from '../../../machinery/object.ts'
import type { Descriptor, TenantView, Translation } from '../../types.ts'
import { explainMissingClass } from '../classes.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import { isCopiedFromHost, labels } from '../../identity.ts'
import type { LabelSelector } from '../../translate/metadata.ts'
import { restrictsAccess } from '../publishing/access-control.ts'
import { checkRequestedAddress } from '../publishing/addresses.ts'
import { checkAllowedHostNames } from '../publishing/allowed-host-names.ts'
import { publishAnnotations } from '../publishing/annotations.ts'
import {
  copyField,
  translateCertificateRef,
  allowFields,
  GATEWAY_API_GROUP,
  dropField,
  rejectField,
  SpecTranslation,
  type FieldTranslator,
} from './field-allowlist.ts'
import { translateConditions, type Condition } from './status.ts'
import type { PartialObject } from '../../policy/partial-object.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import { ITEM_STEPS } from '../../translate/budget.ts'

const LISTENERS_COST: Cost = {
  cause: 'matching each entry of spec.parentRefs against the listeners of its Gateway',
  fix: 'use fewer parents or listeners',
}

export interface Listener {
  readonly name: string
  readonly hostname?: string
  readonly protocol?: string
  readonly allowedRoutes?: { readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector } }
}

export type Gateway = PartialObject<{ spec: { gatewayClassName: string; listeners?: readonly Listener[] } }>

const caValidation = allowFields({
  validation: allowFields({ caCertificateRefs: translateCertificateRef, mode: copyField }),
})

/**
 * Controllers copy IP addresses into `externalIPs` of a Service (CVE-2020-8554), and treat other address types as the
 * name of a Service or of a reserved address on the host. An entry without a value requests any address of its type.
 */
const addresses: FieldTranslator = (value, path, walk) => {
  const requested = [value].flat() as readonly { type?: string; value?: string }[]
  for (const [i, { type = 'IPAddress', value: address = '' }] of requested.entries()) {
    if (address === '' && (type === 'IPAddress' || type === 'Hostname')) continue
    const reason =
      type === 'IPAddress'
        ? checkRequestedAddress(walk.view, address)
        : 'names an address of the host: use an IP address, or remove the entry'
    if (reason !== undefined) walk.errors.push(`${path}[${i}] ${reason}`)
  }
  return value
}

/** Options are not synced; a listener that would lose one for client certificates would accept every client. */
const tlsOptions: FieldTranslator = (value, path, walk) =>
  /mutual|mtls|client|verify|auth/i.test(JSON.stringify(value))
    ? rejectField('is not synced, and the listener would accept clients without a certificate: use spec.tls.frontend')(
        value,
        path,
        walk,
      )
    : dropField('is not synced to the host: tenants cannot set options for the host controller')(value, path, walk)

/** The field is not synced. Its annotations, labels and parameters can make a load balancer internal or limit its clients. */
const infrastructure: FieldTranslator = (value, path, walk) => {
  const {
    annotations,
    labels: own,
    parametersRef,
  } = value as { annotations?: StringMap; labels?: StringMap; parametersRef?: object }
  const restricting = Object.entries({ ...annotations, ...own }).find(([key, text]) => restrictsAccess(key, text))
  const lost = restricting?.[0] ?? (parametersRef === undefined ? undefined : 'parametersRef')
  const part =
    lost === undefined
      ? dropField('is not synced to the host, because it would label or annotate host objects')
      : rejectField(
          `is not synced, and without ${lost} the Gateway could be open to more clients: remove it, or ask the host administrator for a GatewayClass with these settings`,
        )
  return part(value, path, walk)
}

/** On the host, a listener accepts all routes of the tenant. `allowedRoutes` is enforced when a route is translated. */
const namespaces: FieldTranslator = (_, __, { view: { tenant } }) =>
  tenant.placement.mode === 'single'
    ? { from: 'Same' }
    : { from: 'Selector', selector: { matchLabels: { [labels.cluster]: tenant.uid } } }

const spec = allowFields({
  gatewayClassName: copyField,
  addresses,
  listeners: allowFields({
    name: copyField,
    hostname: copyField,
    port: copyField,
    protocol: copyField,
    tls: allowFields({
      mode: copyField,
      certificateRefs: translateCertificateRef,
      options: tlsOptions,
    }),
    allowedRoutes: allowFields({ kinds: copyField, namespaces }),
  }),
  tls: allowFields({
    backend: allowFields({ clientCertificateRef: translateCertificateRef }),
    frontend: allowFields({ default: caValidation, perPort: allowFields({ port: copyField, tls: caValidation }) }),
  }),
  infrastructure,
  allowedListeners: dropField('has no effect, because ListenerSets are not synced to the host'),
})

const resource: Resource = {
  group: GATEWAY_API_GROUP,
  version: 'v1',
  resource: 'gateways',
  kind: 'Gateway',
  namespaced: true,
}

function translateSpec(gateway: Gateway, view: TenantView): { readonly spec: unknown; readonly walk: SpecTranslation } {
  const own = new SpecTranslation(view, { kind: 'Gateway', namespace: gateway.metadata.namespace! })
  const { listeners = [], ...rest } = gateway.spec!
  // The default, `Same`, does not fit the host, whose namespaces differ, so `namespaces` is always translated.
  const all = listeners.map((one) => ({ ...one, allowedRoutes: { ...one.allowedRoutes, namespaces: {} } }))
  return { spec: spec({ ...rest, listeners: all }, 'spec', own), walk: own }
}

/** Controllers may serve several Gateways at one address, so a listener that can have a host name needs an allowed one. */
function checkListenerHostNames({ spec: own }: Gateway, view: TenantView): string | undefined {
  for (const [i, { hostname, protocol }] of (own!.listeners ?? []).entries()) {
    if (hostname === undefined && (protocol === 'TCP' || protocol === 'UDP')) continue
    const problem = checkAllowedHostNames(view, [hostname], 'set the field')
    if (problem !== undefined) return `spec.listeners[${i}].hostname: ${problem}`
  }
  return undefined
}

/** Returns which cluster serves the class of a Gateway. */
export const getGatewayClassOwner = (gateway: Gateway, view: TenantView): 'host' | 'own' | undefined =>
  view.classOf('GatewayClass', gateway.spec!.gatewayClassName)

export const gateways: Descriptor = {
  kind: 'Gateway',
  resource,
  versions: ['v1', 'v1beta1'],

  uses: (gateway, view) =>
    !isCopiedFromHost(gateway) && getGatewayClassOwner(gateway, view) === 'host'
      ? [...translateSpec(gateway, view).walk.uses]
      : [],

  toHost(gateway: Gateway, view, host): Translation {
    const { placement } = view.tenant
    const namespace = gateway.metadata.namespace!
    const servedBy = getGatewayClassOwner(gateway, view)
    // With `shouldSync`, the changes of a mirror would not queue its routes.
    if (servedBy === 'own' || isCopiedFromHost(gateway)) return { absent: undefined }
    if (servedBy === undefined) {
      const missing = explainMissingClass(view, 'GatewayClass', gateway.spec!.gatewayClassName)
      if (missing !== undefined)
        return { absent: `spec.gatewayClassName is ${gateway.spec!.gatewayClassName}, ${missing}` }
      const offered = view.offered('GatewayClass').join(', ') || 'none'
      return {
        absent: `spec.gatewayClassName is ${gateway.spec!.gatewayClassName}, which the host administrator does not offer; offered: ${offered}`,
      }
    }
    const translated = translateSpec(gateway, view)
    if (translated.walk.errors.length > 0) return { absent: translated.walk.errors.join('; ') }
    const forbidden = checkListenerHostNames(gateway, view)
    if (forbidden !== undefined) return { absent: forbidden }
    const published = publishAnnotations(view, gateway, { host })
    if ('absent' in published) return published
    return {
      object: {
        kind: 'Gateway',
        metadata: {
          name: placement.name(namespace, gateway.metadata.name!),
          namespace: placement.namespace(namespace),
        },
        spec: translated.spec,
      },
      annotations: published.annotations,
      warnings: translated.walk.warnings,
    }
  },

  buildPatch(desired, host) {
    const change = mergeDiff(host['spec'], desired['spec'])
    return change === undefined ? undefined : { type: 'merge', body: { spec: change } }
  },

  toTenant(gateway, host, view) {
    const known = host['status'] as { conditions?: Condition[]; listeners?: { conditions?: Condition[] }[] } | undefined
    if (known === undefined) return {}
    const { renames } = translateSpec(gateway, view).walk
    const conditions = (of: readonly Condition[] | undefined) =>
      translateConditions(of, host, gateway, view.tenant, renames)
    const status = {
      ...known,
      ...(known.conditions !== undefined && { conditions: conditions(known.conditions) }),
      ...(known.listeners !== undefined && {
        listeners: known.listeners.map((one) => ({ ...one, conditions: conditions(one.conditions) })),
      }),
    }
    return equalJson(status, gateway['status']) ? {} : { status }
  },
}

/** Returns the names of the listeners of a tenant's Gateway that accept routes from a namespace. */
export function listAcceptingListeners(gateway: Gateway, namespace: string, view: TenantView): readonly string[] {
  const { listeners = [] } = gateway.spec!
  chargeWork(listeners.length * ITEM_STEPS, LISTENERS_COST)
  const open = listeners.filter(({ allowedRoutes }) => {
    const { from = 'Same', selector = {} } = allowedRoutes?.namespaces ?? {}
    if (from === 'Selector') return view.selectsNamespace(selector, namespace)
    return from === 'All' || (from === 'Same' && namespace === gateway.metadata.namespace)
  })
  return open.map(({ name }) => name)
}
