/** Custom resources that are synced to the host, and objects that are mirrored from it. */
import type { Resource } from '../../../client/contract.ts'
import type { FromHostRule } from '../../../syncer/policy/from-host-rules.ts'
import type { Setting } from '../setting.ts'
import type { Target } from '../target.ts'
import { convertPatches } from './patches.ts'

export const NO_MIRROR_PATCHES = 'mirrored objects cannot be patched; change them on the host'

const nameOf = ({ resource, group }: Resource): string => `${resource}.${group}`

/** Returns the enabled entries, whose keys are `PLURAL.GROUP` or `PLURAL.GROUP/VERSION`, with their resources on the host. */
function listEnabled(section: Setting, { hostResources }: Target): { entry: Setting; resource: Resource }[] {
  return section.entries().flatMap((entry) => {
    if (!entry.readEnabled()) return []
    entry.at('scope').ignore('the scope is read from the host')
    const [name, version] = entry.name.split('/')
    const resource = hostResources.find((one) => nameOf(one) === name)
    if (resource === undefined)
      entry.reject('the host cluster does not serve this resource; install its CRD there first')
    return resource === undefined ? [] : [{ entry, resource: { ...resource, version: version ?? resource.version } }]
  })
}

export function convertSyncedResources(section: Setting, target: Target): void {
  const enabled = listEnabled(section, target)
  const setRule = (source: Setting, resource: Resource, rule: object): void =>
    target.set(source, { rules: { customResources: { [nameOf(resource)]: rule } } })
  // A reference may name a resource that comes later in the file.
  for (const { entry, resource } of enabled) {
    const { kind, version, namespaced } = resource
    setRule(entry, resource, { kind, version, ...(!namespaced && { scope: 'Cluster' }) })
  }
  for (const { entry, resource } of enabled)
    convertPatches(
      entry.at('patches'),
      target,
      { kind: resource.kind, apiGroup: resource.group },
      (reference, path) => {
        const [apiVersion = '', kind, namePath] = ['apiVersion', 'kind', 'namePath'].map((key) =>
          reference.at(key).text(),
        )
        for (const key of ['apiVersionPath', 'kindPath', 'namespacePath'])
          reference
            .at(key)
            .rejectIfSet('a reference has one kind; list the path of its name in `reads` of the rule `customResources`')
        const named = enabled.find(({ resource: one }) => one.kind === kind && apiVersion.startsWith(`${one.group}/`))
        // The paths of `reads` pass through lists without a marker.
        const field = [path, namePath].filter(Boolean).join('.').replaceAll('[*]', '')
        setRule(reference, resource, {
          reads: { [field]: named === undefined ? (kind ?? '') : nameOf(named.resource) },
        })
      },
    )
}

export function convertMirroredResources(section: Setting, target: Target): void {
  for (const { entry, resource } of listEnabled(section, target)) {
    const rule = { resource: nameOf(resource), kind: resource.kind, version: resource.version }
    entry.at('patches').rejectIfSet(NO_MIRROR_PATCHES)
    if (resource.namespaced) convertMappings(entry, target, rule)
    else {
      entry.at('mappings').rejectIfSet('a cluster-scoped resource is mirrored as a whole; remove the mappings')
      target.append(entry, 'fromHost', rule)
    }
  }
}

/** Converts `mappings.byName` of a namespaced resource. */
export function convertMappings(section: Setting, target: Target, rule: FromHostRule): void {
  const mappings = section.at('mappings.byName').entries()
  if (mappings.length === 0) section.at('enabled').ignore('no mapping selects an object')
  for (const mapping of mappings) {
    const [namespace, name] = mapping.name.split('/')
    const [to, toName = '*'] = (mapping.text() ?? '').split('/')
    if (namespace === '')
      mapping.reject(
        'the namespace of a VirtualCluster may hold the credentials of other tenants; name the host namespace',
      )
    else if (name !== '*' || toName !== '*')
      mapping.reject(
        'objects are selected by label and keep their names; label the object, and use the rule `fromHost` with a `selector`',
      )
    else target.append(mapping, 'fromHost', { ...rule, namespace, to })
  }
}
