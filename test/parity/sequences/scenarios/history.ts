/** Gets, lists and watches from every kind of resourceVersion, before and after the history expires. */
import type { JsonObject } from '../../case.ts'
import type { Random } from '../random.ts'
import { apply, mergePatch, type Scenario, type Session } from '../session.ts'

const KINDS = ['unset', 'zero', 'current', 'past', 'expired', 'future', 'malformed', 'negative'] as const
type VersionKind = (typeof KINDS)[number]

const NAMES = ['a', 'b', 'c', 'd', 'e']
/** A write to this object ends each watch, so every selector matches it. */
const MARKER = 'marker'
const SELECTORS = ['', '', 'labelSelector=tier%3Dfront', 'fieldSelector=metadata.name!%3Db']
const MATCHES = ['', 'resourceVersionMatch=Exact', 'resourceVersionMatch=NotOlderThan']
const STARTS = [
  '',
  'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true',
  'sendInitialEvents=false&resourceVersionMatch=NotOlderThan',
]

export const history: Scenario = async (session, random) => {
  const group = `${session.name}.example.com`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const spec = { group, scope: 'Namespaced', names: { plural: 'notes', kind: 'Note' }, versions }
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  await session.prepare({ method: 'POST', path, body: { metadata: { name: `notes.${group}` }, spec } })
  const collections = [
    new Collection(session, random, `/api/v1/namespaces/${session.name}/secrets`, { apiVersion: 'v1', kind: 'Secret' }),
    new Collection(session, random, `/apis/${group}/v1/namespaces/${session.name}/notes`, {
      apiVersion: `${group}/v1`,
      kind: 'Note',
    }),
  ]
  for (const collection of collections) await collection.fill()
  // A restart of kube-apiserver would lose the audit events of watches that are just ending.
  await session.recordAudit()
  await session.server.expireHistory()
  for (const collection of collections) await collection.resume()
  const reads = KINDS.flatMap((kind) => [
    (from: Collection) => from.get(kind),
    ...MATCHES.map((match) => (from: Collection) => from.list(kind, match)),
    ...STARTS.map((start) => (from: Collection) => from.watch(kind, start)),
  ])
  for (const read of random.shuffle(reads)) {
    const collection = random.pick(collections)
    await collection.write()
    if (random.isOneIn(4)) await collection.continueList()
    await read(collection)
  }
}

class Collection {
  readonly #session: Session
  readonly #random: Random
  readonly #path: string
  readonly #type: { apiVersion: string; kind: string }
  /** The collection's resourceVersion after each write. */
  #versions: string[] = []
  #expired: string[] = []
  #token = ''
  #writes = 0

  constructor(session: Session, random: Random, path: string, type: { apiVersion: string; kind: string }) {
    this.#session = session
    this.#random = random
    this.#path = path
    this.#type = type
  }

  async fill(): Promise<void> {
    await this.#waitForCache()
    for (const name of [MARKER, ...NAMES]) await this.#apply(name, 'front')
    await this.#waitForCache()
    await this.continueList()
    for (let i = 0; i < 3; i++) await this.write()
    await this.#mark()
  }

  async resume(): Promise<void> {
    this.#expired = this.#versions.slice(1)
    this.#versions = []
    await this.#waitForCache()
    await this.#mark()
    await this.#waitForCache()
    await this.continueList('expired ')
    await this.continueList()
  }

  async write(): Promise<void> {
    const name = this.#random.pick(NAMES)
    if (this.#random.isOneIn(4)) await this.#send(`delete ${name}`, 'DELETE', `/${name}`)
    else await this.#apply(name, this.#random.pick(['front', 'back']))
    await this.#waitForCache()
  }

  /** Reads the next page of a list that may have started several writes ago. */
  async continueList(note = ''): Promise<void> {
    const label = this.#token === '' ? 'list the first page' : `list the next ${note}page`
    const { body } = await this.#send(label, 'GET', `?limit=2&continue=${this.#token}`)
    this.#token = (body.metadata as { continue?: string }).continue ?? ''
  }

  async get(kind: VersionKind): Promise<void> {
    const name = this.#random.pick(NAMES)
    await this.#send(`get ${name} from ${kind}`, 'GET', `/${name}?${this.#choose(kind)}`)
  }

  async list(kind: VersionKind, match: string): Promise<void> {
    const options = join(match, this.#random.pick(['', 'limit=2']), this.#random.pick(SELECTORS))
    await this.#send(`list from ${kind} ?${options}`, 'GET', `?${join(this.#choose(kind), options)}`)
  }

  async watch(kind: VersionKind, start: string): Promise<void> {
    // A watch from the future gets no event, so only its timeout ends it.
    const timeout = kind === 'future' && start !== STARTS[1] ? 'timeoutSeconds=1' : ''
    const options = join(start, this.#random.pick(SELECTORS), timeout)
    const path = `${this.#path}?${join('watch=true', this.#choose(kind), options)}`
    const finish = await this.#session.watch(`${this.#type.kind} watch from ${kind} ?${options}`, path)
    await this.write()
    const marked = await this.#mark()
    await finish(({ object }) => object.metadata.resourceVersion === marked)
  }

  #choose(kind: VersionKind): string {
    const current = this.#versions.at(-1)!
    const version = {
      unset: '',
      zero: '0',
      current,
      past: this.#random.pick(this.#versions.slice(-8)),
      expired: this.#random.pick(this.#expired),
      future: String(Number(current) + 1_000_000),
      malformed: 'latest',
      negative: '-1',
    }[kind]
    return version === '' ? '' : `resourceVersion=${version}`
  }

  /** A consistent list waits for kube-apiserver's watch cache, from which later reads could otherwise be stale. */
  async #waitForCache(): Promise<void> {
    const { body } = await this.#session.waitFor(`a list of ${this.#path}`, this.#path)
    this.#versions.push(body.metadata.resourceVersion!)
  }

  async #apply(name: string, tier: string): Promise<void> {
    const body: JsonObject = { ...this.#type, metadata: { name, labels: { tier } } }
    await this.#session.send(`${this.#type.kind} apply ${name} with ${tier}`, apply(`${this.#path}/${name}`, body))
  }

  async #mark(): Promise<string> {
    const metadata = { annotations: { writes: String(++this.#writes) } }
    const { body } = await this.#session.prepare(mergePatch(`${this.#path}/${MARKER}`, { metadata }))
    return body.metadata.resourceVersion!
  }

  #send(label: string, method: 'GET' | 'DELETE', suffix: string): ReturnType<Session['send']> {
    return this.#session.send(`${this.#type.kind} ${label}`, { method, path: `${this.#path}${suffix}` })
  }
}

function join(...parameters: readonly string[]): string {
  return parameters.filter((parameter) => parameter !== '').join('&')
}
