/** A host and two manager processes on PostgreSQL, as their users see them. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { ignoreNotFound } from '../../../src/client/errors.ts'
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { resources } from '../../../src/client/resources.ts'
import { timestamp } from '../../../src/machinery/codec/times.ts'
import type { KubeObject } from '../../../src/machinery/object.ts'
import { STATE_ANNOTATION, TRANSFER_ANNOTATION } from '../../../src/manager/api/virtual-cluster.ts'
import { identityOf, labels } from '../../../src/syncer/identity.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/managers.ts'
import { query } from '../../support/postgres.ts'
import { haveEqualShares, type ReplicaSet } from '../../support/replicas.ts'
import { send } from '../../support/sleep.ts'
import { isReachable, type Model } from '../model.ts'
import {
  AUTHENTICATION,
  CLASS_NAME,
  isDataKey,
  NAMES,
  type Fault,
  type Name,
  type System,
  type View,
} from '../system.ts'
import { describeData, HostData } from './host-data.ts'
import { Managers } from './managers.ts'

const API = '/api/v1/namespaces/default'
const POD_SPEC = { terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image: 'nginx:1.27' }] }
/** Longer than the router and a standby let a request wait. */
const REQUEST_TIMEOUT_MS = 100_000
/** A state counts as reached once it has lasted this long. */
const STABLE_MS = 1500
const PROGRESS_MS = 10

type Check = (name: Name, view: View) => void

/** Half a year away. An operation moves its recorded time into the past. */
const DISTANT_SCHEDULE = `0 0 1 ${((new Date().getUTCMonth() + 6) % 12) + 1} *`

export class Installation implements System {
  readonly sleep = { schedule: DISTANT_SCHEDULE, wakeSchedule: DISTANT_SCHEDULE }
  readonly #model: Model
  readonly #set: ReplicaSet
  readonly #managers: Managers
  readonly #data: HostData
  readonly #stateIds = new Map<Name, string>()

  private constructor(model: Model, set: ReplicaSet) {
    this.#model = model
    this.#set = set
    this.#managers = new Managers(set)
    this.#data = new HostData(set.host.client)
  }

  static async start(model: Model, set: ReplicaSet): Promise<Installation> {
    const installation = new Installation(model, set)
    await installation.#data.install()
    await installation.#managers.scale()
    const spec = { defaults: { storeLimit: model.storeLimit } }
    const object = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualClusterClass',
      metadata: { name: CLASS_NAME },
      spec,
    }
    await set.host.client.create(resources.virtualclusterclasses, object)
    return installation
  }

  now(): number {
    return Date.now()
  }

  async create(name: Name, spec: object): Promise<void> {
    const { host } = this.#set
    await eventually(`${name} is deleted`, async () => (await ignoreNotFound(host.get(name))) === undefined)
    this.#stateIds.set(name, (await host.create(name, { spec })).metadata.uid!)
  }

  async patch(name: Name, body: object, subresource?: 'status'): Promise<void> {
    const where = { ...at, ...(subresource && { subresource }) }
    await this.#set.host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, where)
  }

  async delete(name: Name): Promise<void> {
    await this.#set.host.client.delete(resources.virtualclusters, name, at)
  }

  async setClass(defaults: object): Promise<void> {
    const patch = { type: 'merge', body: { spec: { defaults } } } as const
    await this.#set.host.client.patch(resources.virtualclusterclasses, CLASS_NAME, patch)
  }

  async setConfig(name: Name, exists: boolean): Promise<void> {
    const { client } = this.#set.host
    await ignoreNotFound(client.delete(resources.configmaps, name, at))
    if (exists) await client.create(resources.configmaps, { metadata: { name }, data: { config: AUTHENTICATION } }, at)
  }

  /** A fault or a rotation may end an attempt, so a request that must succeed is repeated. */
  request(name: Name, key?: string): Promise<boolean> {
    const isPod = key?.startsWith('pod-') === true
    const object = key === undefined ? undefined : { metadata: { name: key }, ...(isPod && { spec: POD_SPEC }) }
    const { path, body } = isDataKey(key ?? '')
      ? describeData(key!)
      : { path: `${API}/${isPod ? 'pods' : 'configmaps'}`, body: object }
    const attempt = async (): Promise<boolean> => [200, 201, 409].includes((await this.#send(name, path, body)).code)
    return this.#model.clusters.get(name)!.mustRespond ? eventually(`${name} responds`, attempt) : attempt()
  }

  async setStuck(name: Name, isStuck: boolean): Promise<void> {
    const patch = { type: 'merge', body: { metadata: { finalizers: isStuck ? ['example.com/stuck'] : null } } } as const
    for (const { metadata } of await this.#listHostPods(name)) {
      const patched = this.#set.host.client.patch(resources.pods, metadata.name!, patch, {
        namespace: metadata.namespace!,
      })
      // A pod that is terminating accepts no new finalizer.
      await (isStuck ? patched.catch(() => undefined) : ignoreNotFound(patched))
    }
  }

  backUp(name: Name): Promise<void> {
    return this.#runCommand(`backup ${name} -o ${this.#set.host.path(name)}`)
  }

  restore(name: Name, deletesNewerVolumes = false): Promise<void> {
    const flag = deletesNewerVolumes ? ' --delete-newer-volumes' : ''
    return this.#runCommand(`restore ${this.#set.host.path(name)}${flag}`)
  }

  deleteData(name: Name, key: string): Promise<boolean> {
    return eventually(`${name} responds`, async () => {
      const kubeconfig = await this.#set.readKubeconfig(name, this.#managers.running[0]!.address)
      await this.#data.delete(kubeconfig, this.#stateIds.get(name)!, key)
      return true
    })
  }

  putBack(name: Name, key: string): Promise<boolean> {
    return this.#data.putBack(this.#stateIds.get(name)!, key)
  }

  async setLost(name: Name, isLost: boolean): Promise<void> {
    const id = (await this.#set.host.get(name)).metadata.annotations![STATE_ANNOTATION]!
    const rename = (from: string, to: string) =>
      query(this.#set.url, `UPDATE tenantry.ranges SET id = '${to}/${id}' WHERE id = '${from}/${id}'`)
    if (isLost) await rename('lost', `replaced-${this.#model.steps}`)
    await this.#managers.restart(() => (isLost ? rename('virtual', 'lost') : rename('lost', 'virtual')))
  }

  setReplicas(count: number): Promise<void> {
    this.#managers.size = count
    return this.#managers.scale()
  }

  restart(): Promise<void> {
    return this.#managers.restart()
  }

  async idle(): Promise<void> {
    for (const [name, { maySleep, reached }] of this.#model.clusters) {
      if (maySleep && reached?.state === 'Serving') await this.#moveIntoPast(name, 'nextSleep')
    }
  }

  reachWakeTime(name: Name): Promise<void> {
    return this.#moveIntoPast(name, 'nextWake')
  }

  async #moveIntoPast(name: Name, field: 'nextSleep' | 'nextWake'): Promise<void> {
    await this.patch(name, { status: { [field]: { time: timestamp(Date.now() - 1000) } } }, 'status')
    // A value that requests no transfer only causes a reconciliation.
    for (const value of ['none', null])
      await this.patch(name, { metadata: { annotations: { [TRANSFER_ANNOTATION]: value } } })
  }

  async interrupt(operation: () => Promise<void>, name: Name, after: number, fault: Fault | undefined): Promise<void> {
    const injected = delay(after * PROGRESS_MS).then(() => fault && this.#managers.inject(fault, name))
    for (const result of await Promise.allSettled([operation(), injected]))
      if (result.status === 'rejected') throw result.reason
  }

  async settle(check: Check): Promise<void> {
    await eventually('the installation matches the model', async () => {
      await this.#managers.scale()
      assert.ok(haveEqualShares(await this.#set.readHolders(), this.#managers.size), 'the shards are still moving')
      const checkAll = () => Array.fromAsync(NAMES, (name) => this.#check(name, check))
      const versions = await checkAll()
      await delay(STABLE_MS)
      assert.deepEqual(await checkAll(), versions, 'the managers keep writing')
      return true
    })
  }

  /** Returns the resource version of the VirtualCluster. */
  async #check(name: Name, check: Check): Promise<string | undefined> {
    const object = await ignoreNotFound(this.#set.host.get(name))
    const hostPods = (await this.#listHostPods(name)).map((pod) => ({
      name: identityOf(pod)!.name,
      isTerminating: pod.metadata.deletionTimestamp !== undefined,
    }))
    const hostData = await this.#data.list(this.#stateIds.get(name) ?? 'none')
    check(name, { object, hostPods, hostData })
    if (object === undefined) {
      const text = `SELECT id FROM tenantry.ranges WHERE id = 'virtual/${this.#stateIds.get(name)}'`
      assert.deepEqual(await query(this.#set.url, text), [], `the data of ${name} has outlived it`)
      return undefined
    }
    assert.equal(object.status?.replica, (await this.#managers.findHolder(name))?.address ?? 'a running replica')
    const reached = this.#model.clusters.get(name)!.reached!
    // A connection to a stopped cluster waits at the other replica, so the probe goes to the holder.
    const { code } = await this.#send(name, '/readyz', undefined, object.status.replica)
    assert.equal(code === 200, isReachable(reached), `a probe of ${name} gets ${code} in the state ${reached.state}`)
    // A read would wake a sleeping cluster.
    if (reached.state === 'Serving') check(name, { object, hostPods, hostData, keys: await this.#listKeys(name) })
    return object.metadata.resourceVersion
  }

  async #listKeys(name: Name): Promise<string[]> {
    const paths = [`${API}/configmaps`, `${API}/pods`, ...['claim-', 'snap-'].map((key) => describeData(key).path)]
    const lists = await Promise.all(paths.map((path) => this.#send(name, path)))
    const items = lists.flatMap(({ body }) => JSON.parse(body).items as KubeObject[])
    return items.map(({ metadata }) => metadata.name!).filter((key) => /^(map|pod|claim|snap)-/.test(key))
  }

  async #listHostPods(name: Name): Promise<readonly KubeObject[]> {
    const labelSelector = `${labels.cluster}=${this.#stateIds.get(name)}`
    return (await this.#set.host.client.list(resources.pods, { labelSelector })).items
  }

  /** The code is 0 if the connection has failed. */
  #send(name: Name, path: string, body?: object, address = this.#managers.running[0]?.address ?? '127.0.0.2') {
    const response = this.#set.readKubeconfig(name, address).then((text) => send(parseKubeconfig(text), path, body))
    const timeout = delay(REQUEST_TIMEOUT_MS, undefined, { ref: false })
    return Promise.race([
      response.catch((error: unknown) => ({ code: 0, body: String(error) })),
      timeout.then(() => assert.fail(`a request to ${name} gets neither a response nor an error`)),
    ])
  }

  /** A fault may end a command, and the user then runs it again. */
  async #runCommand(words: string): Promise<void> {
    await eventually(words, async () => {
      const { code, stderr } = await this.#set.cli.run(
        `${words} --timeout 60 --kubeconfig ${this.#set.host.path('kubeconfig')}`,
      )
      return code === 0 || assert.fail(stderr)
    })
  }
}
