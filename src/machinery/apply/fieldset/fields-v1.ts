/**
 * FieldsV1: a field set as JSON, `{"f:spec":{"f:replicas":{}}}`. A member with descendants has the key `.`. Both
 * conversions are cached, so unchanged sets cost nothing and are shared between revisions.
 */
import { shareText } from '../../json-text-cache.ts'
import { isObject } from '../../json-value.ts'
import { keyText, parseElement } from '../element.ts'
import type { FieldNode } from './fieldset.ts'
import { EMPTY, FieldSet, fromUnsorted } from './fieldset.ts'

/** The JSON form of a set. Frozen by convention: it is shared. */
export interface FieldsV1 {
  readonly [key: string]: FieldsV1
}

/** The same depth limit as for objects. */
const MAX_DEPTH = 1000

/** The encoding that equal sets share. */
interface Encoding {
  readonly set: FieldSet
  readonly text: string
  /** Built lazily, because most writes need only the JSON. */
  form: FieldsV1 | undefined
}

const encodings = new WeakMap<FieldSet, Encoding>()
const decoded = new WeakMap<object, FieldSet>()

/** One object for all leaves. */
const LEAF: FieldsV1 = Object.freeze({})

/**
 * Objects of one kind and writer have the same fields, so sets are shared by their JSON across tenants. The cache is
 * bounded.
 */
const shared = new Map<string, Encoding>()
const MAX_SHARED = 1024
const MAX_SHARED_LENGTH = 4096

function encodingOf(set: FieldSet): Encoding {
  let encoding = encodings.get(set)
  if (encoding !== undefined) return encoding
  const text = levelText(set, false)
  const isShared = text.length <= MAX_SHARED_LENGTH
  encoding = isShared ? shared.get(text) : undefined
  if (encoding === undefined) {
    encoding = { set, text, form: undefined }
    if (isShared && shared.size >= MAX_SHARED) shared.clear()
    if (isShared) shared.set(text, encoding)
  }
  encodings.set(set, encoding)
  return encoding
}

/** Interns a set. Equal sets usually yield the same instance. */
export function sharedFields(set: FieldSet): FieldSet {
  return encodingOf(set).set
}

/** `JSON.stringify` of {@link encodeFields}. */
export function fieldsText(set: FieldSet): string {
  return encodingOf(set).text
}

/**
 * The JSON form of a set, with keys in upstream's order. Equal sets usually share this form and its {@link
 * decodeFields} result.
 */
export function encodeFields(set: FieldSet): FieldsV1 {
  const encoding = encodingOf(set)
  if (encoding.form !== undefined) return encoding.form
  const form = (encoding.form = encodeLevel(encoding.set, false))
  if (form !== LEAF) decoded.set(form, encoding.set)
  shareText(form, encoding.text)
  return form
}

function levelText({ nodes }: FieldSet, self: boolean): string {
  let text = self ? '{".":{}' : '{'
  for (let i = 0; i < nodes.length; i++) {
    const { element, member, children } = nodes[i]!
    if (self || i > 0) text += ','
    text += keyText(element)
    text += children === undefined ? '{}' : levelText(children, member)
  }
  return `${text}}`
}

function encodeLevel(set: FieldSet, self: boolean): FieldsV1 {
  if (set.isEmpty) return LEAF
  const out: { [key: string]: FieldsV1 } = {}
  if (self) out['.'] = LEAF
  for (const { element, member, children } of set.nodes) {
    // Every key has a colon, so none is `__proto__` or an index.
    out[element.text] = children === undefined ? LEAF : encodeLevel(children, member)
  }
  return out
}

/** Parses the JSON form. Path elements of unknown types are omitted. @throws SyntaxError */
export function decodeFields(fields: unknown): FieldSet {
  if (fields === undefined || fields === null) return EMPTY
  if (!isObject(fields)) throw new SyntaxError('fieldsV1 is not an object')
  const known = decoded.get(fields)
  if (known !== undefined) return known
  // A freshly decoded object has field sets that are cached by their JSON. That lookup takes a tenth of the work.
  const text = shortText(fields)
  const set = (text === undefined ? undefined : shared.get(text)?.set) ?? decodeLevel(fields, 0).children ?? EMPTY
  decoded.set(fields, set)
  return set
}

/** The text of a form that may be shared. */
function shortText(fields: object): string | undefined {
  try {
    const text = JSON.stringify(fields)
    return text.length > MAX_SHARED_LENGTH ? undefined : text
  } catch {
    // Too deep for the stack. The code below reports that.
    return undefined
  }
}

function decodeLevel(fields: unknown, depth: number): Omit<FieldNode, 'element'> {
  if (depth > MAX_DEPTH) throw new SyntaxError('fieldsV1 is too deep')
  if (fields === null) return { member: true, children: undefined }
  if (!isObject(fields)) throw new SyntaxError('fieldsV1 holds a value that is not an object')
  let member = false
  const nodes: FieldNode[] = []
  for (const key of Object.keys(fields)) {
    if (key === '.') {
      member = true
      continue
    }
    const element = parseElement(key)
    if (element !== undefined) nodes.push({ element, ...decodeLevel(fields[key], depth + 1) })
  }
  if (nodes.length === 0) return { member: true, children: undefined }
  return { member, children: unique(nodes) }
}

/** Sorts the nodes and merges keys that denote the same element (`1` and `1.0`). */
function unique(nodes: FieldNode[]): FieldSet {
  const sorted = fromUnsorted(nodes)
  const out: FieldNode[] = []
  for (const node of sorted.nodes) {
    const last = out.at(-1)
    if (last === undefined || last.element.text !== node.element.text) out.push(node)
    else {
      const children = last.children === undefined ? node.children : last.children.union(node.children ?? EMPTY)
      out[out.length - 1] = { element: last.element, member: last.member || node.member, children }
    }
  }
  return out.length === sorted.nodes.length ? sorted : new FieldSet(out)
}
