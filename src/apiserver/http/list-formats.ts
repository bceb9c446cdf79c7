/**
 * Renders lists as JSON, indented JSON or YAML one item at a time, so that a large list never blocks the event loop for
 * long.
 */
import { writeYaml } from '../../machinery/codec/yaml/write.ts'
import { apiVersionOf } from '../../machinery/object.ts'
import type { Listed, Seat, ServedResource } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { OutputFormat } from '../large/contract.ts'
import { entryHasManyMembers } from '../large/offload.ts'
import { ManyItem } from './large-objects.ts'
import { limitResponse } from '../response-size.ts'

/** A list item. Items with many members are rendered asynchronously. */
export type Item = object | ManyItem

/** A piece of a response, or a promise of one. */
export type Piece = Buffer | Promise<Buffer>

function pieceOf(item: Item, form: OutputFormat, before: string, text: (item: object) => string): Piece {
  if (item instanceof ManyItem) return item.render(form).then((bytes) => Buffer.concat([Buffer.from(before), bytes]))
  return Buffer.from(before + text(limitResponse(item, form)))
}

/** Renders a list item in YAML, without the leading dash. */
export const yamlItem = (item: object): string => writeYaml(item, 2).slice(0, -1)

/** An item of a list in indented JSON. */
export const prettyItem = (item: object): string => JSON.stringify(item, null, 2).replaceAll('\n', '\n    ')

/** The parts of a list: the fields before the items, the name of the items field, and the items. */
export interface ListForm {
  readonly head: object
  readonly field: 'items' | 'rows'
  /** Can be iterated more than once. */
  readonly items: Iterable<Item>
  /** The JSON value of an empty items field. @default '[]' */
  readonly nothing?: 'null'
}

/** metadata of a list. */
export function listMetadata(listed: Listed): object {
  return {
    resourceVersion: listed.resourceVersion,
    ...(listed.continue === undefined ? {} : { continue: listed.continue }),
    ...(listed.remainingItemCount === undefined ? {} : { remainingItemCount: listed.remainingItemCount }),
  }
}

/** The fields before the items of a list of whole objects. */
export function buildListHead({ info }: ServedResource, listed: Listed): object {
  return { kind: info.listKind, apiVersion: apiVersionOf(info), metadata: listMetadata(listed) }
}

/** A list of whole objects. Items of built-in kinds omit their kind. */
export function listForm(resource: ServedResource, listed: Listed, seat: Seat | undefined): ListForm {
  const { custom } = resource
  function* items(): Generator<Item> {
    for (const entry of listed.entries) {
      if (entryHasManyMembers(entry)) {
        yield ManyItem.stored(entry, custom !== undefined, seat)
        continue
      }
      const object = objectOf(entry)
      if (custom === undefined) {
        const { kind: _kind, apiVersion: _apiVersion, ...rest } = object
        yield rest
      } else yield object
    }
  }
  return { head: buildListHead(resource, listed), field: 'items', items: { [Symbol.iterator]: items } }
}

/** Pieces of compact JSON. */
export function* jsonPieces({ head, field, items, nothing }: ListForm): Generator<Piece> {
  const opening = `${JSON.stringify(head).slice(0, -1)},"${field}":`
  let before = `${opening}[`
  for (const item of items) {
    yield pieceOf(item, 'json', before, JSON.stringify)
    before = ','
  }
  yield Buffer.from(before === ',' ? ']}\n' : `${opening}${nothing ?? '[]'}}\n`)
}

/** Pieces of YAML. */
export function* yamlPieces({ head, field, items }: ListForm): Generator<Piece> {
  let before = `${writeYaml(head)}${field}:`
  for (const item of items) {
    yield pieceOf(item, 'yaml', `${before}\n- `, yamlItem)
    before = ''
  }
  yield Buffer.from(before === '' ? '\n' : `${before} []\n`)
}

/** Pieces of JSON with an indentation of two. */
export function* prettyPieces({ head, field, items }: ListForm): Generator<Piece> {
  let before = `${JSON.stringify(head, null, 2).slice(0, -2)},\n  "${field}": [`
  let after = ']\n}'
  for (const item of items) {
    yield pieceOf(item, 'pretty', `${before}\n    `, prettyItem)
    before = ','
    after = '\n  ]\n}'
  }
  yield Buffer.from(before === ',' ? after : before + after)
}
