/** The Gateway API's CRDs, without their schemas. */
import { resources } from '../../src/client/resources.ts'
import type { Client, Resource } from '../../src/client/contract.ts'
import { eventually } from './eventually.ts'

const group = 'gateway.networking.k8s.io'
const KINDS = {
  GatewayClass: 'gatewayclasses',
  Gateway: 'gateways',
  HTTPRoute: 'httproutes',
  GRPCRoute: 'grpcroutes',
  TLSRoute: 'tlsroutes',
  TCPRoute: 'tcproutes',
  BackendTLSPolicy: 'backendtlspolicies',
  ReferenceGrant: 'referencegrants',
} as const

export type GatewayKind = keyof typeof KINDS

/** @param version that is served */
export const gatewayResource = (kind: GatewayKind, version = 'v1'): Resource => ({
  group,
  version,
  resource: KINDS[kind],
  kind,
  namespaced: kind !== 'GatewayClass',
})

/** @param versions other than `v1` */
export async function installGatewayApi(
  client: Client,
  versions: Partial<Record<GatewayKind, string>> = {},
): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  for (const kind of Object.keys(KINDS) as GatewayKind[]) {
    const { resource: plural, namespaced, version } = gatewayResource(kind, versions[kind])
    await client.create(resources.customresourcedefinitions, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: {
        name: `${plural}.${group}`,
        annotations: { 'api-approved.kubernetes.io': 'unapproved, as a test has it' },
      },
      spec: {
        group,
        scope: namespaced ? 'Namespaced' : 'Cluster',
        names: { plural, kind, singular: kind.toLowerCase(), listKind: `${kind}List` },
        versions: [{ name: version, served: true, storage: true, schema, subresources: { status: {} } }],
      },
    })
  }
  for (const kind of Object.keys(KINDS) as GatewayKind[])
    await eventually(`${kind} is served`, () => client.list(gatewayResource(kind, versions[kind])))
}
