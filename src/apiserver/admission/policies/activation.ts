/** Builds the CEL activation for a write: the values of the variables that machinery/policy declares. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Values } from '../../../machinery/policy/evaluate.ts'
import type { ServedResource } from '../../contract.ts'
import { buildAdmissionRequest } from '../match/request.ts'
import type { RequestView } from '../match/request-view.ts'
import { isNamespaces } from '../match/request-view.ts'
import { authorizerValues } from './authorizer.ts'

/**
 * The values for a request that matched in the version of `matched`. Match conditions get no namespace, and the
 * request's resource as the URL has it.
 */
export function buildActivation(
  view: RequestView,
  matched: ServedResource,
  params: KubeObject | null,
  conditions: boolean,
): Values {
  const { object, old } = view.in(matched)
  const resource = conditions ? view.requested : matched
  return {
    object,
    oldObject: old,
    request: buildAdmissionRequest(view, resource, matched),
    namespaceObject: conditions ? null : namespaceOf(view),
    params,
    ...authorizerValues(view),
  }
}

/** The fields of the object's namespace that expressions may see. Null for cluster-scoped objects and namespaces. */
function namespaceOf(view: RequestView): object | null {
  if (view.namespace === '' || isNamespaces(view.requested)) return null
  const found = view.request.state.find('', 'namespaces', '', view.namespace)
  if (found === undefined) return null
  const { ownerReferences: _owners, managedFields: _managers, selfLink: _link, ...metadata } = found.metadata
  return { metadata, spec: found['spec'] ?? {}, status: found['status'] ?? {} }
}
