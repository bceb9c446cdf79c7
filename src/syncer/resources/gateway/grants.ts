/**
 * Evaluates and syncs ReferenceGrants. In placement `single` the host needs none, because it has only one namespace.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Descriptor, Translation, ReferenceSource, ReferenceTarget } from '../../types.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import { allowFields, copyField, GATEWAY_API_GROUP, getServiceHostName, SpecTranslation } from './field-allowlist.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const GRANTS_COST: Cost = {
  cause: 'searching the ReferenceGrants for each reference to another namespace',
  fix: 'use fewer such references, or fewer and shorter grants',
}

interface Grant {
  readonly from: readonly { readonly group: string; readonly kind: string; readonly namespace: string }[]
  readonly to: readonly { readonly group: string; readonly kind: string; readonly name?: string }[]
}

/** Whether one of a namespace's grants allows an object to refer to a target in that namespace. */
export function isGranted(
  grants: readonly KubeObject[],
  own: ReferenceSource,
  { group = '', kind, name }: ReferenceTarget,
): boolean {
  return grants.some(({ spec }) => {
    const { from, to } = spec as Grant
    chargeWork(4 + from.length + to.length, GRANTS_COST)
    return (
      from.some(
        (one) =>
          one.group === (own.group ?? GATEWAY_API_GROUP) && one.kind === own.kind && one.namespace === own.namespace,
      ) && to.some((one) => one.group === group && one.kind === kind && (one.name === undefined || one.name === name))
    )
  })
}

const checkSpec = allowFields({
  from: allowFields({ group: copyField, kind: copyField, namespace: copyField }),
  to: allowFields({ group: copyField, kind: copyField, name: copyField }),
})

export const referenceGrants: Descriptor = {
  kind: 'ReferenceGrant',
  resource: {
    group: GATEWAY_API_GROUP,
    version: 'v1',
    resource: 'referencegrants',
    kind: 'ReferenceGrant',
    namespaced: true,
  },
  versions: ['v1', 'v1beta1'],

  references: ({ metadata, spec }) =>
    (spec as Grant).to.flatMap(({ kind, name }) =>
      kind === 'Service' && name !== undefined ? [`Service/${metadata.namespace!}/${name}`] : [],
    ),

  toHost(grant, view): Translation {
    const { placement } = view.tenant
    if (placement.mode === 'single') return { absent: undefined }
    const namespace = grant.metadata.namespace!
    const walk = new SpecTranslation(view, { kind: 'ReferenceGrant', namespace })
    checkSpec(grant['spec'], 'spec', walk)
    if (walk.errors.length > 0) return { absent: walk.errors.join('; ') }
    const { from, to } = grant['spec'] as Grant
    // Synced routes and Gateways refer to no other kinds across namespaces.
    const known = to.filter(({ group, kind }) => group === '' && ['Service', 'Secret', 'ConfigMap'].includes(kind))
    if (known.length === 0) return { absent: undefined }
    return {
      object: {
        kind: 'ReferenceGrant',
        metadata: { name: placement.name(namespace, grant.metadata.name!), namespace: placement.namespace(namespace) },
        spec: {
          from: from.map((one) => ({ ...one, namespace: placement.namespace(one.namespace) })),
          to: known.map(({ name, ...one }) => ({
            ...one,
            ...(name !== undefined && {
              name:
                one.kind === 'Service'
                  ? getServiceHostName(view, namespace, name)
                  : placement.sealedName(namespace, name),
            }),
          })),
        },
      },
    }
  },

  buildPatch(desired, host) {
    const change = mergeDiff(host['spec'], desired['spec'])
    return change === undefined ? undefined : { type: 'merge', body: { spec: change } }
  },
}
