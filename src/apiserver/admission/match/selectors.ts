/** Namespace and object selectors of webhooks and policies. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { LabelSelector, LabelSelectorObject } from '../../../machinery/selector/labels.ts'
import { isEverything, labelSelectorOf, matchesLabels } from '../../../machinery/selector/labels.ts'
import { errors } from '../../../machinery/status.ts'
import type { RequestView } from './request-view.ts'
import { isNamespaces } from './request-view.ts'

/** Stored objects are shared and immutable, so each selector is parsed once. */
const parsed = new WeakMap<LabelSelectorObject, LabelSelector>()

/** @throws SelectorError for a selector that validation would have rejected */
export function selectorOf(object: LabelSelectorObject): LabelSelector {
  let selector = parsed.get(object)
  if (selector === undefined) parsed.set(object, (selector = labelSelectorOf(object)))
  return selector
}

/** Cluster-wide objects other than namespaces always match. @throws StatusError 404 when the namespace is missing */
export function matchesNamespace(selector: LabelSelectorObject, view: RequestView): boolean {
  if (view.namespace === '' && !isNamespaces(view.requested)) return true
  const compiled = selectorOf(selector)
  return isEverything(compiled) || matchesLabels(compiled, namespaceLabels(view))
}

function namespaceLabels({ request, requested, namespace, subresource, operation }: RequestView): KubeObject['labels'] {
  // The namespace being written is newer than the stored one.
  if (isNamespaces(requested) && subresource === '' && operation !== 'DELETE') return request.object.metadata.labels
  const found = request.state.find('', 'namespaces', '', namespace)
  if (found === undefined) throw errors.notFound({ group: '', resource: 'namespaces' }, namespace)
  return found.metadata.labels
}

/** The selector matches if it matches either the new or the old object. */
export function matchesObject(selector: LabelSelectorObject, { request, operation }: RequestView): boolean {
  const compiled = selectorOf(selector)
  if (isEverything(compiled)) return true
  // Connection options have no metadata, so no selector can require a label or its absence.
  const matches = (object: Partial<KubeObject> | undefined): boolean =>
    object?.metadata !== undefined && matchesLabels(compiled, object.metadata.labels)
  const { object, old } = request
  return (operation !== 'DELETE' && matches(object)) || (operation !== 'CREATE' && matches(old))
}
