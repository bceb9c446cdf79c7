/** Finds out which of the objects that rules name are missing on the host. A kind is watched once a rule names an object of it. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { OptionalInformer } from '../host/optional-informer.ts'
import type { NamedObject } from '../resources/named-objects.ts'
import type { RuleProblem } from '../policy/tenant-rules.ts'
import { descriptors } from '../resources/registry.ts'
import { classResource } from './classes.ts'

/** A kind that the host fails to list delays a reconciliation this long. */
const MAX_WAIT_MS = 5000

export type ObjectName = Omit<NamedObject, 'rule'>

function getResource(kind: NamedObject['kind']): Resource {
  if (kind === 'Gateway') return descriptors.Gateway.resource
  if (kind === 'CSIDriver') return resources.csidrivers
  if (kind === 'Namespace') return resources.namespaces
  return kind === 'ServiceAccount' ? resources.serviceaccounts : classResource(kind)
}

const keepName = ({ metadata: { namespace, name, uid, resourceVersion } }: KubeObject): KubeObject => ({
  metadata: {
    ...(namespace !== undefined && { namespace }),
    name: name!,
    uid: uid!,
    resourceVersion: resourceVersion!,
  },
})

export class NamedObjects {
  readonly #host: Client
  readonly #onChange: (object: ObjectName) => void
  readonly #informers = new Map<string, OptionalInformer>()

  /** @param onChange is called when an object of a watched kind is created or deleted */
  constructor(host: Client, onChange: (object: ObjectName) => void) {
    this.#host = host
    this.#onChange = onChange
  }

  /** Leaves out the objects that the manager may not read, because they may exist. */
  async findMissing(objects: readonly NamedObject[]): Promise<RuleProblem[]> {
    const visible = objects.filter(({ namespace }) => this.#host.namespaces?.includes(namespace) !== false)
    const filling = visible.map((object) => this.#watch(object)).filter(({ synced }) => !synced)
    if (filling.length > 0)
      await Promise.race([
        Promise.all(filling.map((one) => one.ready())),
        sleep(MAX_WAIT_MS, undefined, { ref: false }),
      ])
    return visible.flatMap((object) => {
      const { rule, kind, namespace, name } = object
      const informer = this.#watch(object)
      if (!informer.synced || informer.isForbidden || informer.get(namespace, name) !== undefined) return []
      const fullName = namespace === '' ? name : `${namespace}/${name}`
      return [{ rule, message: `the host cluster has no ${kind} ${fullName}: create it, or correct the rule` }]
    })
  }

  /** Checks again which kinds the host serves and permits. */
  async rediscover(): Promise<void> {
    for (const informer of this.#informers.values()) await informer.refresh()
  }

  #watch({ kind, name }: ObjectName): OptionalInformer {
    // Every namespace of the host has ServiceAccounts.
    const fieldSelector = kind === 'ServiceAccount' ? `metadata.name=${name}` : ''
    const key = `${kind} ${fieldSelector}`
    let informer = this.#informers.get(key)
    if (informer !== undefined) return informer
    informer = new OptionalInformer(this.#host, getResource(kind), { fieldSelector, transform: keepName })
    informer.onEvent(({ type, object: { metadata } }) => {
      if (type !== 'update') this.#onChange({ kind, namespace: metadata.namespace ?? '', name: metadata.name! })
    })
    this.#informers.set(key, informer)
    return informer
  }
}
