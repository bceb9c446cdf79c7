/** Runs one scenario on one server, and records the observations. */
import { randomUUID } from 'node:crypto'
import { createInterface } from 'node:readline'
import type { Dispatcher, Pool } from 'undici'
import type { KubeObject } from '../../../src/machinery/object.ts'
import { eventually } from '../../support/eventually.ts'
import type { Json, Step } from '../case.ts'
import { createPool } from '../servers.ts'
import type { Random } from './random.ts'
import type { AuditedServer, AuditEvent } from './servers.ts'
import { Normaliser, parse, type Observation } from './transcript.ts'

/** A scenario may depend on `random` and on responses, but not on the server or on timing. */
export type Scenario = (session: Session, random: Random) => Promise<void>

export interface Reply {
  readonly code: number
  readonly text: string
  /** Empty if the response is not JSON. */
  readonly body: KubeObject
}

export interface WatchEvent {
  readonly type: string
  readonly object: KubeObject
}

/** Records the events up to the first that `isLast` accepts, or until the server ends the watch. */
export type FinishWatch = (isLast?: (event: WatchEvent) => boolean) => Promise<void>

const TIMEOUT_MS = 120_000
const USER_AGENT = 'parity'

export async function runScenario(
  scenario: Scenario,
  server: AuditedServer,
  name: string,
  random: Random,
): Promise<Observation[]> {
  await using session = new Session(server, name)
  try {
    await session.prepare({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name } } })
    await scenario(session, random)
    await session.recordAudit()
  } catch (error) {
    const { message, cause } = error as Error
    session.record('failure', cause instanceof Error ? `${message}: ${cause.message}` : message, null)
  }
  return session.observations
}

export function mergePatch(path: string, body: Json): Step {
  return { method: 'PATCH', path, body, type: 'application/merge-patch+json' }
}

export function apply(path: string, body: Json, query = 'fieldManager=parity&force=true'): Step {
  return { method: 'PATCH', path: `${path}?${query}`, body, type: 'application/apply-patch+yaml' }
}

export class Session implements AsyncDisposable {
  readonly server: AuditedServer
  /** The scenario's namespace, and a unique name for its cluster-scoped objects. */
  readonly name: string
  readonly observations: Observation[] = []
  readonly #pool: Pool
  readonly #normaliser = new Normaliser()
  /** The label of each recorded request, by audit ID. */
  readonly #labels = new Map<string, string>()

  constructor(server: AuditedServer, name: string) {
    this.server = server
    this.name = name
    this.#pool = createPool(server.kubeconfig, TIMEOUT_MS)
  }

  record(channel: Observation['channel'], label: string, value: unknown): void {
    this.observations.push({ channel, label, value: this.#normaliser.normaliseValue(value as Json) })
  }

  /** Sends a request whose response and audit events are compared. */
  async send(label: string, step: Step): Promise<Reply> {
    return this.#recordResponse(label, await this.#request(step, label))
  }

  /** Sends a request that is not compared. */
  async probe(step: Step): Promise<Reply> {
    const { statusCode, body } = await this.#request(step)
    return toReply(statusCode, await body.text())
  }

  /** Like `probe`, but the request must succeed. */
  async prepare(step: Step): Promise<Reply> {
    const reply = await this.probe(step)
    if (reply.code >= 300) throw new Error(`${step.method} ${step.path} got ${reply.code}: ${reply.text}`)
    return reply
  }

  /** Repeats a request until its response is the expected one. A string is the path of a GET. */
  waitFor(what: string, step: Step | string, isExpected = ({ code }: Reply) => code < 300): Promise<Reply> {
    return eventually(what, async () => {
      const reply = await this.probe(typeof step === 'string' ? { method: 'GET', path: step } : step)
      if (!isExpected(reply)) throw new Error(`${reply.code} ${reply.text}`)
      return reply
    })
  }

  /** Resolves when the watch is established or rejected. */
  async watch(label: string, path: string): Promise<FinishWatch> {
    const response = await this.#request({ method: 'GET', path }, label)
    const { statusCode: code, headers, body } = response
    if (code !== 200) {
      await this.#recordResponse(label, response)
      return async () => this.record('events', label, { events: [], isEnded: true })
    }
    const value = this.#normaliser.normaliseResponse({ code, headers, text: '' })
    this.observations.push({ channel: 'response', label, value })
    // An error of the stream rejects the iterator.
    body.on('error', () => undefined)
    return async (isLast) => {
      const events: WatchEvent[] = []
      let isEnded = true
      const lines = createInterface({ input: body })
      for await (const line of lines) {
        const event = JSON.parse(line) as WatchEvent
        // Periodic bookmarks depend on timing. The one after the initial events has an annotation.
        if (event.type === 'BOOKMARK' && event.object.metadata.annotations === undefined) continue
        events.push(event)
        isEnded = isLast?.(event) !== true
        if (!isEnded) break
      }
      lines.close()
      body.destroy()
      this.record('events', label, { events, isEnded })
    }
  }

  /** Records the audit events of the requests so far. A server writes the last one after its response. */
  async recordAudit(): Promise<void> {
    for (const [id, label] of this.#labels) {
      const events = await eventually(`the audit event of ${label}`, () => {
        const found = this.server.readAudit().filter(({ auditID }) => auditID === id)
        return found.some(({ stage }) => stage === 'ResponseComplete') && found
      })
      this.record('audit', label, { events: events.map(omitLatencies) })
    }
    this.#labels.clear()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pool.destroy()
  }

  async #recordResponse(label: string, { statusCode: code, headers, body }: Dispatcher.ResponseData): Promise<Reply> {
    const text = await body.text()
    const value = this.#normaliser.normaliseResponse({ code, headers, text })
    this.observations.push({ channel: 'response', label, value })
    return toReply(code, text)
  }

  #request({ method, path, body, type, headers }: Step, label?: string): Promise<Dispatcher.ResponseData> {
    const id = randomUUID()
    if (label !== undefined) this.#labels.set(id, label)
    const content = body === undefined ? {} : { 'content-type': type ?? 'application/json' }
    return this.#pool.request({
      method,
      path: path.replace(/\?$/, ''),
      headers: { accept: 'application/json', 'user-agent': USER_AGENT, 'audit-id': id, ...content, ...headers },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    })
  }
}

function toReply(code: number, text: string): Reply {
  return { code, text, body: (parse(text) ?? { metadata: {} }) as unknown as KubeObject }
}

/** kube-apiserver annotates only slow requests with their latencies. */
function omitLatencies(event: AuditEvent): Json {
  const annotations = Object.entries(event['annotations'] ?? {}).filter(([key]) => !key.includes('.latency.'))
  return { ...event, annotations: Object.fromEntries(annotations) as Json }
}
