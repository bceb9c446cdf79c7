/**
 * The CEL variables `authorizer` and `authorizer.requestResource`, which check permissions of the caller or of a
 * service account.
 */
import type { CelAuthorizer } from '../../../machinery/cel/contract.ts'
import { AuthorizerValue, requestResource } from '../../../machinery/cel/library/authz.ts'
import type { Attributes, Decision, UserInfo } from '../../contract.ts'
import type { AdmissionRequest } from '../contract.ts'
import type { RequestView } from '../match/request-view.ts'

type CheckAttributes = Parameters<CelAuthorizer['authorize']>[0]

export function authorizerValues(view: RequestView): Readonly<Record<string, unknown>> {
  const authorizer: CelAuthorizer = { authorize: (attributes) => decide(view.request, attributes) }
  const { info } = view.requested
  const { name, namespace, subresource } = view
  return {
    authorizer: new AuthorizerValue(authorizer),
    'authorizer.requestResource': requestResource(authorizer, {
      group: info.group,
      resource: info.resource,
      subresource,
      namespace,
      name,
    }),
  }
}

function decide({ call, state }: AdmissionRequest, attributes: CheckAttributes): Decision {
  const user = attributes.user === undefined ? (call.actor ?? call.user) : accountOf(attributes.user)
  return state.authorizer.authorize({ user, ...attributesOf(attributes) })
}

function attributesOf({ verb, path, group = '', resource = '', ...more }: CheckAttributes): Omit<Attributes, 'user'> {
  if (path !== undefined) return { verb, path }
  const { subresource = '', namespace = '', name = '' } = more
  return { verb, group, version: '*', resource, subresource, namespace, name }
}

function accountOf({ namespace, serviceAccount }: NonNullable<CheckAttributes['user']>): UserInfo {
  return {
    name: `system:serviceaccount:${namespace}:${serviceAccount}`,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
  }
}
