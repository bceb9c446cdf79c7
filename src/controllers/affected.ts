/**
 * Finds the objects that a change affects. An event handler runs in the commit of a write, and one commit can have
 * thousands of events, so a handler must not compare each of them with every object of a namespace.
 */
import type { Informer } from '../client/contract.ts'
import type { KubeObject } from '../machinery/object.ts'
import { matchesLabels, SelectorError, type LabelSelector } from '../machinery/selector/labels.ts'
import type { ControllerContext } from './contract.ts'
import { keyOf } from './meta.ts'

const BY_SELECTOR = 'selector'

/** Returns the keys of the objects in a namespace, or in all for ''. */
export const listKeys = (objects: Informer, namespace: string): string[] =>
  objects.keys?.(namespace) ?? objects.list(namespace).map(keyOf)

/**
 * Enqueues the objects that `find` returns. If the handlers of the cluster have searched too much, it enqueues all objects
 * of the namespace instead, which is always correct and takes linear time for any number of events.
 */
export function enqueueFound(
  context: ControllerContext,
  objects: Informer,
  namespace: string,
  find: () => readonly KubeObject[],
  enqueue: (key: string) => void = (key) => context.enqueue(key),
): void {
  context.search(
    namespace,
    () => find().forEach((object) => enqueue(keyOf(object))),
    () => listKeys(objects, namespace).forEach((key) => enqueue(key)),
  )
}

/**
 * Indexes objects by one label that their selector requires. Controllers that share the informer share the index.
 * @returns a function that enqueues the objects that select a given object
 */
export function indexSelectors<T extends KubeObject>(
  context: ControllerContext,
  owners: Informer<T>,
  getSelector: (owner: T) => LabelSelector,
  enqueue?: (key: string) => void,
): (selected: KubeObject) => void {
  owners.addIndex(BY_SELECTOR, (owner) => {
    try {
      const selector = getSelector(owner)
      if (selector.nothing === true) return []
      const [key = '', value = ''] = findRequiredLabel(selector) ?? []
      return [toIndexValue(owner.metadata.namespace!, key, value)]
    } catch (error) {
      // An invalid selector selects nothing.
      if (error instanceof SelectorError) return []
      throw error
    }
  })
  return ({ metadata: { namespace = '', labels } }) => {
    const find = (): T[] =>
      [['', ''] as const, ...Object.entries(labels ?? {})]
        .flatMap(([key, value]) => owners.byIndex(BY_SELECTOR, toIndexValue(namespace, key, value)))
        .filter((owner) => matchesLabels(getSelector(owner), labels))
    enqueueFound(context, owners, namespace, find, enqueue)
  }
}

const toIndexValue = (namespace: string, key: string, value: string): string => `${namespace}/${key}=${value}`

/** Prefers a long value, because it is more likely to be rare. */
function findRequiredLabel({ requirements }: LabelSelector): readonly [key: string, value: string] | undefined {
  let found: [string, string] | undefined
  for (const { key, operator, values } of requirements) {
    const isEquality = operator === '=' || operator === '==' || (operator === 'in' && values.length === 1)
    if (isEquality && (found === undefined || values[0]!.length > found[1].length)) found = [key, values[0]!]
  }
  return found
}

/** Returns the objects of a namespace that match a selector, and decodes few others. */
export function listSelected<T extends KubeObject>(
  objects: Informer<T>,
  namespace: string,
  selector: LabelSelector,
): T[] {
  const value = findRequiredLabel(selector)?.[1]
  const candidates = objects.list(namespace, value === undefined ? undefined : JSON.stringify(value))
  return candidates.filter(({ metadata }) => matchesLabels(selector, metadata.labels))
}
