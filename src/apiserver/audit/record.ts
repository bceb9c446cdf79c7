/** Builds the audit.k8s.io/v1 Event of one request while the request is served. */
import type { Status } from '../../machinery/status.ts'
import type { Attributes, AuditSink, UserInfo } from '../contract.ts'
import type { AuditConfig, Level, Stage } from './policy.ts'
import { LEVELS } from './policy.ts'
import { parseJson } from '../../machinery/codec/json.ts'

/** The destination of audit events. */
export interface AuditOutput {
  /** Takes one line of JSON with its newline. Never blocks. */
  write(line: string): void
  /** The number of dropped lines. */
  readonly dropped?: number
}

/** The data of a request that is known when its record starts. */
export interface ReceivedRequest {
  readonly id: string
  /** As sent, with the query. */
  readonly uri: string
  readonly userAgent: string
  readonly sourceIps: readonly string[]
  readonly attributes: Attributes
  /** Whether the caller is authenticated. */
  readonly authenticated: boolean
  /** Milliseconds since the epoch. */
  readonly at: number
}

/** Maximum characters of the message that is logged for a long Status, whose other fields are dropped. */
const MAX_MESSAGE = 4096
/** Body size in bytes above which the body is omitted and marked as truncated, as upstream. */
const MAX_BODY = 1024 * 1024
/** Annotations are bounded because tenants control the webhooks and policies that write them. */
const MAX_ANNOTATIONS = 256
const MAX_ANNOTATION = 64 * 1024
const MAX_AGENT = 1024

export class AuditRecord implements AuditSink {
  readonly level: Level
  readonly #config: AuditConfig
  readonly #received: ReceivedRequest
  readonly #output: AuditOutput
  readonly #now: () => number
  #impersonated: UserInfo | undefined
  #constraint = ''
  #object: { name?: string; namespace?: string; uid?: string; resourceVersion?: string } = {}
  #requestObject: string | undefined
  #isPatch = false
  #responseObject: string | undefined
  #status: Partial<Status> | undefined
  #annotations: Map<string, string> | undefined

  constructor(config: AuditConfig, received: ReceivedRequest, output: AuditOutput, now: () => number) {
    this.level = config.level
    this.#config = config
    this.#received = received
    this.#output = output
    this.#now = now
  }

  annotate(key: string, value: string): void {
    const annotations = (this.#annotations ??= new Map())
    if (annotations.has(key) || annotations.size >= MAX_ANNOTATIONS) return
    annotations.set(key, value.length > MAX_ANNOTATION ? value.slice(0, MAX_ANNOTATION) : value)
  }

  annotateBody(key: string, value: () => string): void {
    if (this.wantsRequest) this.annotate(key, value())
  }

  /**
   * Records the impersonated user. `constraint` is the constrained mode that allowed it, or '' for plain impersonation.
   */
  impersonated(user: UserInfo, constraint: string): void {
    this.#impersonated = user
    this.#constraint = constraint
  }

  /** Whether bodies of requests are logged. */
  get wantsRequest(): boolean {
    return isAtLeast(this.level, 'Request')
  }

  /** Whether response bodies are logged. */
  get wantsResponse(): boolean {
    return isAtLeast(this.level, 'RequestResponse')
  }

  /** The object that was sent. */
  requestObject(object: object): void {
    // An apply that creates an object passes through the steps of a create, but the client sent the patch.
    if (this.#isPatch) return
    const { metadata } = object as { metadata?: Record<string, unknown> }
    for (const field of ['name', 'namespace', 'uid', 'resourceVersion'] as const) {
      const value = metadata?.[field]
      if (typeof value === 'string' && value !== '') this.#object[field] = value
    }
    if (this.wantsRequest) this.#requestObject = this.#bounded(this.#textOf(object))
  }

  /** A patch, as it was sent. */
  requestPatch(patch: unknown): void {
    this.#isPatch = true
    if (this.wantsRequest) this.#requestObject = this.#bounded(JSON.stringify(patch))
  }

  /** Records the response object if the level requires it. A Status is always recorded. */
  responseObject(object: object): void {
    if (isStatus(object)) {
      const { kind: _kind, apiVersion: _apiVersion, ...rest } = object
      // As upstream, `responseStatus` omits the continue token of an expired list.
      this.#status = { ...rest, metadata: {} }
    }
    if (this.wantsResponse) this.#responseObject = this.#bounded(this.#textOf(object))
  }

  /** Records a Status that is too long to be logged whole. */
  longStatus({ kind: _kind, apiVersion: _apiVersion, details: _details, message = '', ...rest }: Status): void {
    this.#status = { ...rest, message: message.slice(0, MAX_MESSAGE) }
    this.tooLarge()
  }

  /** Records a response object that is already serialized. */
  responseBytes(bytes: Buffer): void {
    // Discovery and OpenAPI documents are not API objects.
    if (!this.wantsResponse || this.#responseObject !== undefined || this.#received.attributes.resource === undefined)
      return
    if (bytes.length > MAX_BODY) this.tooLarge()
    else if (this.#config.omitManagedFields) this.responseObject(parseJson(bytes.toString('utf8')) as object)
    else this.#responseObject = bytes.toString('utf8').trimEnd()
  }

  /** A body was too large to be logged. The body of a non-resource request is never logged. */
  tooLarge(): void {
    if (this.#received.attributes.resource !== undefined) this.annotate('audit.k8s.io/truncated', 'true')
  }

  /** Records the response code, also in a status that was set earlier. */
  code(code: number): void {
    this.#status = { ...(this.#status ?? { metadata: {} }), code }
  }

  /** The substitute status for a response that has none. */
  status(status: Partial<Status>): void {
    this.#status = { metadata: {}, ...status }
  }

  /** Whether the caller could not be authenticated. */
  get isRejection(): boolean {
    return !this.#received.authenticated
  }

  get hasStatus(): boolean {
    return this.#status !== undefined
  }

  /** Writes an event, if the policy wants this stage. */
  stage(stage: Stage): void {
    if (!this.#config.omitStages.has(stage)) this.#output.write(this.#line(stage))
  }

  #bounded(text: string): string | undefined {
    if (text.length <= MAX_BODY) return text
    this.tooLarge()
    return undefined
  }

  #textOf(object: object): string {
    if (!this.#config.omitManagedFields) return JSON.stringify(object)
    return JSON.stringify(object, (key, value: unknown) => (key === 'managedFields' ? undefined : value))
  }

  #line(stage: Stage): string {
    const { id, uri, userAgent, sourceIps, attributes, authenticated, at } = this.#received
    const constraint = this.#constraint
    const head = {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.level,
      auditID: id,
      stage,
      requestURI: uri,
      verb: attributes.verb,
      user: authenticated ? userOf(attributes.user) : {},
      ...(this.#impersonated !== undefined && { impersonatedUser: userOf(this.#impersonated) }),
      ...(constraint !== '' && { authenticationMetadata: { impersonationConstraint: constraint } }),
      sourceIPs: sourceIps,
      ...(userAgent !== '' && {
        userAgent: userAgent.length > MAX_AGENT ? `${userAgent.slice(0, MAX_AGENT)}...TRUNCATED` : userAgent,
      }),
      ...(attributes.resource !== undefined && { objectRef: this.#objectRef() }),
      ...(this.#status !== undefined && { responseStatus: this.#status }),
    }
    const tail = {
      requestReceivedTimestamp: micro(at),
      stageTimestamp: micro(this.#now()),
      ...(this.#annotations !== undefined && {
        annotations: Object.fromEntries([...this.#annotations].toSorted(([a], [b]) => (a < b ? -1 : 1))),
      }),
    }
    // Bodies are JSON text already.
    const request = this.#requestObject === undefined ? '' : `,"requestObject":${this.#requestObject}`
    const response = this.#responseObject === undefined ? '' : `,"responseObject":${this.#responseObject}`
    return `${JSON.stringify(head).slice(0, -1)}${request}${response},${JSON.stringify(tail).slice(1)}\n`
  }

  #objectRef(): object {
    const {
      resource,
      namespace = '',
      name = '',
      group = '',
      version = '',
      subresource = '',
    } = this.#received.attributes
    const { uid, resourceVersion } = this.#object
    return {
      resource,
      ...either('namespace', namespace, this.#object.namespace),
      ...either('name', name, this.#object.name),
      ...(uid !== undefined && { uid }),
      ...(group !== '' && { apiGroup: group }),
      ...(version !== '' && { apiVersion: version }),
      ...(resourceVersion !== undefined && { resourceVersion }),
      ...(subresource !== '' && { subresource }),
    }
  }
}

function either(field: string, first: string, second: string | undefined): Record<string, string> {
  const value = first === '' ? (second ?? '') : first
  return value === '' ? {} : { [field]: value }
}

const isAtLeast = (level: Level, wanted: Level): boolean => LEVELS.indexOf(level) >= LEVELS.indexOf(wanted)

function isStatus(object: object): object is Status {
  const { kind, apiVersion } = object as { kind?: unknown; apiVersion?: unknown }
  return kind === 'Status' && apiVersion === 'v1'
}

function userOf(user: UserInfo): object {
  const { name, uid = '', groups, extra } = user
  return {
    username: name,
    ...(uid !== '' && { uid }),
    ...(groups.length > 0 && { groups }),
    ...(extra !== undefined && Object.keys(extra).length > 0 && { extra }),
  }
}

/** Go's MicroTime. */
const micro = (milliseconds: number): string => {
  const whole = Math.floor(milliseconds)
  const rest = Math.floor((milliseconds - whole) * 1000)
  return `${new Date(whole).toISOString().slice(0, -1)}${String(rest).padStart(3, '0')}Z`
}
