/** Converts objects with many members from their stored form to a response format, on the helper thread. */
import type { KubeObject } from '../../machinery/object.ts'
import type { Entry } from '../../store/contract.ts'
import type { Seat } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { OutputFormat } from '../large/contract.ts'
import { loadLarge, stringifyLarge } from '../large/offload.ts'
import { runOnWorker } from '../large/thread.ts'
import { limitResponse } from '../response-size.ts'

/** An item of a list that has many members. */
export class ManyItem {
  /** Renders the item as it appears in a list, as text or as a protobuf message. */
  readonly render: (form: OutputFormat) => Promise<Buffer>

  private constructor(render: (form: OutputFormat) => Promise<Buffer>) {
    this.render = render
  }

  /** An item for a stored object. @param typed whether the item includes its kind */
  static stored(entry: Entry, typed: boolean, seat: Seat | undefined): ManyItem {
    return new ManyItem((form) => renderStored(entry, form, seat, typed ? 'typed' : 'bare'))
  }

  /** An item derived from a stored object: a table row or PartialObjectMetadata. */
  static buildItem(entry: Entry, build: (object: KubeObject) => object, seat: Seat | undefined): ManyItem {
    return new ManyItem(async (form) => {
      await loadLarge(entry, seat)
      return renderedObject(build(objectOf(entry)), form, seat, 'typed')
    })
  }
}

/** Renders a stored object in an output format, on its own or as a list item with or without its kind. */
export function renderStored(
  entry: Entry,
  form: OutputFormat,
  seat: Seat | undefined,
  item?: 'typed' | 'bare',
): Promise<Buffer> {
  return renderedText(entry.bytes.toString('utf8'), form, seat, item)
}

/** Renders an object that is not stored. */
export async function renderedObject(
  object: object,
  form: OutputFormat,
  seat: Seat | undefined,
  item?: 'typed',
): Promise<Buffer> {
  const text = await stringifyLarge(limitResponse(object, form), seat)
  return form === 'json' ? Buffer.from(text) : renderedText(text, form, seat, item)
}

async function renderedText(
  text: string,
  form: OutputFormat,
  seat: Seat | undefined,
  item: 'typed' | 'bare' | undefined,
): Promise<Buffer> {
  const rendered = await runOnWorker(seat, 'render', { text, form, ...(item !== undefined && { item }) })
  return Buffer.from(rendered.buffer, rendered.byteOffset, rendered.byteLength)
}
