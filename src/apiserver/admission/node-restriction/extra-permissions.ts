/** Checks permissions that an administrator grants to nodes beyond those that their pods need. */
import type { AdmissionRequest } from '../contract.ts'

/** Whether the node is authorized for a verb on a synthetic resource: an audience or a signer. */
export function isNodeAuthorized(
  { call, state, requested, namespace }: AdmissionRequest,
  verb: string,
  resource: string,
  name: string,
): boolean {
  const { group, version } = requested.info
  return state.authorizer.authorize({ user: call.user, verb, group, version, resource, namespace, name }).allowed
}
