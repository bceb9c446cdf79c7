/**
 * Maps a tenant's objects to host namespaces and host names.
 *
 * A cluster-scoped object (namespace `''`) is cluster-scoped on the host too, and gets a sealed name: a name that ends
 * in a hash of the state id, namespace and name.
 *
 * Host names are unique per (state id, namespace, name) and are never parsed to find an owner. Annotations decide
 * ownership (syncer/identity.ts).
 *
 * Pods and Services have readable names. In placement `single` these follow vcluster (`web-x-default-x-team-a`), with a
 * hash if the result would be ambiguous. The objects that a pod refers to (ConfigMaps, Secrets, claims, its
 * ServiceAccount) have sealed names, so foreign objects in the namespace are never read or replaced and cause no name
 * conflict. Events show the tenant's names.
 */
import { hash as digest } from 'node:crypto'
import type { Placement } from '../types.ts'

export interface PlacementSpec {
  /** `namespaces`: one host namespace per tenant namespace. `single`: everything in the VirtualCluster's namespace. */
  readonly mode: 'namespaces' | 'single'
  /** The id of the virtual cluster's state. */
  readonly uid: string
  /** The namespace and name of the VirtualCluster. */
  readonly namespace: string
  readonly name: string
}

/** Names of objects that the host creates itself. A tenant's object with such a name is renamed. */
const RESERVED_NAMES = new Set(['kube-root-ca.crt', 'default', 'kubernetes'])
const MAX_LABEL_LENGTH = 63

/** The number of hex digits at the end of a sealed name. */
const SUFFIX_DIGITS = 10
/** The maximum name length for most kinds. */
const MAX_SUBDOMAIN_LENGTH = 253

type ReadableNaming = Pick<Placement, 'mode' | 'namespace' | 'name' | 'labels'>

export function placement(spec: PlacementSpec): Placement {
  const readable = spec.mode === 'namespaces' ? createPerNamespaceNaming(spec) : createSingleNamespaceNaming(spec)
  const tail = (tenantNamespace: string) => {
    if (tenantNamespace === '') return `-x-${spec.name}`
    return spec.mode === 'single' ? `-x-${tenantNamespace}-x-${spec.name}` : ''
  }
  const sealed = (tenantNamespace: string, name: string, max = MAX_SUBDOMAIN_LENGTH, what = 'sealed'): string => {
    const head = name + tail(tenantNamespace)
    const seal = hash(`${what}/${spec.uid}/${tenantNamespace}/${name}`, SUFFIX_DIGITS)
    return `${head.slice(0, max - SUFFIX_DIGITS - 1).replace(/[.-]+$/, '')}-${seal}`
  }
  return {
    ...readable,
    namespace: (tenantNamespace) => (tenantNamespace === '' ? '' : readable.namespace(tenantNamespace)),
    name: (tenantNamespace, name) => (tenantNamespace === '' ? sealed('', name) : readable.name(tenantNamespace, name)),
    sealedName: (tenantNamespace, name, max) => sealed(tenantNamespace, name, max),
    generatedName: (tenantNamespace, name) => sealed(tenantNamespace, name, MAX_SUBDOMAIN_LENGTH, 'made'),
    unsealName(tenantNamespace, hostName) {
      const end = hostName.length - SUFFIX_DIGITS - 1 - tail(tenantNamespace).length
      const name = hostName.slice(0, Math.max(0, end))
      const names = ['sealed', 'made'].map((what) => sealed(tenantNamespace, name, MAX_SUBDOMAIN_LENGTH, what))
      return name !== '' && names.includes(hostName) ? name : undefined
    },
    account: `tenantry-${hash(`account/${spec.uid}`, SUFFIX_DIGITS)}`,
  }
}

function createPerNamespaceNaming(spec: PlacementSpec): ReadableNaming {
  const known = new Map<string, string>()
  return {
    mode: 'namespaces',
    namespace(tenantNamespace) {
      let host = known.get(tenantNamespace)
      if (host === undefined) {
        // The prefix is for readability. The hash ensures that no choice of names collides with another tenant's.
        const readable = `${spec.name.slice(0, 20)}-${tenantNamespace.slice(0, 23)}`.replaceAll('.', '-')
        host = `tc-${readable}-${hash(`${spec.uid}/${tenantNamespace}`, 12)}`
        if (known.size < 10_000) known.set(tenantNamespace, host)
      }
      return host
    },
    name: (tenantNamespace, name) =>
      RESERVED_NAMES.has(name) ? `tenantry-${name}-${hash(`${spec.uid}/${tenantNamespace}/${name}`, 8)}` : name,
    labels: () => ({}),
  }
}

/** Uses the same names and labels as vcluster, so that tools written for it keep working. */
function createSingleNamespaceNaming(spec: PlacementSpec): ReadableNaming {
  return {
    mode: 'single',
    namespace: () => spec.namespace,
    name(tenantNamespace, name) {
      const joined = `${name}-x-${tenantNamespace}-x-${spec.name}`
      if (joined.length <= MAX_LABEL_LENGTH && countSeparators(joined) === 2) return joined
      // The name is too long or ambiguous. A hash of its parts makes it unique.
      const tail = hash(`${spec.uid}/${tenantNamespace}/${name}`, 16)
      const head = joined.slice(0, MAX_LABEL_LENGTH - tail.length - 1).replace(/[.-]+$/, '')
      return `${head}-${tail}`
    },
    labels: (tenantNamespace) => ({
      'vcluster.loft.sh/managed-by': spec.name,
      'vcluster.loft.sh/namespace': tenantNamespace,
    }),
  }
}

/** Counts the occurrences of `-x-`, including overlapping ones. */
function countSeparators(text: string): number {
  let count = 0
  for (let at = text.indexOf('-x-'); at >= 0; at = text.indexOf('-x-', at + 1)) count++
  return count
}

function hash(text: string, digits: number): string {
  return digest('sha256', text, 'hex').slice(0, digits)
}
