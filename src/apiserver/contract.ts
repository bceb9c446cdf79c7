/**
 * The API of one cluster below HTTP: verbs on resources, performed as a user.
 *
 * Layers inside apiserver/: transport (sockets, TLS, ALPN) → http (negotiation, bodies, streams) → authn → fair share →
 * [this contract: authz → admission → registry] → store. The in-process client calls this contract directly.
 */
import { decodeStored } from './decode.ts'
import type { Emptied } from '../machinery/codec/normalize.ts'
import type { FieldError } from '../machinery/field.ts'
import type { KubeObject, ObjectMeta } from '../machinery/object.ts'
import type { StatusError } from '../machinery/status.ts'
import type { ResourceInfo, SubresourceInfo } from '../machinery/types/table.ts'
import type { Entry } from '../store/contract.ts'
import { keepDecoded } from '../store/decoded.ts'

/** The authenticated caller. `extra` is as in authentication.k8s.io. */
export interface UserInfo {
  readonly name: string
  readonly uid?: string
  readonly groups: readonly string[]
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

/** Kubernetes' authorization attributes of a request. */
export interface Attributes {
  readonly user: UserInfo
  readonly verb: string
  /** For resource requests. */
  readonly group?: string
  readonly version?: string
  readonly resource?: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
  /**
   * The field selector of a list, watch or deletecollection, as sent. Some authorizers allow only a subset of objects.
   */
  readonly fieldSelector?: string
  /** For non-resource requests. */
  readonly path?: string
}

export interface Decision {
  readonly allowed: boolean
  /** `RBAC: allowed by ClusterRoleBinding "x" of ClusterRole "y" to User "z"` */
  readonly reason: string
}

export interface Authorizer {
  authorize(attributes: Attributes): Decision
  /** For SelfSubjectRulesReview. */
  rulesFor(
    user: UserInfo,
    namespace: string,
  ): { resourceRules: object[]; nonResourceRules: object[]; incomplete: boolean }
}

/** Collects audit information about one request. */
export interface AuditSink {
  /** Adds an annotation to the request's audit event. The first value of a key stays. */
  annotate(key: string, value: string): void
  /** Like `annotate`, but only at audit levels that log request bodies. `value` is called only then. */
  annotateBody(key: string, value: () => string): void
  /** Records the request object, decoded and defaulted. */
  requestObject(object: object): void
}

/** A running request's share of the process: see fairshare. */
export interface Seat {
  /**
   * Releases the seat while `work` waits for an external service (a webhook, a token issuer), so that waiting uses no
   * tenant's share. The seat is reacquired through the tenant's queue before the result is returned.
   */
  without<T>(work: () => Promise<T>): Promise<T>
  /**
   * Call between two steps of long work. Returns a promise if other tenants must run first, or undefined to continue in
   * the same tick. A step should take about 0.1 ms.
   */
  yieldIfDue(): Promise<void> | undefined
  /** Announces that the request continues after I/O, so that a crash or a stall is attributed to its tenant. */
  beginTurn?(): void
  /** Runs `work` on the process's few helper threads, which are scheduled fairly among tenants. */
  pack<T>(work: () => Promise<T>): Promise<T>
}

/** One call of a verb. */
export interface Call {
  /** Decides the permissions and privileges of the call. */
  readonly user: UserInfo
  /** The user that webhooks, policies and the audit log see. Only calls of the engine have one. @default `user` */
  readonly actor?: UserInfo
  /** Whether the call skips webhooks and policies. Only calls of the engine do. @default false */
  readonly isExempt?: boolean
  readonly signal?: AbortSignal
  /** Messages for Warning headers, in order and without duplicates. */
  readonly warnings?: string[]
  /** From the User-Agent or the query. */
  readonly fieldManager?: string
  readonly dryRun?: boolean
  /** What to do with unknown and duplicate fields that the decoder found. @default 'Warn' */
  readonly fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
  /** The options as the client sent them (`fieldManager`, `fieldValidation`), for webhooks and policies. */
  readonly options?: Readonly<Record<string, string>>
  /** When the request times out, in milliseconds of `performance.now`. @default never */
  readonly deadline?: number
  /** Whether the request is already authorized. Set for requests whose body is read after authorization. */
  readonly authorized?: boolean
  /** Absent if no audit policy matches the request. */
  readonly audit?: AuditSink
  /** Absent for calls from within the process. */
  readonly seat?: Seat
  /** Accumulates the milliseconds that the request waited for external services. */
  readonly latency?: { externalMs: number }
  /** Whether the body, or a webhook's result, is so large that the verb yields between its steps. @default false */
  large?: boolean
  /** Whether the object has so many members that per-member work runs on the worker thread. @default false */
  readonly many?: boolean
  /** Lists and maps that were empty in the body of a create or update, and are null in the decoded object. */
  readonly emptied?: readonly Emptied[]
}

/** A patch that could not be decoded. The error is deferred, because NotFound takes precedence for a missing object. */
export class UnreadablePatch {
  readonly why: StatusError

  constructor(why: StatusError) {
    this.why = why
  }
}

/** The target of a call. An empty or absent `subresource` means the object itself. */
export interface Target {
  readonly resource: ServedResource
  readonly namespace: string
  readonly name: string
  readonly subresource?: string
}

/** A resource that this cluster serves: a built-in one from the type table, or a custom resource. */
export interface ServedResource {
  readonly info: ResourceInfo
  /** `<group or core>/<resource>/`: the key prefix of its objects in the keyspace. All versions of a group share it. */
  readonly prefix: string
  /** For custom resources only: the compiled schema and the settings of this version. */
  readonly custom?: CustomResource
  readonly subresources: ReadonlyMap<string, SubresourceInfo>
}

/** Converts objects of one custom resource between its versions by calling a webhook. */
export interface Conversion {
  /**
   * Returns the objects in `apiVersion`, in the same order. No input is in that version already.
   * @throws StatusError 500
   */
  convert(objects: readonly ConversionInput[], apiVersion: string): Promise<readonly KubeObject[]>
}

export interface ConversionInput {
  /** The object's JSON. */
  readonly bytes: Buffer
  /** Shared: do not mutate. */
  readonly object: KubeObject
}

/** Options for validating a custom resource. */
export interface CustomValidationOptions {
  /** The object before an update. Errors in unchanged fields are ratcheted (ignored). */
  readonly old?: KubeObject | undefined
  /** Only the status may have changed. */
  readonly part?: 'status' | undefined
  /** Metadata errors that the caller found. Some of them prevent CEL rules from being evaluated. */
  readonly metadata: readonly FieldError[]
  /** Called for each ratcheted error. */
  readonly ratcheted?: ((error: FieldError) => void) | undefined
  readonly seat?: Pick<Seat, 'yieldIfDue'> | undefined
}

/** The behaviour of one custom resource version. Built by apiserver/crd. */
export interface CustomResource {
  readonly storageVersion: string
  readonly served: readonly string[]
  /** All versions of the CRD by name, including those that are not served. */
  readonly family: ReadonlyMap<string, CustomResource>
  /** Absent if the versions differ only in their apiVersion. */
  readonly conversion?: Conversion
  /** Whether two versions have the same schema text. */
  sameSchema(other: CustomResource): boolean
  /** Whether an object stored in this version may change under the current schema. */
  mayDiffer(entry: Pick<Entry, 'revision' | 'created'>): boolean
  /** Removes unknown fields in place. */
  prune(object: KubeObject): void
  /**
   * @param keepNulls keeps a null in a field that is not nullable and has no default, so that validation reports it
   * @throws StatusError 413 if the defaults add too much
   */
  defaults(object: KubeObject, keepNulls?: boolean): void
  /** Returns all errors outside metadata. Returns a promise when the rules take so long that it must yield. */
  validate(object: KubeObject, options: CustomValidationOptions): FieldError[] | Promise<FieldError[]>
  /** Unknown field paths, for fieldValidation. */
  unknownFields(object: KubeObject): string[]
  readonly hasStatus: boolean
  readonly scale?: { specReplicasPath: string; statusReplicasPath: string; labelSelectorPath?: string }
  readonly printerColumns: readonly {
    name: string
    type: string
    format?: string
    description?: string
    priority?: number
    jsonPath: string
  }[]
  readonly selectableFields: readonly string[]
  /** Changes whenever the CRD changes, other than by being marked for deletion. A change ends the watches. */
  readonly edition: string
  /** Changes whenever the published description of the version changes. */
  readonly fingerprint: string
  /** The version's OpenAPI v3 schema, as specified in the CRD. */
  readonly schema?: object
  readonly deprecationWarning?: string
}

/** An object that a verb returns: the stored bytes and, lazily, the decoded object. */
export interface StoredObject {
  readonly entry: Entry
  readonly object: KubeObject
}

export interface ListCall {
  readonly labelSelector?: string
  readonly fieldSelector?: string
  readonly limit?: number
  readonly continue?: string
  readonly resourceVersion?: string
  readonly resourceVersionMatch?: string
}

export interface Listed {
  readonly entries: readonly Entry[]
  readonly resourceVersion: string
  readonly continue?: string
  readonly remainingItemCount?: number
}

export interface WatchCall extends ListCall {
  readonly sendInitialEvents?: boolean
  readonly allowWatchBookmarks?: boolean
  readonly timeoutSeconds?: number
}

/** A watch event. `entry` is shared by all watchers, so encode it once per entry, not per watcher. */
export type ApiWatchEvent =
  | {
      readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
      readonly entry: Entry
      /** Set for a part of the current state that is delivered after the watch has started. */
      readonly isLateInitial?: boolean
    }
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string; readonly initialEventsEnd: boolean }

export interface DeleteOptions {
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground'
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
}

export type PatchType = 'json' | 'merge' | 'strategic' | 'apply'

/** A write's result; `created` decides between 200 and 201. */
export interface WriteResult extends StoredObject {
  readonly created: boolean
}

/** The verbs. All throw StatusError. */
export interface Api {
  /** The resources that are currently served. Changes with CRDs. */
  readonly catalog: Catalog
  readonly authorizer: Authorizer
  /** @param at the minimum resource version; the result is always the latest state */
  get(call: Call, target: Target, at?: string): Promise<StoredObject>
  list(call: Call, target: Target, query: ListCall): Promise<Listed>
  /**
   * Calls `listener` with each event until the returned function is called; `onEnd` is called once if the server ends
   * the watch (CRD removed, cluster stopped, or with `error`: an expired resourceVersion, an object that cannot be
   * converted), possibly before this returns. The caller owns time-outs and slow consumers.
   */
  watch(
    call: Call,
    target: Target,
    query: WatchCall,
    listener: (event: ApiWatchEvent) => void,
    onEnd: (error?: StatusError) => void,
  ): () => void
  /**
   * `object` is decoded but not defaulted, and the verb takes ownership of it. Also handles reviews, bindings,
   * evictions and token requests.
   */
  create(
    call: Call,
    target: Target,
    object: KubeObject,
  ): Promise<WriteResult | { readonly object: KubeObject; readonly created: boolean; readonly entry?: undefined }>
  update(call: Call, target: Target, object: KubeObject): Promise<WriteResult>
  patch(call: Call, target: Target, type: PatchType, body: unknown, force?: boolean): Promise<WriteResult>
  /** Returns the object if it still exists (finalizers, grace period), otherwise the details for a success Status. */
  delete(
    call: Call,
    target: Target,
    options: DeleteOptions,
  ): Promise<{ readonly pending?: StoredObject; readonly deleted?: { name: string; uid: string; last?: StoredObject } }>
  /** Runs admission for a connection (exec, attach, port-forward, proxy). `options` is a PodExecOptions or similar. */
  admitConnection(call: Call, target: Target, options: KubeObject): Promise<void>
  deleteCollection(call: Call, target: Target, options: DeleteOptions, query: ListCall): Promise<readonly Entry[]>
}

/** The served resources, looked up by URL. */
export interface Catalog {
  find(group: string, version: string, resource: string): ServedResource | undefined
  /** In discovery order. */
  all(): readonly ServedResource[]
  hasGroupVersion(group: string, version: string): boolean
  /** Increases with every change. */
  readonly generation: number
}

/** Returns the decoded object of an entry, and caches it on the entry for a while. Shared: do not mutate. */
export function objectOf(entry: Entry): KubeObject {
  if (entry.object !== undefined) return entry.object as KubeObject
  const object = (entry.object = decodeStored(entry.bytes))
  // This can evict the entry itself, if it was cached before.
  keepDecoded(entry)
  return object
}

/** Returns the metadata of an entry. */
export function metaOf(entry: Entry): ObjectMeta {
  return objectOf(entry).metadata
}
