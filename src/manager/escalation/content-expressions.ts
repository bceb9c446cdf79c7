/**
 * The part of the escalation policy for fields that make the manager read or write Secrets and ConfigMaps for a user. It
 * checks only the references that neither the stored object nor the class has.
 */
import { deny, ESCALATE_HINT, named, type NamedExpression, type Validation } from './cel.ts'
import { IS_CLUSTER } from './class-expressions.ts'

const listNew = (path: string): string =>
  `variables.newSpec.?${path}.orValue([]).filter(e,
    !(e in variables.oldSpec.?${path}.orValue([])) && !(e in variables.defaultSpec.?${path}.orValue([])))`

const listReferenced = (field: string): string =>
  `variables.newTextSources.filter(s, has(s.${field})).map(s, string(s.${field}.name))`

/** The name of a Cluster API object is not that of its VirtualCluster, so `{name}` stays and stands for any text. */
const expand = (text: string): string =>
  `string(${text}).replace('{name}', ${IS_CLUSTER} ? string(object.metadata.name) : '{name}').replace('{namespace}', request.namespace)`
const SECRET_NAMESPACE = expand("e[?'namespace'].orValue(request.namespace)")

/** Argo CD finds its Secrets by label, so they may have any name except those of other clusters' kubeconfigs. */
const HAS_OWN_NAME = `[${expand('e.name')}].all(n, e.?format.orValue('') == 'argocd'
  ? n.endsWith('.' + request.namespace) || !n.matches('[.{]|-kubeconfig$')
  : n in [string(object.metadata.name) + '.' + request.namespace, '{name}.' + request.namespace])`

/** They follow the variables of the class. */
export const CONTENT_VARIABLES: readonly NamedExpression[] = [
  named('newCharts', listNew('init.?charts')),
  named('newTextSources', `${listNew('init.?manifests')} + variables.newCharts.map(c, c.?valuesFrom.orValue({}))`),
  // With these fields, a Secret can pose as another cluster, or be selected for the deployments of others. Flux and other
  // readers of a kubeconfig find the cluster by the Secret's name, so in a shared namespace the name must be its own.
  named(
    'newSecretNamespaces',
    `${listNew('kubeconfigSecrets')}.filter(e, has(e.labels) || has(e.annotations) || has(e.server) || has(e.context)
      || ${SECRET_NAMESPACE} != request.namespace && !${HAS_OWN_NAME})
      .map(e, ${SECRET_NAMESPACE})`,
  ),
  named('newConfigMapNames', listReferenced('configMapKeyRef')),
  named(
    'newSecretNames',
    `${listReferenced('secretKeyRef')} + variables.newCharts.filter(c, has(c.credentialsSecret)).map(c, string(c.credentialsSecret))`,
  ),
]

/** An expression has the budget for few authorizer calls, so several different values need the permission for all. */
const selectOnly = (list: string): string => `(${list}.all(x, x == ${list}[0]) ? ${list}[0] : '')`

const mayGet = (resource: string, name: string): string =>
  `authorizer.group('').resource('${resource}').namespace(request.namespace).name(${name}).check('get').allowed()`

function checkReading(list: string, resource: string, kind: string): Validation {
  return deny(
    `size(${list}) == 0 || ${mayGet(resource, selectOnly(list))}`,
    `init needs permission to get the ${kind} that it refers to, or all ${resource} in this namespace if it refers to several. Remove the reference, or ${ESCALATE_HINT}`,
  )
}

function checkAuthenticationSource(field: string, resource: string, kind: string): Validation {
  const read = (side: string): string => `variables.${side}Spec.?authenticationFrom.?${field}`
  return deny(
    `!${read('new')}.hasValue() || ${read('new')} == ${read('old')} || ${read('new')} == ${read('default')}
    || ${mayGet(resource, `string(${read('new')}.value().name)`)}`,
    `authenticationFrom needs permission to get the ${kind} that it refers to. Use authentication instead, or ${ESCALATE_HINT}`,
  )
}

export const CONTENT_VALIDATIONS: readonly Validation[] = [
  checkReading('variables.newSecretNames', 'secrets', 'Secret'),
  checkReading('variables.newConfigMapNames', 'configmaps', 'ConfigMap'),
  checkAuthenticationSource('secretKeyRef', 'secrets', 'Secret'),
  checkAuthenticationSource('configMapKeyRef', 'configmaps', 'ConfigMap'),
  deny(
    `size(variables.newSecretNamespaces) == 0
    || authorizer.group('').resource('secrets').namespace(${selectOnly('variables.newSecretNamespaces')}).check('create').allowed()`,
    `kubeconfigSecrets with labels, annotations, server or context, or in another namespace with a name other than {name}.{namespace}, needs permission to create secrets in their namespace; add those of one namespace at a time. Remove these fields or use that name, or ${ESCALATE_HINT}`,
  ),
]
