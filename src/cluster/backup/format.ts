/**
 * Backups as text: for each virtual cluster a head, a line for each object in the order of keys, an end that counts them.
 * docs/operations/backup-and-restore.md promises this form; what is read and written of it stands here.
 */
import { normalize } from '../../machinery/codec/normalize.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { compareKeys } from '../../store/key.ts'
import { checkIdentity, IDENTITY } from '../pki/identity.ts'
import { parseJson } from '../../machinery/codec/json.ts'

const FORMAT = 'tenantry-backup'
/** Grows when releases from before cannot read what is written. */
const VERSION = 1

export interface Head {
  /** When it was taken, as Kubernetes writes times. */
  readonly taken: string
  /** Of the VirtualCluster object. */
  readonly virtualCluster: {
    readonly namespace: string
    readonly name: string
    readonly labels?: StringMap
    readonly annotations?: StringMap
    readonly spec: object
  }
  /** The state that it is of: its id, what its bootstrap objects have their uids from, the revision that it had. */
  readonly state: {
    readonly id: string
    readonly seed: string
    /** Milliseconds since the epoch. */
    readonly createdAt: number
    readonly revision: number
  }
}

/** An object by its key in the store. `null`: a bootstrap object that was deleted. */
export interface Item {
  readonly key: string
  readonly object: KubeObject | null
  /** The object as it was stored. */
  readonly bytes: Buffer
}

export type Part = { readonly head: Head } | { readonly item: Item } | { readonly end: number }

/** A file that is no backup, or no whole one. */
export class BackupError extends Error {
  /** What to do about it, a sentence of its own. */
  readonly hint: string

  constructor(message: string, hint: string) {
    super(message)
    this.name = 'BackupError'
    this.hint = hint
  }
}

export function headLine(head: Head): string {
  return `${JSON.stringify({ format: FORMAT, version: VERSION, ...head })}\n`
}

/** @param value the object's text; undefined: see Item */
export function itemLine(key: string, value: Buffer | undefined): Buffer {
  return Buffer.concat([Buffer.from(`[${JSON.stringify(key)},`), value ?? Buffer.from('null'), Buffer.from(']\n')])
}

export function endLine(objects: number): string {
  return `{"objects":${objects}}\n`
}

/** Leaves room for all that come after it. */
const MAX_REVISION = 2 ** 52

/** Where keys begin that no API path leads to. */
export const INTERNAL = 'tenantry.internal/'

export const broken = (what: string): BackupError =>
  new BackupError(`the backup is broken: ${what}`, 'Take another copy of it, or the backup before.')

/** Reads backups line by line. */
export class Lines {
  #last: string | undefined
  #count = 0

  /** @throws BackupError */
  read(line: Buffer): Part {
    const value = parse(line, this.#last !== undefined)
    if (this.#last === undefined) {
      const head = headOf(value)
      this.#last = ''
      this.#count = 0
      return { head }
    }
    if (!Array.isArray(value)) {
      const { objects } = (value ?? {}) as { objects?: unknown }
      if (objects !== this.#count) throw broken(`it should have ${String(objects)} objects, and has ${this.#count}`)
      this.#last = undefined
      return { end: this.#count }
    }
    const item = itemOf(value, line)
    if (compareKeys(this.#last, item.key) >= 0) throw broken(`${item.key} is not in its place`)
    this.#last = item.key
    this.#count++
    return { item }
  }

  /** There are no more lines. @throws BackupError */
  finish(): void {
    if (this.#last !== undefined) throw cut()
  }
}

export function cut(): BackupError {
  return new BackupError('the backup is cut off: its end is missing', 'Take another copy of it, or the backup before.')
}

export function foreign(): BackupError {
  return new BackupError('this is no backup of virtual clusters', 'Give a file that "tenantry backup" has written.')
}

function parse(line: Buffer, inside: boolean): unknown {
  try {
    return parseJson(line.toString('utf8'))
  } catch {
    throw inside ? broken('a line is no JSON') : foreign()
  }
}

function headOf(value: unknown): Head {
  const { format, version, ...head } = (value ?? {}) as Partial<Head> & { format?: unknown; version?: unknown }
  if (format !== FORMAT || !Number.isInteger(version)) throw foreign()
  if ((version as number) > VERSION)
    throw new BackupError(
      `the backup has version ${String(version)} of the format, this release reads up to ${VERSION}`,
      'Restore it with the release that made it, or a later one.',
    )
  const { virtualCluster: of, state, taken } = head
  const sound =
    isText(of?.namespace) && isText(of.name) && typeof of.spec === 'object' && isText(taken) && isText(state?.id) &&
    /^[0-9a-f]{32}$/.test(state.seed) && Number.isSafeInteger(state.createdAt) && Number.isSafeInteger(state.revision) && state.revision < MAX_REVISION // prettier-ignore
  if (!sound) throw broken('its head lacks something')
  return head as Head
}

const isText = (value: unknown): value is string => typeof value === 'string' && value !== ''

function itemOf(value: readonly unknown[], line: Buffer): Item {
  const [key, object] = value as [string, KubeObject | null]
  const parts = isText(key) && key.isWellFormed() ? key.split('/') : []
  if (value.length !== 2 || parts.length !== 4 || typeof object !== 'object') throw broken('a line is no object')
  const bytes = line.subarray(Buffer.byteLength(JSON.stringify(key)) + 2, -1)
  if (key.startsWith(INTERNAL)) checkInternal(key, object)
  else if (object !== null) check(key, parts, object)
  return { key, object, bytes }
}

function checkInternal(key: string, value: object | null): void {
  if (key !== IDENTITY) throw broken(`${key} is unknown`)
  try {
    checkIdentity(value)
  } catch (error) {
    throw broken(`its keys are no good: ${(error as Error).message}`)
  }
}

const OBJECT_META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'

/** Everything that reads the state trusts that its objects are what their kinds say. */
function check(key: string, [, , namespace, name]: readonly string[], object: KubeObject): void {
  const { kind, apiVersion, metadata } = object
  if (!isText(kind) || !isText(apiVersion) || metadata?.name !== name || (metadata?.namespace ?? '') !== namespace)
    throw broken(`${key} is another object`)
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  const type = typeTable.kind(group, version, kind)
  try {
    if (type === undefined) normalize(metadata, typeTable.type(OBJECT_META))
    else normalize(object, type)
  } catch (error) {
    throw broken(`${key}: ${(error as Error).message}`)
  }
}
