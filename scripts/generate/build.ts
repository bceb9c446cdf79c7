/** Builds everything that `npm run generate` writes, as text. */
import { join } from 'node:path'
import type { ResourceInfo } from '../../src/machinery/types/table.ts'
import { servedResources } from './discovery.ts'
import { type Table, tableSource } from './emit.ts'
import { type FieldFilter, Universe, groupNameOf } from './facts.ts'
import { internalSource } from './internal.ts'
import { kindsSource } from './kinds.ts'
import type { Modules } from './modules.ts'

const META = 'k8s.io/apimachinery/pkg/apis/meta/v1'

/** Packages that no resource refers to, but whose kinds are still sent over the wire. */
const OTHERS = ['admission/v1', 'apidiscovery/v2']

/** The part of a release's API that goes into the table. */
export interface ApiFilter {
  readonly hasField: FieldFilter
  /** @param resource `pods`, or a subresource such as `pods/log` */
  hasResource(group: string, version: string, resource: string): boolean
}

export const WHOLE_API: ApiFilter = { hasField: () => true, hasResource: () => true }

/** File name, relative to src/machinery/types/generated, to its text. */
export function buildAll(modules: Modules, filter: ApiFilter): Map<string, string> {
  const table = buildTable(modules, filter)
  return new Map([
    ['table.ts', tableSource(table)],
    ['kinds.ts', kindsSource(table.types)],
    ['internal.ts', internalSource(modules, filter.hasField)],
  ])
}

/** Collects types and resources from the modules. */
export function buildTable(modules: Modules, filter: ApiFilter): Table {
  const served = servedResources(modules.kubernetes)
    .filter((r) => filter.hasResource(r.group, r.version, r.resource))
    .map((r) => ({
      ...r,
      subresources: r.subresources.filter(({ name }) =>
        filter.hasResource(r.group, r.version, `${r.resource}/${name}`),
      ),
    }))
  const universe = new Universe(modules, filter.hasField)
  const packages = packagesOf(modules, universe.extensions, new Set(served.map((r) => `${r.group}/${r.version}`)))
  const kinds = new Set<string>()
  const versions = new Map<string, string>()
  for (const [gv, path] of packages) {
    for (const kind of universe.kinds(path)) {
      if (!filter.hasField(universe.nameOf(path, kind), 'kind')) continue
      const name = universe.add(path, kind)
      kinds.add(name)
      versions.set(gv, name.slice(0, name.lastIndexOf('.')))
    }
  }
  // WatchEvent has no TypeMeta, but it is registered as a kind.
  kinds.add(universe.add(META, 'WatchEvent'))
  const types = universe.types
  const names = new Set(types.map((t) => t.name))
  const resources = served.map((r): ResourceInfo => {
    const type = `${versions.get(`${r.group}/${r.version}`)}.${r.kind}`
    if (!names.has(type)) throw new Error(`no type for ${r.group}/${r.version} ${r.resource}: ${type}`)
    const { groupPriority, versionPriority, subresources, ...rest } = r
    const listKind = r.verbs.includes('list') ? `${r.kind}List` : ''
    return { ...rest, listKind, type, subresources, groupPriority, versionPriority }
  })
  return { types, kinds, versions, resources, gates: universe.gates }
}

function packagesOf(modules: Modules, extensions: string, served: ReadonlySet<string>): Map<string, string> {
  const found = new Map<string, string>([
    ['apiextensions.k8s.io/v1', extensions],
    ['apiregistration.k8s.io/v1', 'k8s.io/kube-aggregator/pkg/apis/apiregistration/v1'],
    ['meta.k8s.io/v1', META],
  ])
  for (const gv of served) {
    if (found.has(gv)) continue
    const [group, version] = gv.split('/') as [string, string]
    const folder = `${folderOf(group)}/${version}`
    const actual = groupNameOf(join(modules.api, folder))
    if (actual !== group) throw new Error(`${folder} serves ${actual}, not ${group}`)
    found.set(gv, `k8s.io/api/${folder}`)
  }
  for (const folder of OTHERS) {
    const version = folder.split('/')[1]!
    found.set(`${groupNameOf(join(modules.api, folder))}/${version}`, `k8s.io/api/${folder}`)
  }
  return new Map([...found].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** k8s.io/api names its folders after the first part of the group, with three historical exceptions. */
function folderOf(group: string): string {
  if (group === '') return 'core'
  if (group === 'internal.apiserver.k8s.io') return 'apiserverinternal'
  return group.split('.')[0]!
}
