/**
 * Where a tenant's namespaced objects live on the host, and under which names.
 *
 * What has no namespace (`''`) has none there either, and is known by a name that only the syncer makes.
 *
 * Names are one-way: nobody takes them apart. They are unique per (cluster uid, namespace,
 * name); ownership is decided by the annotations (syncer/identity.ts).
 *
 * Pods and Services have readable names: in placement `single` they are vcluster's (`web-x-default-x-team-a`) unless
 * they could be read in two ways; then a hash tells them apart. What a pod refers to (ConfigMaps, Secrets, claims, its
 * account) carries a suffix that only the syncer makes: what others put into a namespace is neither read nor replaced
 * nor in the way. Events say the tenant's names.
 */
import { hash as digest } from 'node:crypto'
import type { StringMap } from '../../machinery/object.ts'

export interface PlacementSpec {
  /** `namespaces`: every tenant namespace becomes a host namespace. `single`: all in the VirtualCluster's own namespace. */
  readonly mode: 'namespaces' | 'single'
  /** The id of the virtual cluster's state. */
  readonly uid: string
  /** The VirtualCluster's. */
  readonly namespace: string
  readonly name: string
}

export interface Placement {
  readonly mode: 'namespaces' | 'single'
  /** The host namespace for objects of this tenant namespace. */
  namespace(tenantNamespace: string): string
  /**
   * The readable host name of a namespaced object: at most 63 characters in `single`, a DNS-1123 label if `name` is one.
   * Others may have put an object there, so that nothing that a pod refers to goes by it. Without a namespace a sealed one.
   */
  name(tenantNamespace: string, name: string): string
  /** A host name that nobody but the syncer makes. @param max its length at most @default 253 */
  sealed(tenantNamespace: string, name: string, max?: number): string
  /** The name of what a program of the host makes for the tenant, to be known under `name` there. */
  made(tenantNamespace: string, name: string): string
  /** The tenant's name behind a sealed or made one, if it is one of this namespace. */
  unsealed(tenantNamespace: string, hostName: string): string | undefined
  /** The service account that pods have on the host, in each host namespace: it may do nothing and brings nothing. */
  readonly account: string
  /** Labels that the mode adds to namespaced host objects. */
  labels(tenantNamespace: string): StringMap
}

/** Objects that the host itself makes in every namespace; a tenant's own of that name gets another. */
const RESERVED = new Set(['kube-root-ca.crt', 'default', 'kubernetes'])
const MAX = 63

/** Digits of the hash at the end of a sealed name. */
const SEAL = 10
/** The longest name of most kinds. */
const MAX_SUBDOMAIN = 253

type Readable = Omit<Placement, 'sealed' | 'made' | 'unsealed' | 'account'>

export function placement(spec: PlacementSpec): Placement {
  const readable = spec.mode === 'namespaces' ? ownNamespaces(spec) : singleNamespace(spec)
  const tail = (tenantNamespace: string) => {
    if (tenantNamespace === '') return `-x-${spec.name}`
    return spec.mode === 'single' ? `-x-${tenantNamespace}-x-${spec.name}` : ''
  }
  const sealed = (tenantNamespace: string, name: string, max = MAX_SUBDOMAIN, what = 'sealed'): string => {
    const head = name + tail(tenantNamespace)
    const seal = hash(`${what}/${spec.uid}/${tenantNamespace}/${name}`, SEAL)
    return `${head.slice(0, max - SEAL - 1).replace(/[.-]+$/, '')}-${seal}`
  }
  return {
    ...readable,
    namespace: (tenantNamespace) => (tenantNamespace === '' ? '' : readable.namespace(tenantNamespace)),
    name: (tenantNamespace, name) => (tenantNamespace === '' ? sealed('', name) : readable.name(tenantNamespace, name)),
    sealed: (tenantNamespace, name, max) => sealed(tenantNamespace, name, max),
    made: (tenantNamespace, name) => sealed(tenantNamespace, name, MAX_SUBDOMAIN, 'made'),
    unsealed(tenantNamespace, hostName) {
      const end = hostName.length - SEAL - 1 - tail(tenantNamespace).length
      const name = hostName.slice(0, Math.max(0, end))
      const names = ['sealed', 'made'].map((what) => sealed(tenantNamespace, name, MAX_SUBDOMAIN, what))
      return name !== '' && names.includes(hostName) ? name : undefined
    },
    account: `tenantry-${hash(`account/${spec.uid}`, SEAL)}`,
  }
}

function ownNamespaces(spec: PlacementSpec): Readable {
  const known = new Map<string, string>()
  return {
    mode: 'namespaces',
    namespace(tenantNamespace) {
      let host = known.get(tenantNamespace)
      if (host === undefined) {
        // The readable part is for people, the hash makes it unique: no choice of names can hit another tenant's.
        const readable = `${spec.name.slice(0, 20)}-${tenantNamespace.slice(0, 23)}`.replaceAll('.', '-')
        host = `tc-${readable}-${hash(`${spec.uid}/${tenantNamespace}`, 12)}`
        if (known.size < 10_000) known.set(tenantNamespace, host)
      }
      return host
    },
    name: (tenantNamespace, name) =>
      RESERVED.has(name) ? `tenantry-${name}-${hash(`${spec.uid}/${tenantNamespace}/${name}`, 8)}` : name,
    labels: () => ({}),
  }
}

/** Names and labels as vcluster's, so that its users' tooling keeps working. */
function singleNamespace(spec: PlacementSpec): Readable {
  return {
    mode: 'single',
    namespace: () => spec.namespace,
    name(tenantNamespace, name) {
      const joined = `${name}-x-${tenantNamespace}-x-${spec.name}`
      if (joined.length <= MAX && separators(joined) === 2) return joined
      // Too long, or it could be read in more than one way: the hash over the parts tells them apart.
      const tail = hash(`${spec.uid}/${tenantNamespace}/${name}`, 16)
      const head = joined.slice(0, MAX - tail.length - 1).replace(/[.-]+$/, '')
      return `${head}-${tail}`
    },
    labels: (tenantNamespace) => ({
      'vcluster.loft.sh/managed-by': spec.name,
      'vcluster.loft.sh/namespace': tenantNamespace,
    }),
  }
}

/** Occurrences of `-x-`, overlapping ones counted each. */
function separators(text: string): number {
  let count = 0
  for (let at = text.indexOf('-x-'); at >= 0; at = text.indexOf('-x-', at + 1)) count++
  return count
}

function hash(text: string, digits: number): string {
  return digest('sha256', text, 'hex').slice(0, digits)
}
