/** The namespace controller. After a delay, it deletes the pods, then all other objects, then the namespace. */
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { apiVersionOf, type KubeList } from '../../machinery/object.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { discover, type DiscoveredResource } from '../discovery.ts'
import { parseTime } from '../meta.ts'
import { type Findings, namespaceConditions } from './conditions.ts'
import { QuietPeriod } from './quiet-period.ts'
import type { Namespace, Pod } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { messageOf } from '../errors.ts'

const FINALIZER = 'kubernetes'
/** This group serves the same Events as the core group. Deleting through both at once would race and find leftovers. */
const SAME_EVENTS = 'events.k8s.io'
/** Milliseconds that finalizers of objects are expected to take. */
const FINALIZERS_TAKE = 15_000
/** Objects per list page. Each may be larger than a megabyte. */
const PAGE_SIZE = 16

/** Keys are namespaces. */
export function namespaceController(context: ControllerContext): Controller {
  const namespaces = context.client.informer<Namespace>(resources.namespaces)
  const pods = context.client.informer<Pod>(resources.pods)
  const lull = new QuietPeriod()
  /** Namespaces whose contents are being deleted. */
  const started = new Set<string>()
  return {
    name: 'namespace',
    findSubject: (key) => ({ resource: resources.namespaces, key }),
    start() {
      namespaces.onEvent(({ type, object }) => {
        const name = object.metadata.name!
        if (type === 'delete') {
          started.delete(name)
          lull.forget(name)
        } else if (object.metadata.deletionTimestamp !== undefined) context.enqueue(name)
      })
      pods.onEvent(({ type, object }) => {
        if (type !== 'delete') return
        const namespace = namespaces.get('', object.metadata.namespace!)
        // Many objects are deleted together, so wait briefly and reconcile once.
        if (namespace?.metadata.deletionTimestamp !== undefined) context.enqueue(namespace.metadata.name!, 50)
      })
    },
    async reconcile(name) {
      const deleted = namespaces.get('', name)?.metadata.deletionTimestamp
      if (deleted === undefined) return
      if (!started.has(name)) {
        const { metadata } = await context.client.list(resources.namespaces, { limit: 1 })
        const left = lull.left(name, parseTime(deleted), metadata.resourceVersion!, context.now())
        if (left > 0) return context.enqueue(name, left)
        started.add(name)
      }
      const deletion = new Deletion(context, name)
      await deletion.run()
    },
  }
}

/** One pass over a namespace that is being deleted. */
class Deletion {
  readonly #context: ControllerContext
  readonly #name: string
  readonly #findings: Findings = { discovery: undefined, failures: [], remaining: new Map(), finalizers: new Map() }
  /** Milliseconds until the remaining objects are expected to be deleted. */
  #estimate = 0
  /** The longest grace period of the listed pods that still run. */
  #graceSeconds = 0

  constructor(context: ControllerContext, name: string) {
    this.#context = context
    this.#name = name
  }

  async run(): Promise<void> {
    const namespace = await this.#read()
    if (namespace === undefined || namespace.metadata.deletionTimestamp === undefined) return
    // Other finalizers are removed by their own controllers.
    if (!(namespace.spec?.finalizers ?? []).includes(FINALIZER)) return
    const started = await this.#writeStatus(namespace, namespace.status?.conditions ?? [])
    if (started === undefined) return
    const empty = await this.#deleteContents(started)
    const conditions = namespaceConditions(started.status?.conditions ?? [], this.#findings, this.#context.now())
    const written = await this.#writeStatus(started, conditions)
    if (written === undefined) return
    // These are states of the tenant's cluster. Any other class of error is logged as a bug, with its stack.
    if (this.#findings.failures.length > 0) throw errors.serviceUnavailable(this.#findings.failures.join('; '))
    if (this.#findings.discovery !== undefined) throw errors.serviceUnavailable(this.#findings.discovery)
    if (empty) await this.#finalize(written)
    else this.#context.enqueue(this.#name, this.#estimate / 2 + 1000)
  }

  async #read(): Promise<Namespace | undefined> {
    return ignoreNotFound(this.#context.client.get<Namespace>(resources.namespaces, this.#name))
  }

  /** Returns the updated namespace, or `undefined` if it is gone. */
  async #writeStatus(namespace: Namespace, conditions: NonNullable<Namespace['status']>['conditions'] & {}) {
    const { status } = namespace
    if (status?.phase === 'Terminating' && (status.conditions ?? []) === conditions) return namespace
    if (status?.phase === 'Terminating' && conditions.length === 0) return namespace
    const changed: Namespace = { ...namespace, status: { ...status, phase: 'Terminating', conditions } }
    return ignoreNotFound(
      this.#context.client.update<Namespace>(resources.namespaces, changed, { subresource: 'status' }),
    )
  }

  async #finalize(namespace: Namespace): Promise<void> {
    const finalizers = (namespace.spec?.finalizers ?? []).filter((one) => one !== FINALIZER)
    const changed: Namespace = { ...namespace, spec: { ...namespace.spec, finalizers } }
    await ignoreNotFound(this.#context.client.update(resources.namespaces, changed, { subresource: 'finalize' }))
  }

  /** Whether the namespace is empty. */
  async #deleteContents(namespace: Namespace): Promise<boolean> {
    const { resources: served, failures } = await this.#discover()
    if (failures.size > 0) {
      const names = [...failures].map(([version, error]) => `${version}: ${discoveryFailure(version, error)}`)
      const what = `unable to retrieve the complete list of server APIs: ${names.join(', ')}`
      this.#findings.discovery = `Discovery failed for some groups, ${failures.size} failing: ${what}`
    }
    const deletable = served.filter(
      ({ namespaced, verbs, group }) => namespaced && verbs.includes('delete') && group !== SAME_EVENTS,
    )
    const isPods = ({ group, resource }: DiscoveredResource): boolean => group === '' && resource === 'pods'
    for (const resource of deletable.filter(isPods)) await this.#deleteAll(resource, namespace)
    // ConfigMaps, ServiceAccounts and other objects must outlive the pods that use them.
    if (this.#findings.remaining.size > 0) return false
    await Promise.all(deletable.filter((one) => !isPods(one)).map((one) => this.#deleteAll(one, namespace)))
    return this.#findings.remaining.size === 0 && this.#findings.failures.length === 0
  }

  async #discover() {
    try {
      return await discover(this.#context.client, this.#context.signal)
    } catch (error) {
      return { resources: [], failures: new Map([['all', error]]) }
    }
  }

  async #deleteAll(resource: DiscoveredResource, namespace: Namespace): Promise<void> {
    try {
      const before = await this.#list(resource)
      if (before.length === 0) return
      const estimate = resource.group === '' && resource.resource === 'pods' ? this.#grace(namespace) : 0
      await this.#deleteEach(resource, before)
      const left = await this.#list(resource)
      if (left.length === 0) return
      this.#findings.remaining.set(`${resource.resource}.${resource.group}`, left.length)
      let held = 0
      for (const { metadata } of left) {
        for (const finalizer of metadata.finalizers ?? []) {
          held++
          this.#findings.finalizers.set(finalizer, (this.#findings.finalizers.get(finalizer) ?? 0) + 1)
        }
      }
      this.#estimate = Math.max(this.#estimate, estimate === 0 && held > 0 ? FINALIZERS_TAKE : estimate)
      if (estimate > 0 || held > 0) return
      const what = `${apiVersionOf(resource)}, Resource=${resource.resource}`
      const path = resource.group === '' ? `/${what}` : what
      throw new Error(`unexpected items still remain in namespace: ${this.#name} for gvr: ${path}`)
    } catch (error) {
      this.#findings.failures.push(messageOf(error))
    }
  }

  /** Returns only names and finalizers, read by pages: the objects of a full namespace may not fit into memory at once. */
  async #list(resource: DiscoveredResource): Promise<KubeList['items']> {
    if (!resource.verbs.includes('list')) return []
    try {
      const items: KubeList['items'] = []
      let next = ''
      do {
        const query = { namespace: this.#name, limit: PAGE_SIZE, ...(next !== '' && { continue: next }) }
        const page = await this.#context.client.list(resource, query)
        for (const { metadata } of page.items)
          items.push({ metadata: { name: metadata.name!, finalizers: metadata.finalizers ?? [] } })
        for (const pod of resource.group === '' && resource.resource === 'pods' ? (page.items as Pod[]) : [])
          if (!isTerminal(pod))
            this.#graceSeconds = Math.max(this.#graceSeconds, pod.spec.terminationGracePeriodSeconds ?? 0)
        next = page.metadata.continue ?? ''
      } while (next !== '')
      return items
    } catch (error) {
      if (isGone(error)) return []
      throw error
    }
  }

  async #deleteEach(resource: DiscoveredResource, items: KubeList['items']): Promise<void> {
    const query = { namespace: this.#name, propagationPolicy: 'Background' } as const
    if (resource.verbs.includes('deletecollection')) {
      try {
        return await this.#context.client.deleteCollection(resource, query)
      } catch (error) {
        if (!isGone(error)) throw error
      }
    }
    for (const { metadata } of items) {
      try {
        await this.#context.client.delete(resource, metadata.name!, query)
      } catch (error) {
        if (!isGone(error)) throw error
      }
    }
  }

  /** Milliseconds that the pods may still take to terminate. */
  #grace(namespace: Namespace): number {
    const seconds = this.#graceSeconds
    const since = this.#context.now() - parseTime(namespace.metadata.deletionTimestamp)
    return since >= seconds * 1000 ? 0 : seconds * 1000
  }
}

/** Whether the object is already deleted or the resource is not served, so that nothing is left to do. */
function isGone(error: unknown): boolean {
  return error instanceof StatusError && (error.code === 404 || error.code === 405)
}

/** Formats the error for an unavailable API server like aggregated discovery clients do. */
function discoveryFailure(version: string, error: unknown): string {
  const unavailable = error instanceof StatusError && error.code === 503
  return unavailable ? `stale GroupVersion discovery: ${version}` : messageOf(error)
}
