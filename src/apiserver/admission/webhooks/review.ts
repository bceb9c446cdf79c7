/** Serializes the AdmissionReview that is sent to a webhook. */
import type { ServedResource } from '../../contract.ts'
import { buildAdmissionRequest } from '../match/request.ts'
import type { VersionedObjects, RequestView } from '../match/request-view.ts'

/** Caches the JSON of a view's objects for all webhooks, until the view changes. */
const texts = new WeakMap<VersionedObjects, string>()

function objectsText(objects: VersionedObjects): string {
  let text = texts.get(objects)
  if (text === undefined) {
    const { object, old } = objects
    text = `"object":${JSON.stringify(object)},"oldObject":${JSON.stringify(old)}`
    texts.set(objects, text)
  }
  return text
}

/** `matched`: the resource in whose version the webhook wants the objects. */
export function encodeAdmissionReview(
  version: 'v1' | 'v1beta1',
  uid: string,
  view: RequestView,
  matched: ServedResource,
): string {
  // The objects are serialized once and spliced in.
  const rest = JSON.stringify({ uid, ...buildAdmissionRequest(view, matched, matched) }).slice(1)
  const request = `{${objectsText(view.in(matched))},${rest}`
  return `{"kind":"AdmissionReview","apiVersion":"admission.k8s.io/${version}","request":${request}}`
}
