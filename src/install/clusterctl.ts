/**
 * Generates the files from which clusterctl installs Tenantry. There are two providers, because clusterctl looks for
 * cluster templates in the infrastructure provider.
 */
import { dump } from 'js-yaml'
import type { KubeObject } from '../machinery/object.ts'
import { CLUSTER_API, kinds } from '../manager/cluster-api/contract.ts'
import { infrastructureDefinitions } from '../manager/cluster-api/definitions.ts'
import { KUBERNETES_VERSION } from '../cluster/version.ts'
import type { VirtualClusterSpec } from '../manager/api/virtual-cluster.ts'
import { objectsOf } from './objects.ts'
import type { Options } from './values.ts'

const NAME = 'tenantry'
const CORE = `${CLUSTER_API.group}/${CLUSTER_API.version}`
const OWN = `${kinds.controlPlanes.group}/${kinds.controlPlanes.version}`

/** Returns the content of each file by its path in a local provider repository. */
export function clusterctlFiles(
  options: Options,
  { namespace, version }: { readonly namespace: string; readonly version: string },
): Readonly<Record<string, string>> {
  const all = objectsOf(options, { namespace, version, serves: (api) => api === CORE }, 'clusterctl')
  const names = new Set(infrastructureDefinitions.map(({ metadata }) => metadata.name))
  const isInfrastructure = ({ metadata }: KubeObject): boolean => names.has(metadata.name)
  const metadata = yaml({
    apiVersion: 'clusterctl.cluster.x-k8s.io/v1alpha3',
    kind: 'Metadata',
    releaseSeries: [{ major: numberOf(version, 0), minor: numberOf(version, 1), contract: CLUSTER_API.version }],
  })
  const [controlPlane, infrastructure] = [`control-plane-${NAME}/v${version}`, `infrastructure-${NAME}/v${version}`]
  return {
    [`${controlPlane}/control-plane-components.yaml`]: components(
      namespace,
      withOwnClaim(all.filter((one) => !isInfrastructure(one))),
    ),
    [`${controlPlane}/metadata.yaml`]: metadata,
    // A separate namespace, so that deleting this provider with its namespace does not delete the virtual clusters.
    [`${infrastructure}/infrastructure-components.yaml`]: components(
      `${namespace}-infrastructure`,
      all.filter(isInfrastructure),
    ),
    [`${infrastructure}/metadata.yaml`]: metadata,
    [`${infrastructure}/cluster-template.yaml`]: yaml(nothing, controlPlaneOf({}), cluster),
    [`${infrastructure}/cluster-template-sandboxed.yaml`]: yaml(
      nothing,
      controlPlaneOf({ isolation: { profile: 'sandboxed', runtimeClass: '${TENANTRY_RUNTIME_CLASS}' } }),
      cluster,
    ),
    [`${infrastructure}/cluster-template-topology.yaml`]: yaml(topology),
    [`${infrastructure}/clusterclass-${NAME}.yaml`]: yaml(...clusterClass),
  }
}

/** Returns a clusterctl.yaml that points to the providers in `directory`. */
export function clusterctlConfig(directory: string, version: string): string {
  const provider = (type: string, label: string, file: string) => ({
    name: NAME,
    type,
    url: `${directory}/${label}-${NAME}/v${version}/${file}`,
  })
  return yaml({
    providers: [
      provider('ControlPlaneProvider', 'control-plane', 'control-plane-components.yaml'),
      provider('InfrastructureProvider', 'infrastructure', 'infrastructure-components.yaml'),
    ],
  })
}

function numberOf(version: string, part: number): number {
  return Number(version.split('.')[part])
}

function yaml(...objects: readonly object[]): string {
  return objects.map((one) => dump(one, { noRefs: true, lineWidth: -1 })).join('---\n')
}

function components(namespace: string, objects: readonly KubeObject[]): string {
  return yaml({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...objects)
}

/**
 * Replaces the PersistentVolumeClaim with a claim template. A clusterctl upgrade deletes every object of the previous
 * version, but a claim that the StatefulSet created survives.
 */
function withOwnClaim(objects: readonly KubeObject[]): readonly KubeObject[] {
  const claim = objects.find(({ kind }) => kind === 'PersistentVolumeClaim')
  if (claim === undefined) return objects
  return objects.flatMap((one) => {
    if (one === claim) return []
    if (one.kind !== 'StatefulSet') return [one]
    const { template, ...spec } = one['spec'] as { readonly template: { readonly spec: { readonly volumes: readonly { readonly name: string }[] } } } // prettier-ignore
    const volumes = template.spec.volumes.filter(({ name }) => name !== 'data')
    const claims = [{ metadata: { name: 'data' }, spec: claim['spec'] as object }]
    return [{ ...one, spec: { ...spec, volumeClaimTemplates: claims, template: { ...template, spec: { ...template.spec, volumes } } } }] // prettier-ignore
  })
}

/** Variables that clusterctl substitutes. */
const named = { name: '${CLUSTER_NAME}', namespace: '${NAMESPACE}' }
const version = `\${KUBERNETES_VERSION:=${KUBERNETES_VERSION}}`

/** Created last, because Cluster API waits 30 seconds before it retries a missing reference. */
const cluster = {
  apiVersion: CORE,
  kind: 'Cluster',
  metadata: named,
  spec: {
    controlPlaneRef: { apiGroup: kinds.controlPlanes.group, kind: kinds.controlPlanes.kind, name: named.name },
    // A Cluster without an infrastructure reference never becomes Available.
    infrastructureRef: { apiGroup: kinds.infrastructures.group, kind: kinds.infrastructures.kind, name: named.name },
  },
}

const nothing = { apiVersion: OWN, kind: kinds.infrastructures.kind, metadata: named, spec: {} }

const controlPlaneOf = (virtualCluster: Partial<VirtualClusterSpec>): object => ({
  apiVersion: OWN,
  kind: kinds.controlPlanes.kind,
  metadata: named,
  spec: { version, virtualCluster },
})

const topology = {
  apiVersion: CORE,
  kind: 'Cluster',
  metadata: named,
  spec: { topology: { classRef: { name: NAME }, version } },
}

const templateOf = ({ kind }: { readonly kind: string }, spec: object): object => ({
  apiVersion: OWN,
  kind,
  metadata: { name: NAME, namespace: named.namespace },
  spec: { template: { spec } },
})

const referenceTo = ({ kind }: { readonly kind: string }): object => ({
  templateRef: { apiVersion: OWN, kind, name: NAME },
})

const clusterClass = [
  {
    apiVersion: CORE,
    kind: 'ClusterClass',
    metadata: { name: NAME, namespace: named.namespace },
    spec: {
      controlPlane: referenceTo(kinds.controlPlaneTemplates),
      infrastructure: referenceTo(kinds.infrastructureTemplates),
    },
  },
  templateOf(kinds.controlPlaneTemplates, {}),
  templateOf(kinds.infrastructureTemplates, {}),
] as const
