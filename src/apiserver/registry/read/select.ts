/** Label and field selectors of a list or watch, compiled once for the call. */
import type { ListCall, ServedResource } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import type { Entry } from '../../../store/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { parseFieldSelector } from '../../../machinery/selector/fields.ts'
import { parseLabelSelector } from '../../../machinery/selector/labels.ts'
import { goQuote } from '../../../machinery/quote.ts'
import { errors } from '../../../machinery/status.ts'
import { compileLabelMatcher } from '../../../machinery/selector/matcher.ts'
import { rulesOf } from '../core.ts'

export interface Selection {
  /** Whether the selection matches everything. */
  readonly empty: boolean
  /** From `metadata.name=x`: an index lookup instead of a scan. */
  readonly name: string | undefined
  /** From `metadata.namespace=x`. */
  readonly namespace: string | undefined
  matches(entry: Entry): boolean
}

type Test = (object: KubeObject) => boolean

const EVERYTHING: Selection = { empty: true, name: undefined, namespace: undefined, matches: () => true }

/** @throws StatusError 400 for malformed selectors and fields that the kind cannot be selected by */
export function compileSelection(served: ServedResource, query: ListCall): Selection {
  const tests: Test[] = []
  let name: string | undefined
  let namespace: string | undefined
  if (query.labelSelector !== undefined && query.labelSelector !== '') {
    const text = query.labelSelector
    const matches = compileLabelMatcher(parsed(() => parseLabelSelector(text)))
    tests.push((object) => matches(object.metadata.labels))
  }
  if (query.fieldSelector !== undefined && query.fieldSelector !== '') {
    const text = query.fieldSelector
    const requirements = parsed(() => parseFieldSelector(text))
    // One test for each field, however many terms name it.
    for (const [field, terms] of Map.groupBy(requirements, (term) => term.field)) {
      const listValues = (wanted: string): string[] =>
        terms.flatMap(({ operator, value }) => (operator === wanted ? [value] : []))
      const equal = listValues('=')
      if (field === 'metadata.name') name = equal.at(-1)
      if (field === 'metadata.namespace') namespace = equal.at(-1)
      tests.push(testField(fieldOf(served, field), equal, new Set(listValues('!='))))
    }
  }
  if (tests.length === 0) return EVERYTHING
  return {
    empty: false,
    name,
    namespace,
    matches(entry) {
      const object = objectOf(entry)
      for (const test of tests) if (!test(object)) return false
      return true
    },
  }
}

function testField(read: (object: KubeObject) => string, equal: readonly string[], unequal: ReadonlySet<string>): Test {
  const [wanted] = equal
  if (wanted === undefined) return (object) => !unequal.has(read(object))
  const isPossible = !unequal.has(wanted) && equal.every((value) => value === wanted)
  return (object) => isPossible && read(object) === wanted
}

function parsed<T>(parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    throw errors.badRequest(error instanceof Error ? error.message : String(error))
  }
}

function fieldOf(served: ServedResource, field: string): (object: KubeObject) => string {
  if (field === 'metadata.name') return (object) => object.metadata.name ?? ''
  const custom = served.custom
  const fields = custom === undefined ? rulesOf(served).fields : undefined
  // Upstream lists what a kind with fields of its own is selected by, and namespaces only for some.
  const listed = fields !== undefined && (!served.info.namespaced || served.info.group === 'certificates.k8s.io')
  if (field === 'metadata.namespace' && custom === undefined && !listed)
    return (object) => object.metadata.namespace ?? ''
  if (custom !== undefined) {
    const path = custom.selectableFields.find((p) => p.replace(/^\./, '') === field)
    if (path !== undefined) return (object) => valueAt(object, field)
  } else if (fields !== undefined && Object.hasOwn(fields, field)) return fields[field]!
  throw errors.badRequest(
    custom === undefined && fields === undefined
      ? `${goQuote(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`
      : unsupported(served, field),
  )
}

/** The message differs by kind. */
function unsupported({ info: { group, version, kind } }: ServedResource, field: string): string {
  if (group === 'resource.k8s.io') return `field label not supported for ${group}/${version}, Kind=${kind}: ${field}`
  if (kind === 'Job') return `field label ${goQuote(field)} not supported for Job`
  return `field label not supported: ${field}`
}

/** The scalar at a simple path, as text; '' when there is none. */
function valueAt(object: KubeObject, path: string): string {
  let value: unknown = object
  for (const part of path.split('.')) {
    if (value === null || typeof value !== 'object' || !Object.hasOwn(value, part)) return ''
    value = (value as Record<string, unknown>)[part]
  }
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' ? String(value) : ''
}
