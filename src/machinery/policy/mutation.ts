/** Converts the results of mutation expressions to JSON. `toJson` is the first walk of a result, because it stops at the size limit. */
import { ObjectValue, misnamedObjects } from '../cel/library/mutation.ts'
import { toJson } from '../cel/output.ts'
import { List } from '../cel/values.ts'

export interface JsonPatchOperation {
  readonly op: string
  readonly path: string
  readonly from?: string
  readonly value?: unknown
}

/** An `Object{…}` as an apply configuration. @throws MutationError when types are named otherwise than their fields */
export function configurationOf(value: unknown): Readonly<Record<string, unknown>> {
  const json = toJson(value)
  checkNames(value)
  return json as Readonly<Record<string, unknown>>
}

/** A list of `JSONPatch{…}` as operations. @throws MutationError as above */
export function operationsOf(value: unknown): readonly JsonPatchOperation[] {
  const json = toJson(value)
  if (value instanceof List) {
    for (let i = 0; i < value.length; i++) {
      const operation = value.at(i)
      if (operation instanceof ObjectValue) checkNames(operation.fields.get('value'))
    }
  }
  return json as readonly JsonPatchOperation[]
}

/** A mutation failed. The policy's failure policy decides what happens. */
export class MutationError extends Error {}

function checkNames(value: unknown): void {
  const wrong = misnamedObjects(value)
  if (wrong.length > 0) throw new MutationError(`type mismatch: ${wrong.join('\n')}`)
}
