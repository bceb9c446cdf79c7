/**
 * The backup format. Each virtual cluster has a header line, one line per object in key order, and a trailer with the
 * object count. docs/operations/backup-and-restore.md documents this format as stable.
 */
import { hash } from 'node:crypto'
import { normalize } from '../../machinery/codec/normalize.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { compareKeys } from '../../store/key.ts'
import { checkIdentity, IDENTITY_KEY } from '../pki/identity.ts'
import { parseJson } from '../../machinery/codec/json.ts'

const FORMAT = 'tenantry-backup'
/** Incremented when earlier releases can no longer read the format. */
const VERSION = 1

/** The isolation settings and the host rules in force, as in the status of a VirtualCluster. */
export interface SavedSettings {
  /** Absent for a cluster with its own nodes. */
  readonly isolation?: { readonly runtimeClass?: string } | undefined
  /** The rules that differ from the built-in ones. */
  readonly rules?: object | undefined
  /** `dedicated` if the spec or the class asks for a worker of its own. */
  readonly worker?: string | undefined
}

export interface BackupHeader {
  /** When the backup was taken, in RFC 3339. */
  readonly taken: string
  /** The identity of the data, which changes when lost data is discarded. @default `state.id` */
  readonly dataId?: string
  /** The release of Kubernetes that has written the data, such as `v1.36.7`. @default 1.37 */
  readonly kubernetesVersion?: string
  /** Fields of the VirtualCluster object. */
  readonly virtualCluster: {
    readonly namespace: string
    readonly name: string
    readonly labels?: StringMap
    readonly annotations?: StringMap
    readonly spec: object
  }
  /** The VirtualClusterClass that the spec names. Earlier releases record neither this field nor the next two. */
  readonly class?: { readonly name: string; readonly spec: object }
  /** The labels of the VirtualCluster's namespace. */
  readonly namespaceLabels?: StringMap
  readonly settings?: SavedSettings
  /** The saved state: its id, the seed from which bootstrap objects derive their uids, and its revision. */
  readonly state: {
    readonly id: string
    readonly seed: string
    /** Milliseconds since the epoch. */
    readonly createdAt: number
    readonly revision: number
  }
}

/** The cluster that a backup was taken of. */
export interface Origin {
  readonly namespace: string
  readonly name: string
  readonly stateId: string
  readonly settings: SavedSettings | undefined
}

export function getOrigin({ virtualCluster: { namespace, name }, state, settings }: BackupHeader): Origin {
  return { namespace, name, stateId: state.id, settings }
}

/** An object and its store key. `object` is null for a deleted bootstrap object. */
export interface BackupItem {
  readonly key: string
  readonly object: KubeObject | null
  /** The object as it was stored. */
  readonly bytes: Buffer
}

export type BackupRecord = { readonly head: BackupHeader } | { readonly item: BackupItem } | { readonly end: number }

/** A file is not a backup, or is truncated or corrupt. */
export class BackupError extends Error {
  /** A sentence that tells the user what to do. */
  readonly hint: string

  constructor(message: string, hint: string) {
    super(message)
    this.name = 'BackupError'
    this.hint = hint
  }
}

/** Tells a backup from every other one. The result is stored on hosts, so it must not change. */
export const identifyBackup = ({ state, taken }: BackupHeader): string =>
  hash('sha256', JSON.stringify([state.id, state.revision, taken]))

export function formatHeader(head: BackupHeader): string {
  return `${JSON.stringify({ format: FORMAT, version: VERSION, ...head })}\n`
}

/** @param value the object's JSON, or undefined for a deleted bootstrap object */
export function formatItem(key: string, value: Buffer | undefined): Buffer {
  return Buffer.concat([Buffer.from(`[${JSON.stringify(key)},`), value ?? Buffer.from('null'), Buffer.from(']\n')])
}

/** A longer key is cut. */
const PEEKED_BYTES = 512

/** Returns the key of an item's line, without parsing the line. */
export function peekKey(line: Buffer): string | undefined {
  return /^\s*\[\s*"([^"]*)/.exec(line.toString('utf8', 0, PEEKED_BYTES))?.[1]
}

/** Whether a line of a valid file is an item, and not the header or the trailer. */
export const isItemLine = (line: Buffer): boolean => line.find((byte) => byte > 0x20) === 0x5b

export function formatTrailer(objects: number): string {
  return `{"objects":${objects}}\n`
}

/** Leaves enough safe integers for the revisions after a restore. */
const MAX_REVISION = 2 ** 52

/** The prefix of keys that the API cannot reach. */
export const INTERNAL_KEY_PREFIX = 'tenantry.internal/'

export const corruptBackupError = (what: string): BackupError =>
  new BackupError(`the backup is corrupt: ${what}`, 'Use another copy of the file, or an earlier backup.')

/** Parses and validates backups line by line. */
export class BackupParser {
  #last: string | undefined
  #count = 0

  /** @throws BackupError */
  read(line: Buffer): BackupRecord {
    const value = parse(line, this.#last !== undefined)
    if (this.#last === undefined) {
      const head = parseHeader(value)
      this.#last = ''
      this.#count = 0
      return { head }
    }
    if (!Array.isArray(value)) {
      const { objects } = (value ?? {}) as { objects?: unknown }
      if (objects !== this.#count)
        throw corruptBackupError(`the trailer counts ${String(objects)} objects, but the file has ${this.#count}`)
      this.#last = undefined
      return { end: this.#count }
    }
    const item = parseItem(value, line)
    if (compareKeys(this.#last, item.key) >= 0) throw corruptBackupError(`${item.key} is out of order`)
    this.#last = item.key
    this.#count++
    return { item }
  }

  /** Called after the last line. @throws BackupError if the trailer is missing */
  finish(): void {
    if (this.#last !== undefined) throw truncatedBackupError()
  }
}

export function truncatedBackupError(): BackupError {
  return new BackupError(
    'the backup is truncated: its trailer is missing',
    'Use another copy of the file, or an earlier backup.',
  )
}

export function notBackupError(): BackupError {
  return new BackupError('the file is not a Tenantry backup', 'Specify a file that "tenantry backup" created.')
}

function parse(line: Buffer, inside: boolean): unknown {
  try {
    return parseJson(line.toString('utf8'))
  } catch {
    throw inside ? corruptBackupError('a line is not valid JSON') : notBackupError()
  }
}

function parseHeader(value: unknown): BackupHeader {
  const { format, version, ...head } = (value ?? {}) as Partial<BackupHeader> & { format?: unknown; version?: unknown }
  if (format !== FORMAT || !Number.isInteger(version)) throw notBackupError()
  if ((version as number) > VERSION)
    throw new BackupError(
      `the backup has format version ${String(version)}, but this release reads only up to version ${VERSION}`,
      'Restore it with the release that created it, or a later one.',
    )
  const { virtualCluster: of, state, taken, kubernetesVersion } = head
  const isValid =
    isNonEmptyString(of?.namespace) &&
    isNonEmptyString(of.name) &&
    typeof of.spec === 'object' &&
    isNonEmptyString(taken) &&
    (kubernetesVersion === undefined || isRelease(kubernetesVersion)) &&
    isNonEmptyString(state?.id) &&
    /^[0-9a-f]{32}$/.test(state.seed) &&
    Number.isSafeInteger(state.createdAt) &&
    Number.isSafeInteger(state.revision) &&
    state.revision < MAX_REVISION &&
    hasValidSurroundings(head)
  if (!isValid) throw corruptBackupError('a field of its header is missing or invalid')
  return head as BackupHeader
}

function hasValidSurroundings({ class: saved, namespaceLabels = {}, settings = {} }: Partial<BackupHeader>): boolean {
  return (
    (saved === undefined || (isNonEmptyString(saved?.name) && isObject(saved.spec))) &&
    isObject(namespaceLabels) &&
    Object.entries(namespaceLabels).flat().every(isLabelText) &&
    isObject(settings) &&
    [settings['isolation'], settings['rules']].every((part) => part === undefined || isObject(part))
  )
}

/** Messages put the labels into a command line. */
const isLabelText = (value: unknown): boolean => typeof value === 'string' && /^(\w[\w./-]*)?$/.test(value)
const isRelease = (value: unknown): boolean => typeof value === 'string' && /^v1\.\d{1,3}\.\d{1,3}$/.test(value)
const isNonEmptyString = (value: unknown): value is string => typeof value === 'string' && value !== ''

/** Parses an item's line of a file that has been validated. */
export function decodeItem(line: Buffer): BackupItem {
  const [key, object] = parse(line, true) as [string, KubeObject | null]
  return { key, object, bytes: sliceObject(line, key) }
}

const sliceObject = (line: Buffer, key: string): Buffer => line.subarray(Buffer.byteLength(JSON.stringify(key)) + 2, -1)

function parseItem(value: readonly unknown[], line: Buffer): BackupItem {
  const [key, object] = value as [string, KubeObject | null]
  const parts = isNonEmptyString(key) && key.isWellFormed() ? key.split('/') : []
  if (value.length !== 2 || parts.length !== 4 || typeof object !== 'object')
    throw corruptBackupError('a line is not a [key, object] pair')
  const bytes = sliceObject(line, key)
  if (key.startsWith(INTERNAL_KEY_PREFIX)) checkInternal(key, object)
  else if (object !== null) check(key, parts, object)
  return { key, object, bytes }
}

function checkInternal(key: string, value: object | null): void {
  if (key !== IDENTITY_KEY) throw corruptBackupError(`${key} is unknown`)
  try {
    checkIdentity(value)
  } catch (error) {
    throw corruptBackupError(`its certificates or keys are invalid: ${(error as Error).message}`)
  }
}

const OBJECT_META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'

/** Validates an object against the schema of its kind, because all readers of the store rely on that. */
function check(key: string, [, , namespace, name]: readonly string[], object: KubeObject): void {
  const { kind, apiVersion, metadata } = object
  if (
    !isNonEmptyString(kind) ||
    !isNonEmptyString(apiVersion) ||
    metadata?.name !== name ||
    (metadata?.namespace ?? '') !== namespace
  )
    throw corruptBackupError(`${key} does not match the kind, name or namespace of its object`)
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  const type = typeTable.kind(group, version, kind)
  try {
    if (type === undefined) normalize(metadata, typeTable.type(OBJECT_META))
    else normalize(object, type)
  } catch (error) {
    throw corruptBackupError(`${key}: ${(error as Error).message}`)
  }
}
