/** Reads test/parity/upstream.yaml, the decisions about each part of the pinned Kubernetes release. */
import { readFileSync } from 'node:fs'
import { load } from 'js-yaml'
import type { ApiFilter } from '../generate/build.ts'

export const ROOT = new URL('../../', import.meta.url)
export const DECISIONS_FILE = 'test/parity/upstream.yaml'

/** The sections whose items have an {@link Entry}. */
export const SECTIONS = ['featureGates', 'podSecurity', 'admissionPlugins', 'controllers'] as const
export type Section = (typeof SECTIONS)[number]

/** The header of the file explains each field. */
export interface Entry {
  readonly upstream: string
  readonly decision: string
  readonly reason?: string
  readonly test?: string
  readonly parity?: string
  readonly conformance?: string
}

export interface Decisions extends Readonly<Record<Section, Readonly<Record<string, Entry>>>> {
  readonly conformanceTests: { readonly passing: string; readonly failing: Readonly<Record<string, string>> }
  /** Space-separated resources and subresources by `group/version`, and the reason by `group/version/resource`. */
  readonly resources: { readonly served: Lists; readonly omitted: Readonly<Record<string, string>> }
  readonly fields: {
    /** The gate, by `TYPE.FIELD`. */
    readonly dropped: Readonly<Record<string, string>>
    /** The reason, by `TYPE.FIELD`. */
    readonly servedWithoutGate: Readonly<Record<string, string>>
    readonly served: Lists
  }
}

type Lists = Readonly<Record<string, string>>

export function readDecisions(): Decisions {
  return load(readFileSync(new URL(DECISIONS_FILE, ROOT), 'utf8')) as Decisions
}

/** Returns `core.v1.Pod` for `io.k8s.api.core.v1.Pod`. */
export const shortenType = (name: string): string => name.replace(/^io\.k8s\.(api\.|[\w-]+\.pkg\.(apis\.)?)/, '')

/** Returns `v1/pods/log` or `apps/v1/deployments`. */
export const nameResource = (group: string, version: string, resource: string): string =>
  `${group === '' ? '' : `${group}/`}${version}/${resource}`

const expand = (lists: Lists, separator: string): string[] =>
  Object.entries(lists).flatMap(([owner, names]) => names.split(' ').map((name) => owner + separator + name))

/** Returns every field that has a decision, as `TYPE.FIELD`. */
export const listDecidedFields = ({ fields }: Decisions): string[] => [
  ...expand(fields.served, '.'),
  ...Object.keys(fields.dropped),
  ...Object.keys(fields.servedWithoutGate),
]

export const listServedResources = ({ resources }: Decisions): string[] => expand(resources.served, '/')

/**
 * Keeps whatever has no decision out of the type table. Every decoder reads that table, so the server drops such a field
 * as unknown, and neither admission nor the syncer ever sees it.
 */
export function createApiFilter(decisions: Decisions): ApiFilter {
  const fields = new Set(listDecidedFields(decisions))
  const resources = new Set(listServedResources(decisions))
  return {
    hasField: (type, field) => fields.has(`${shortenType(type)}.${field}`),
    hasResource: (group, version, resource) => resources.has(nameResource(group, version, resource)),
  }
}
