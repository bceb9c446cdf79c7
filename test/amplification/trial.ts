/** Runs one input in a virtual cluster of its own, and compares each step with its allowance. */
import assert from 'node:assert/strict'
import { resources } from '../../src/client/resources.ts'
import { encodeBody } from '../../src/machinery/codec/protobuf-encode.ts'
import { parseApiVersion } from '../../src/machinery/object.ts'
import { typeTable } from '../../src/machinery/types/index.ts'
import { collection } from '../parity/seeds.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import type { Send, Session } from '../support/session.ts'
import { writeWithAliases } from './growth.ts'
import type { Input } from './inputs.ts'
import { MEASURES, MIB, type Cost, type Subject } from './subject.ts'

/** Returns the allowance of a step from the bytes of its request and the bytes that the input has stored. */
export type Allowance = (requestBytes: number, storedBytes: number) => Cost

export interface Step extends Cost {
  readonly name: string
  readonly outcome: string
  /** The used shares of the allowance; above 1 the step fails. */
  readonly shares: Cost
}

export const findShare = ({ shares }: Step): number => Math.max(...MEASURES.map((measure) => shares[measure]))

/** The outcome of a step with several requests, if all succeed. */
export const ACCEPTED = 'accepted'

const PROTOBUF = 'application/vnd.kubernetes.protobuf'
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io'
/** An object that is larger than a request body does not raise the allowance further. */
const MAX_CREDITED_BYTES = 3 * MIB
/** Without a quota, a raised number of replicas would be a request for that much work. */
export const POD_QUOTA = 10

class ExceededError extends Error {}

let clusters = 0

export class Trial {
  readonly steps: Step[] = []
  readonly name = `trial-${++clusters}`
  /** Disposed when the input has run. */
  readonly stack = new AsyncDisposableStack()
  readonly subject: Subject
  readonly input: Input
  /** What the manager has fetched on its own schedule. It counts as streamed in the step that runs at that time. */
  fetchedBytes = 0
  readonly #allow: Allowance
  #session: Session | undefined
  #storedBytes = 0

  constructor(subject: Subject, input: Input, allow: Allowance) {
    this.subject = subject
    this.input = input
    this.#allow = allow
  }

  async run(): Promise<Step[]> {
    const { host } = this.subject
    await using _ = this.stack
    try {
      await this.input.scenario.run(this, this.input.buildParts())
      this.#session?.close()
      await this.step('delete the cluster', 0, async () => {
        await host.client.delete(resources.virtualclusters, this.name, at).catch(() => undefined)
        await this.waitFor('the cluster is deleted', () =>
          host.get(this.name).then(
            () => false,
            () => true,
          ),
        )
      })
    } catch (error) {
      if (!(error instanceof ExceededError)) throw new Error(`${this.input.name} could not be run`, { cause: error })
    }
    return this.steps
  }

  waitFor(what: string, check) {
    return eventually(what, () => !this.subject.isAlive || check())
  }

  /**
   * @param act resolves with the outcome, for the report
   * @param streamedBytes data that passes through the manager, and so may cost CPU time but no memory
   */
  async step(name: string, requestBytes: number, act, streamedBytes = 0): Promise<void> {
    this.fetchedBytes = 0
    const allow = (): Cost => ({
      ...this.#allow(requestBytes, this.#storedBytes),
      cpuMs:
        this.#allow(requestBytes + streamedBytes + this.fetchedBytes, this.#storedBytes).cpuMs +
        (this.input.scenario.jobCpuMs ?? 0),
    })
    let outcome = ''
    const cost = await this.subject.measure(
      async () => (outcome = (await act()) ?? ''),
      () => ({
        bytes: 3 * allow().bytes,
        cpuMs: 1.5 * allow().cpuMs,
        blockMs: 1.5 * allow().blockMs,
      }),
      this.input.scenario.followCpuMs,
    )
    const allowed = allow()
    const step = {
      name,
      outcome,
      ...cost,
      shares: Object.fromEntries(MEASURES.map((measure) => [measure, cost[measure] / allowed[measure]])),
    }
    this.steps.push(step)
    if (!this.subject.isAlive || findShare(step) > 1) throw new ExceededError()
  }

  async connect(spec: { nodes?: string; storeLimit?: string } = {}, pods = POD_QUOTA): Promise<Session> {
    if (this.#session !== undefined) return this.#session
    const quota = spec.nodes !== 'own' && { isolation: { quota: { pods } } }
    await this.subject.host.create(this.name, { spec: { engine: this.input.engine, ...quota, ...spec } })
    return this.open()
  }

  /** Connects to the cluster that a step has created. */
  async open(): Promise<Session> {
    return (this.#session = this.stack.adopt(await this.subject.connect(this.name), (session) => session.close()))
  }

  /** Returns whether the request succeeded. */
  async send(path: string, request: Send = {}): Promise<boolean> {
    const session = await this.connect()
    const { method = 'GET', body = '', type, headers } = request
    let isOk = false
    await this.step(
      `${method} ${path.slice(0, 100)} ${type ?? headers?.accept ?? ''}`,
      path.length + body.length,
      async () => {
        const { size, outcome, ...response } = await submit(session, path, request)
        isOk = response.isOk
        const credited = isOk && body.length > 0 ? Math.min(size, MAX_CREDITED_BYTES) : 0
        this.#storedBytes = method === 'POST' ? this.#storedBytes + credited : Math.max(this.#storedBytes, credited)
        return outcome
      },
    )
    return isOk
  }

  encode(object): Send {
    const { encoding } = this.input
    if (encoding === 'yaml') return { type: 'application/yaml', body: writeWithAliases(object) }
    const { group, version } = parseApiVersion(object.apiVersion)
    const type = encoding === 'protobuf' && typeTable.kind(group, version, object.kind)
    try {
      if (type) return { type: PROTOBUF, body: encodeBody(object, type) }
    } catch {
      // A value of a wrong type has no protobuf form.
    }
    return { body: JSON.stringify(object) }
  }

  create(object, path = findCollection(object)): Promise<boolean> {
    return this.send(path, { method: 'POST', ...this.encode(object) })
  }

  /** Creates objects that no growth has changed, without measuring them. They count as stored bytes. */
  async store(objects): Promise<void> {
    const session = await this.connect()
    for (const object of objects) {
      const body = JSON.stringify(object)
      await session.must(findCollection(object), { method: 'POST', body })
      this.#storedBytes += body.length
    }
  }

  /** Creates objects in one step, until the server rejects one. An object's `status` is written to its subresource. */
  async createAll(objects): Promise<void> {
    const session = await this.connect()
    const bodies = objects.map((object) => JSON.stringify(object))
    await this.step(`create ${objects.length} ${objects[0].kind}`, bodies[0].length, async () => {
      for (const [n, object] of objects.entries()) {
        const path = findCollection(object)
        let response = await submit(session, path, { method: 'POST', body: bodies[n] })
        if (response.isOk && object.status !== undefined)
          response = await submit(
            session,
            `${path}/${object.metadata.name}/status`,
            toMergePatch({ status: object.status }),
          )
        if (!response.isOk) return response.outcome
        this.#storedBytes += Math.min(response.size, MAX_CREDITED_BYTES)
      }
      return ACCEPTED
    })
  }

  /** Gives an object another label, which makes controllers and the syncer compare it with their earlier results. */
  relabel(object): Promise<boolean> {
    const patch = toMergePatch({ metadata: { labels: { changed: 'yes' } } })
    return this.send(`${findCollection(object)}/${object.metadata.name}`, patch)
  }

  /** Reads an object and its collection in every computed form. */
  async read(path: string, name: string): Promise<void> {
    await this.send(`${path}?includeObject=Object`, { headers: { accept: TABLE } })
    await this.send(`${path}/${name}?pretty=true`)
    for (const accept of ['application/yaml', `${PROTOBUF},application/json`])
      await this.send(path, { headers: { accept } })
    const session = await this.connect()
    await this.step(`watch ${path}`, 0, async () => {
      const stream = session.watch(`${path}?watch=1`, TABLE)
      await new Promise((resolve) => stream.once('data', resolve).once('close', resolve).on('error', resolve))
      stream.destroy()
    })
  }

  /** Creates and reads an object, writes it again with every verb, and deletes it. */
  async exercise(object, path = findCollection(object), subresources: readonly string[] = []): Promise<void> {
    const isCreated = await this.create(object, path)
    const name = encodeURIComponent(object.metadata.name?.slice(0, 253) ?? '')
    if (name === '') return
    const own = `${path}/${name}`
    const patch = (type, body, url = own) => this.send(url, { method: 'PATCH', type: `application/${type}`, body })
    await patch('apply-patch+yaml', writeWithAliases(object), `${own}?fieldManager=other`)
    if (!isCreated) return
    await this.read(path, name)
    await this.send(own, { method: 'PUT', ...this.encode(object) })
    if (this.input.encoding !== 'yaml') {
      await patch('strategic-merge-patch+json', JSON.stringify(object))
      for (const subresource of subresources)
        await patch('merge-patch+json', JSON.stringify(object), `${own}/${subresource}`)
    }
    await patch('json-patch+json', JSON.stringify([{ op: 'add', path: '/metadata/labels', value: { changed: 'yes' } }]))
    await this.send(own, { method: 'DELETE' })
  }
}

const toMergePatch = (patch): Send => ({
  method: 'PATCH',
  type: 'application/merge-patch+json',
  body: JSON.stringify(patch),
})

/** @throws AssertionError if the server fails with an internal error */
async function submit(session: Session, path: string, request: Send) {
  const { status, size, text } = await session
    .send(path, request)
    .catch((error) => ({ status: 0, size: 0, text: error.message }))
  assert.doesNotMatch(
    text.slice(0, 500),
    /unexpected failure/,
    `${request.method ?? 'GET'} ${path.slice(0, 100)} failed with an internal error`,
  )
  return {
    isOk: status >= 200 && status < 300,
    size,
    outcome: `${status} ${text.replace(/^.*?"message":/, '').slice(0, 160)}`,
  }
}

function findCollection({ apiVersion, kind }): string {
  const { group, version } = parseApiVersion(apiVersion)
  return collection(
    typeTable.resources.find((one) => one.group === group && one.version === version && one.kind === kind),
    'default',
  )
}
