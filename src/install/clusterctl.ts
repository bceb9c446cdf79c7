/**
 * Generates the files from which clusterctl installs Tenantry. There are two providers, because clusterctl looks for
 * cluster templates in the infrastructure provider.
 */
import { dumpYaml } from '../machinery/codec/yaml/dump.ts'
import type { KubeObject } from '../machinery/object.ts'
import { CLUSTER_API, kinds } from '../manager/cluster-api/contract.ts'
import { infrastructureCrds } from '../manager/cluster-api/crds.ts'
import { KUBERNETES_VERSION } from '../cluster/version.ts'
import type { VirtualClusterSpec } from '../manager/api/virtual-cluster.ts'
import { normalizeImage } from '../machinery/image-name.ts'
import { renderObjects } from './objects.ts'
import type { Options } from './values.ts'

const NAME = 'tenantry'
const CLUSTER_API_VERSION = `${CLUSTER_API.group}/${CLUSTER_API.version}`
const PROVIDER_API_VERSION = `${kinds.controlPlanes.group}/${kinds.controlPlanes.version}`

/** Returns the content of each file by its path in a local provider repository. */
export function buildClusterctlFiles(
  options: Options,
  { namespace, version }: { readonly namespace: string; readonly version: string },
): Readonly<Record<string, string>> {
  // clusterctl rejects a Deployment or DaemonSet whose image has no registry.
  const qualified = new Map(options).set('image.repository', normalizeImage(options.get('image.repository') as string))
  const all = renderObjects(
    qualified,
    { namespace, version, serves: (api) => api === CLUSTER_API_VERSION },
    'clusterctl',
  )
  const names = new Set(infrastructureCrds.map(({ metadata }) => metadata.name))
  const isInfrastructure = ({ metadata }: KubeObject): boolean => names.has(metadata.name)
  const metadata = formatYaml({
    apiVersion: 'clusterctl.cluster.x-k8s.io/v1alpha3',
    kind: 'Metadata',
    releaseSeries: [
      { major: parseVersionPart(version, 0), minor: parseVersionPart(version, 1), contract: CLUSTER_API.version },
    ],
  })
  const [controlPlane, infrastructure] = [`control-plane-${NAME}/v${version}`, `infrastructure-${NAME}/v${version}`]
  return {
    [`${controlPlane}/control-plane-components.yaml`]: formatComponents(
      namespace,
      useClaimTemplate(all.filter((one) => !isInfrastructure(one))),
    ),
    [`${controlPlane}/metadata.yaml`]: metadata,
    // A separate namespace, so that deleting this provider with its namespace does not delete the virtual clusters.
    [`${infrastructure}/infrastructure-components.yaml`]: formatComponents(
      `${namespace}-infrastructure`,
      all.filter(isInfrastructure),
    ),
    [`${infrastructure}/metadata.yaml`]: metadata,
    [`${infrastructure}/cluster-template.yaml`]: formatYaml(infrastructureCluster, buildControlPlane({}), cluster),
    [`${infrastructure}/cluster-template-sandboxed.yaml`]: formatYaml(
      infrastructureCluster,
      buildControlPlane({ isolation: { profile: 'sandboxed', runtimeClass: '${TENANTRY_RUNTIME_CLASS}' } }),
      cluster,
    ),
    [`${infrastructure}/cluster-template-topology.yaml`]: formatYaml(topology),
    [`${infrastructure}/clusterclass-${NAME}.yaml`]: formatYaml(...clusterClass),
  }
}

/** Returns a clusterctl.yaml that points to the providers in `directory`. */
export function buildClusterctlConfig(directory: string, version: string): string {
  const provider = (type: string, label: string, file: string) => ({
    name: NAME,
    type,
    url: `${directory}/${label}-${NAME}/v${version}/${file}`,
  })
  return formatYaml({
    providers: [
      provider('ControlPlaneProvider', 'control-plane', 'control-plane-components.yaml'),
      provider('InfrastructureProvider', 'infrastructure', 'infrastructure-components.yaml'),
    ],
  })
}

function parseVersionPart(version: string, part: number): number {
  return Number(version.split('.')[part])
}

function formatYaml(...objects: readonly object[]): string {
  return objects.map((one) => dumpYaml(one, { noRefs: true, lineWidth: -1 })).join('---\n')
}

function formatComponents(namespace: string, objects: readonly KubeObject[]): string {
  return formatYaml({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...objects)
}

/**
 * Replaces the PersistentVolumeClaim with a claim template. A clusterctl upgrade deletes every object of the previous
 * version, but a claim that the StatefulSet created survives.
 */
function useClaimTemplate(objects: readonly KubeObject[]): readonly KubeObject[] {
  const claim = objects.find(({ kind }) => kind === 'PersistentVolumeClaim')
  if (claim === undefined) return objects
  return objects.flatMap((one) => {
    if (one === claim) return []
    if (one.kind !== 'StatefulSet') return [one]
    const { template, ...spec } = one['spec'] as {
      readonly template: { readonly spec: { readonly volumes: readonly { readonly name: string }[] } }
    }
    const volumes = template.spec.volumes.filter(({ name }) => name !== 'data')
    const claims = [{ metadata: { name: 'data' }, spec: claim['spec'] as object }]
    return [
      {
        ...one,
        spec: { ...spec, volumeClaimTemplates: claims, template: { ...template, spec: { ...template.spec, volumes } } },
      },
    ]
  })
}

/** Variables that clusterctl substitutes. */
const clusterMetadata = { name: '${CLUSTER_NAME}', namespace: '${NAMESPACE}' }
const version = `\${KUBERNETES_VERSION:=${KUBERNETES_VERSION}}`

/** Created last, because Cluster API waits 30 seconds before it retries a missing reference. */
const cluster = {
  apiVersion: CLUSTER_API_VERSION,
  kind: 'Cluster',
  metadata: clusterMetadata,
  spec: {
    controlPlaneRef: {
      apiGroup: kinds.controlPlanes.group,
      kind: kinds.controlPlanes.kind,
      name: clusterMetadata.name,
    },
    // A Cluster without an infrastructure reference never becomes Available.
    infrastructureRef: {
      apiGroup: kinds.infrastructures.group,
      kind: kinds.infrastructures.kind,
      name: clusterMetadata.name,
    },
  },
}

const infrastructureCluster = {
  apiVersion: PROVIDER_API_VERSION,
  kind: kinds.infrastructures.kind,
  metadata: clusterMetadata,
  spec: {},
}

const buildControlPlane = (virtualCluster: Partial<VirtualClusterSpec>): object => ({
  apiVersion: PROVIDER_API_VERSION,
  kind: kinds.controlPlanes.kind,
  metadata: clusterMetadata,
  spec: { version, virtualCluster },
})

const topology = {
  apiVersion: CLUSTER_API_VERSION,
  kind: 'Cluster',
  metadata: clusterMetadata,
  spec: { topology: { classRef: { name: NAME }, version } },
}

const buildTemplate = ({ kind }: { readonly kind: string }, spec: object): object => ({
  apiVersion: PROVIDER_API_VERSION,
  kind,
  metadata: { name: NAME, namespace: clusterMetadata.namespace },
  spec: { template: { spec } },
})

const buildTemplateRef = ({ kind }: { readonly kind: string }): object => ({
  templateRef: { apiVersion: PROVIDER_API_VERSION, kind, name: NAME },
})

const clusterClass = [
  {
    apiVersion: CLUSTER_API_VERSION,
    kind: 'ClusterClass',
    metadata: { name: NAME, namespace: clusterMetadata.namespace },
    spec: {
      controlPlane: buildTemplateRef(kinds.controlPlaneTemplates),
      infrastructure: buildTemplateRef(kinds.infrastructureTemplates),
    },
  },
  buildTemplate(kinds.controlPlaneTemplates, {}),
  buildTemplate(kinds.infrastructureTemplates, {}),
] as const
