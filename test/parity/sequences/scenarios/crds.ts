/** The life of a CRD: each change of its versions, schema and conversion once, with reads and writes between them. */
import type { JsonObject, Step } from '../../case.ts'
import { startBackend } from '../backend.ts'
import type { Random } from '../random.ts'
import { apply, mergePatch, type Scenario, type Session } from '../session.ts'
import {
  buildSpec,
  convert,
  CONVERSION_FAULTS,
  EXTENDED_VERSION,
  getSizeField,
  type ConversionFault,
  type Shape,
} from './widgets.ts'

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const NAMES = ['a', 'b', 'c']

export const crds: Scenario = async (session, random) => {
  let fault: ConversionFault | undefined
  await using backend = await startBackend('127.0.0.1', 'localhost', (_request, body) => convert(body, fault))
  const crd = new Crd(session, random, { url: `https://127.0.0.1:${backend.port}/`, caBundle: backend.caBundle })
  await crd.create()

  const failConversion = async (chosen: ConversionFault): Promise<void> => {
    if (!crd.shape.hasWebhook) await crd.change('convert by webhook', { hasWebhook: true })
    if (crd.otherVersions.length === 0) await crd.change('serve all versions', { unserved: [] })
    await crd.migrate()
    const version = random.pick(crd.otherVersions)
    const [name, unchanged] = [await crd.applyNew(version), await crd.applyNew(version)]
    await crd.waitForCaches()
    crd.situation = `conversion: ${(fault = chosen)}`
    // The steps are fixed, because a write that needs only a cached conversion succeeds on Tenantry alone.
    await crd.patch(name, crd.shape.storage)
    await crd.apply(name, crd.shape.storage, 'second')
    await crd.applyNew(version)
    await crd.get(name, version)
    await crd.patch(name, version)
    await crd.remove(name, version)
    crd.situation += ', converted before'
    await crd.get(unchanged, version)
    fault = undefined
    crd.situation = `conversion recovered`
    await crd.waitForCaches()
  }
  const changes: (() => Promise<unknown>)[] = [
    () => crd.change('add a version', { versions: [...crd.shape.versions, 'v2'] }),
    () => crd.change('default the color', { defaultColor: 'red' }),
    () => crd.change('change the default', { defaultColor: 'blue' }),
    () => crd.change('toggle a field', { hasNote: !crd.shape.hasNote }),
    () => crd.change('toggle a field', { hasNote: !crd.shape.hasNote }),
    () => crd.change('lower the maximum', { maxSize: 6 }),
    () => crd.change('toggle the webhook', { hasWebhook: !crd.shape.hasWebhook }),
    () => crd.change('move the storage', { storage: random.pick(crd.unstoredVersions), unserved: [] }),
    async () => {
      const finish = await session.watch('watch until the CRD changes', `${crd.getPath(crd.shape.storage)}?watch=true`)
      await crd.change('default the status', { hasStatusDefault: true })
      await finish()
      await crd.get(await crd.applyNew(crd.shape.storage), crd.shape.storage)
    },
    async () => {
      if (crd.otherVersions.length === 0) await crd.change('serve all versions', { unserved: [] })
      const version = random.pick(crd.otherVersions)
      const name = await crd.applyNew(version)
      await crd.change('stop serving a version', { unserved: [...crd.shape.unserved, version] })
      await crd.get(name, version)
      await crd.patch(name, crd.shape.storage)
      await crd.apply(name, crd.shape.storage, 'first')
    },
    async () => {
      const version = random.pick(crd.unstoredVersions)
      const removal = { versions: crd.shape.versions.filter((other) => other !== version) }
      await crd.discardManagedIn(version)
      // The server rejects this change if objects may still be stored in the version.
      if (await crd.change('remove a version', removal)) return
      await crd.migrate()
      await crd.change('remove a migrated version', removal)
    },
    ...random
      .shuffle(CONVERSION_FAULTS)
      .slice(0, 3)
      .map((chosen) => () => failConversion(chosen)),
  ]
  for (const change of random.shuffle(changes)) {
    await change()
    await crd.exercise()
  }
  await reachUpstreamDefects(crd)
  await crd.delete()
}

/** Each object is discarded after the step that differs, so that the later steps still match. */
async function reachUpstreamDefects(crd: Crd): Promise<void> {
  const { versions, storage } = crd.shape
  await crd.change('extend a version', { versions: [...versions, EXTENDED_VERSION], hasWebhook: false })
  const extended = await crd.applyNew(storage)
  const orphaned = await crd.applyNew(EXTENDED_VERSION)
  crd.situation = 'a field of one version'
  await crd.patch(extended, EXTENDED_VERSION, { spec: { extra: true } })
  await crd.discard(extended)
  const ready = await crd.applyNew(storage)
  crd.situation = 'an omitted status'
  await crd.patch(`${ready}/status`, EXTENDED_VERSION, { status: { phase: 'Ready' } })
  await crd.update(ready, storage, false)
  await crd.discard(ready)
  await crd.change('remove the extended version', { versions })
  crd.situation = 'a manager of a removed version'
  await crd.apply(orphaned, storage, 'second', {})
  await crd.discard(orphaned)
  crd.situation = 'before the deletion'
}

class Crd {
  shape: Shape
  /** The last change, for labels. */
  situation = 'created'
  readonly #session: Session
  readonly #random: Random
  readonly #clientConfig: JsonObject
  readonly #group: string
  readonly #path: string
  #edition = 0
  #counter = 0

  constructor(session: Session, random: Random, clientConfig: JsonObject) {
    this.#session = session
    this.#random = random
    this.#clientConfig = clientConfig
    this.#group = `${session.name}.example.com`
    this.#path = `${CRDS}/widgets.${this.#group}`
    const versions = ['v1alpha1', 'v1beta1', 'v1']
    const [storage, hasWebhook] = [random.pick(versions), random.isOneIn(2)]
    this.shape = { versions, storage, hasWebhook, unserved: [], hasStatusDefault: false, hasNote: true, maxSize: 9 }
  }

  get servedVersions(): string[] {
    return this.shape.versions.filter((version) => !this.shape.unserved.includes(version))
  }

  get unstoredVersions(): string[] {
    return this.shape.versions.filter((version) => version !== this.shape.storage)
  }

  /** The served versions other than the storage version. */
  get otherVersions(): string[] {
    return this.servedVersions.filter((version) => version !== this.shape.storage)
  }

  getPath(version: string): string {
    return `/apis/${this.#group}/${version}/namespaces/${this.#session.name}/widgets`
  }

  async create(): Promise<void> {
    const spec = buildSpec(this.#group, this.shape, this.#edition, this.#clientConfig)
    const body = { metadata: { name: `widgets.${this.#group}` }, spec }
    await this.#send('create the CRD', { method: 'POST', path: CRDS, body })
    await this.#waitForEdition()
    for (const name of NAMES) await this.apply(name, this.#random.pick(this.servedVersions), 'first')
    await this.exercise()
  }

  /** Returns whether the server accepted the change. */
  async change(label: string, change: Partial<Shape>): Promise<boolean> {
    const shape = { ...this.shape, ...change }
    const spec = buildSpec(this.#group, shape, ++this.#edition, this.#clientConfig)
    this.situation = label
    const { code } = await this.#send('patch the CRD', mergePatch(this.#path, { spec }))
    if (code !== 200) return false
    this.shape = shape
    await this.#waitForEdition()
    await this.#send('get the group', { method: 'GET', path: `/apis/${this.#group}` })
    return true
  }

  /** Writes all objects in the storage version, as a storage version migration does. */
  async migrate(): Promise<void> {
    const { storage } = this.shape
    const { body } = await this.#session.prepare({ method: 'GET', path: this.getPath(storage) })
    for (const { metadata } of body['items'] as { metadata: { name: string } }[])
      await this.#send(`migrate ${metadata.name}`, mergePatch(`${this.getPath(storage)}/${metadata.name}`, {}))
    const status = { storedVersions: [storage] }
    await this.#send('set the stored versions', mergePatch(`${this.#path}/status`, { status }))
  }

  /** Deletes the objects with a field manager in this version. Without the version, upstream rejects their applies. */
  async discardManagedIn(version: string): Promise<void> {
    const { body } = await this.#session.prepare({ method: 'GET', path: this.getPath(this.shape.storage) })
    for (const { metadata } of body['items'] as { metadata: { name: string; managedFields?: JsonObject[] } }[]) {
      if (metadata.managedFields?.some((entry) => entry['apiVersion'] === `${this.#group}/${version}`) === true)
        await this.discard(metadata.name)
    }
  }

  async discard(name: string): Promise<void> {
    await this.#session.prepare({ method: 'DELETE', path: `${this.getPath(this.shape.storage)}/${name}` })
  }

  async delete(): Promise<void> {
    const path = this.getPath(this.shape.storage)
    const held = `${path}/${await this.applyNew(this.shape.storage)}`
    await this.#send('add a finalizer', mergePatch(held, { metadata: { finalizers: ['example.com/hold'] } }))
    this.situation = 'terminating'
    await this.#send('delete the CRD', { method: 'DELETE', path: this.#path })
    await this.#session.waitFor('the deletion of the objects', path, ({ body, text }) => {
      return (body['items'] as unknown[]).length === 1 && text.includes('"deletionTimestamp"')
    })
    await this.#send('create', { method: 'POST', path, body: this.#build('late', this.shape.storage) })
    await this.applyNew(this.shape.storage)
    await this.#send('remove the finalizer', mergePatch(held, { metadata: { finalizers: null } }))
    await this.#session.waitFor('the deletion of the CRD', this.#path, ({ code }) => code === 404)
    await this.#session.waitFor('the removal of the resource', path, ({ code }) => code === 404)
    await this.#send('list', { method: 'GET', path })
  }

  /** Reads and writes at random under a watch, and lists the result. */
  async exercise(): Promise<void> {
    await this.waitForCaches()
    const version = this.#random.pick(this.servedVersions)
    const label = `watch ${this.#describe(version)}, ${this.situation}`
    const finish = await this.#session.watch(label, `${this.getPath(version)}?watch=true`)
    for (let i = 0; i < 5; i++) {
      await this.writeOrGet()
      await this.waitForCaches()
    }
    const marker = this.#build(`marker-${++this.#counter}`, this.shape.storage, {})
    const { body } = await this.#session.prepare({
      method: 'POST',
      path: this.getPath(this.shape.storage),
      body: marker,
    })
    await finish(({ object }) => object.metadata.name === body.metadata.name)
    await this.discard(body.metadata.name!)
    const listed = this.#random.pick(this.servedVersions)
    await this.#send(`list ${this.#describe(listed)}`, { method: 'GET', path: this.getPath(listed) })
  }

  async writeOrGet(): Promise<void> {
    const random = this.#random
    const [name, version] = [random.pick(NAMES), random.pick(this.servedVersions)]
    const path = this.getPath(version)
    const send = (action: string, step: Step) => this.#send(`${action} ${name} ${this.#describe(version)}`, step)
    await random.pick<() => Promise<unknown>>([
      () => this.get(name, version),
      () => this.patch(name, version),
      () => this.apply(name, version, 'first'),
      () => this.apply(name, version, 'first'),
      () => this.apply(name, version, 'second'),
      () => send('create', { method: 'POST', path, body: this.#build(name, version) }),
      () => this.remove(name, version),
      () =>
        send(
          'set the status of',
          mergePatch(`${path}/${name}/status`, { status: { phase: random.pick(['Ready', null]) } }),
        ),
      () => this.update(name, version),
    ])()
  }

  async get(name: string, version: string): Promise<void> {
    await this.#send(`get ${name} ${this.#describe(version)}`, {
      method: 'GET',
      path: `${this.getPath(version)}/${name}`,
    })
  }

  async update(name: string, version: string, hasStatus = true): Promise<void> {
    const { body } = await this.#session.probe({ method: 'GET', path: `${this.getPath(this.shape.storage)}/${name}` })
    const metadata = { name, resourceVersion: body.metadata.resourceVersion ?? '1' }
    const status = hasStatus && body.kind === 'Widget' && { status: body['status'] as JsonObject }
    await this.#send(`update ${name} ${this.#describe(version)}`, {
      method: 'PUT',
      path: `${this.getPath(version)}/${name}`,
      body: { ...this.#build(name, version), metadata, ...status },
    })
  }

  async remove(name: string, version: string): Promise<void> {
    const path = `${this.getPath(version)}/${name}`
    await this.#send(`delete ${name} ${this.#describe(version)}`, { method: 'DELETE', path })
  }

  async patch(name: string, version: string, given?: JsonObject): Promise<void> {
    const label = { metadata: { labels: { touched: String(++this.#counter) } } }
    const patch = given ?? this.#random.pick<JsonObject>([label, { ...label, spec: this.#chooseSpec(version) }])
    await this.#send(`patch ${name} ${this.#describe(version)}`, mergePatch(`${this.getPath(version)}/${name}`, patch))
  }

  async apply(name: string, version: string, manager: string, spec?: JsonObject): Promise<void> {
    const query = `fieldManager=${manager}&force=${this.#random.isOneIn(2)}`
    const step = apply(`${this.getPath(version)}/${name}`, this.#build(name, version, spec), query)
    await this.#send(`apply ${name} ${this.#describe(version)}`, step)
  }

  /** Creates an object whose only field manager has this version, and returns its name. */
  async applyNew(version: string): Promise<string> {
    const name = `new-${++this.#counter}`
    await this.apply(name, version, 'first', { [getSizeField(version)]: 1, paused: true })
    return name
  }

  /** kube-apiserver has a watch cache for each version, which a consistent list waits for. */
  async waitForCaches(): Promise<void> {
    for (const version of this.servedVersions) {
      await this.#session.waitFor(`the cache of ${version}`, `${this.getPath(version)}?resourceVersion=0`)
      await this.#session.waitFor(`a list of ${version}`, this.getPath(version))
    }
  }

  async #waitForEdition(): Promise<void> {
    const { storage } = this.shape
    const body = { ...this.#build('probe', storage, {}), edition: this.#edition }
    await this.#session.waitFor('the new schema', { method: 'POST', path: `${this.getPath(storage)}?dryRun=All`, body })
    await this.#session.waitFor('the versions in discovery', `/apis/${this.#group}`, (reply) => {
      const listed = (reply.body['versions'] as { version: string }[]).map(({ version }) => version)
      return listed.toSorted().join() === this.servedVersions.toSorted().join()
    })
    await this.waitForCaches()
  }

  #build(name: string, version: string, spec = this.#chooseSpec(version)): JsonObject {
    return { apiVersion: `${this.#group}/${version}`, kind: 'Widget', metadata: { name }, spec }
  }

  #chooseSpec(version: string): JsonObject {
    const random = this.#random
    const fields = {
      [getSizeField(version)]: 1 + random.below(8),
      paused: random.isOneIn(2),
      color: 'green',
      note: 'text',
    }
    return Object.fromEntries(Object.entries(fields).filter(() => random.isOneIn(2)))
  }

  #describe(version: string): string {
    return `in ${version}${version === this.shape.storage ? ' (storage)' : ''}`
  }

  #send(label: string, step: Step): ReturnType<Session['send']> {
    return this.#session.send(`${label}, ${this.situation}`, step)
  }
}
