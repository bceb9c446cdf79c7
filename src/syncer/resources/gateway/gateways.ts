/** Syncs the Gateways of offered GatewayClasses to the host, and their status back. */
import type { Resource } from '../../../client/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { Descriptor, TenantView, Translation } from '../../types.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import { labels } from '../../identity.ts'
import type { LabelSelector } from '../../translate/metadata.ts'
import { restrictsAccess } from '../publishing/access-control.ts'
import { checkRequestedAddress } from '../publishing/addresses.ts'
import { publishAnnotations } from '../publishing/annotations.ts'
import { carried, data, fields, GROUP, left, refused, Walk, type Part } from './shape.ts'
import { tenantConditions, type Condition } from './status.ts'

export interface Listener {
  readonly name: string
  readonly allowedRoutes?: { readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector } }
}

const authorities = fields({ validation: fields({ caCertificateRefs: data, mode: carried }) })

/**
 * Controllers copy IP addresses into `externalIPs` of a Service (CVE-2020-8554), and treat other address types as the
 * name of a Service or of a reserved address on the host. An entry without a value requests any address of its type.
 */
const addresses: Part = (value, path, walk) => {
  const requested = [value].flat() as readonly { type?: string; value?: string }[]
  for (const [i, { type = 'IPAddress', value: address = '' }] of requested.entries()) {
    if (address === '' && (type === 'IPAddress' || type === 'Hostname')) continue
    const reason =
      type === 'IPAddress'
        ? checkRequestedAddress(walk.view, address)
        : 'names an address of the host: use an IP address, or remove the entry'
    if (reason !== undefined) walk.refused.push(`${path}[${i}] ${reason}`)
  }
  return value
}

/** Options are not synced; a listener that would lose one for client certificates would accept every client. */
const tlsOptions: Part = (value, path, walk) =>
  /mutual|mtls|client|verify|auth/i.test(JSON.stringify(value))
    ? refused('is not synced, and the listener would accept clients without a certificate: use spec.tls.frontend')(
        value,
        path,
        walk,
      )
    : left('is not synced to the host: tenants cannot set options for the host controller')(value, path, walk)

/** The field is not synced. Its annotations, labels and parameters can make a load balancer internal or limit its clients. */
const infrastructure: Part = (value, path, walk) => {
  const {
    annotations,
    labels: own,
    parametersRef,
  } = value as { annotations?: StringMap; labels?: StringMap; parametersRef?: object }
  const restricting = Object.entries({ ...annotations, ...own }).find(([key, text]) => restrictsAccess(key, text))
  const lost = restricting?.[0] ?? (parametersRef === undefined ? undefined : 'parametersRef')
  const part =
    lost === undefined
      ? left('is not synced to the host, because it would label or annotate host objects')
      : refused(
          `is not synced, and without ${lost} the Gateway could be open to more clients: remove it, or ask the host administrator for a GatewayClass with these settings`,
        )
  return part(value, path, walk)
}

/** On the host, a listener accepts all routes of the tenant. `allowedRoutes` is enforced when a route is translated. */
const namespaces: Part = (_, __, { view: { tenant } }) =>
  tenant.placement.mode === 'single'
    ? { from: 'Same' }
    : { from: 'Selector', selector: { matchLabels: { [labels.cluster]: tenant.uid } } }

const spec = fields({
  gatewayClassName: carried,
  addresses,
  listeners: fields({
    name: carried,
    hostname: carried,
    port: carried,
    protocol: carried,
    tls: fields({
      mode: carried,
      certificateRefs: data,
      options: tlsOptions,
    }),
    allowedRoutes: fields({ kinds: carried, namespaces }),
  }),
  tls: fields({
    backend: fields({ clientCertificateRef: data }),
    frontend: fields({ default: authorities, perPort: fields({ port: carried, tls: authorities }) }),
  }),
  infrastructure,
  allowedListeners: left('has no effect, because ListenerSets are not synced to the host'),
})

const resource: Resource = { group: GROUP, version: 'v1', resource: 'gateways', kind: 'Gateway', namespaced: true }

function walk(gateway: KubeObject, view: TenantView): { readonly spec: unknown; readonly walk: Walk } {
  const own = new Walk(view, { kind: 'Gateway', namespace: gateway.metadata.namespace! })
  const { listeners = [], ...rest } = gateway['spec'] as { listeners?: readonly Listener[] }
  // The default, `Same`, does not fit the host, whose namespaces differ, so `namespaces` is always translated.
  const all = listeners.map((one) => ({ ...one, allowedRoutes: { ...one.allowedRoutes, namespaces: {} } }))
  return { spec: spec({ ...rest, listeners: all }, 'spec', own), walk: own }
}

const classOf = (gateway: KubeObject, view: TenantView) =>
  view.classOf('GatewayClass', gateway['spec'].gatewayClassName as string)

export const gateways: Descriptor = {
  kind: 'Gateway',
  resource,
  versions: ['v1', 'v1beta1'],

  uses: (gateway, view) => (classOf(gateway, view) === 'host' ? [...walk(gateway, view).walk.uses] : []),

  toHost(gateway, view, host): Translation {
    const { placement } = view.tenant
    const namespace = gateway.metadata.namespace!
    const servedBy = classOf(gateway, view)
    if (servedBy === 'own') return { absent: undefined }
    if (servedBy === undefined) {
      const offered = view.offered('GatewayClass').join(', ') || 'none'
      return { absent: `spec.gatewayClassName is ${gateway['spec'].gatewayClassName}, which the host administrator does not offer; offered: ${offered}` } // prettier-ignore
    }
    const translated = walk(gateway, view)
    if (translated.walk.refused.length > 0) return { absent: translated.walk.refused.join('; ') }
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
      told: translated.walk.told,
    }
  },

  change(desired, host) {
    const change = mergeDiff(host['spec'], desired['spec'])
    return change === undefined ? undefined : { type: 'merge', body: { spec: change } }
  },

  toTenant(gateway, host, { tenant }) {
    const known = host['status'] as { conditions?: Condition[]; listeners?: { conditions?: Condition[] }[] } | undefined
    if (known === undefined) return {}
    const conditions = (of: readonly Condition[] | undefined) => tenantConditions(of, host, gateway, tenant)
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
export function openListeners(gateway: KubeObject, namespace: string, view: TenantView): readonly string[] {
  const { listeners = [] } = gateway['spec'] as { listeners?: readonly Listener[] }
  const open = listeners.filter(({ allowedRoutes }) => {
    const { from = 'Same', selector = {} } = allowedRoutes?.namespaces ?? {}
    if (from === 'Selector') return view.namespacesWith(selector).includes(namespace)
    return from === 'All' || (from === 'Same' && namespace === gateway.metadata.namespace)
  })
  return open.map(({ name }) => name)
}
