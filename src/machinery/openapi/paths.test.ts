import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeTable } from '../types/index.ts'
import { addPaths } from './paths.ts'
import { V3, type Schema } from './schemas.ts'

/** By path and method. */
function operations(group: string, version: string, resource: string): Record<string, unknown> {
  const paths: Record<string, Schema> = {}
  const info = typeTable.resource(group, version, resource)!
  addPaths(paths, info, { object: undefined, list: undefined }, () => undefined, V3)
  const ids = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => [
      `${method} ${path.replace(/^.*\/(v\d\w*)\//, '')}`,
      (operation as { operationId?: string }).operationId,
    ]),
  )
  return Object.fromEntries(ids) as Record<string, unknown>
}

test('operations have the IDs from which client generators derive function names', () => {
  assert.partialDeepStrictEqual(operations('', 'v1', 'pods'), {
    'get pods': 'listCoreV1PodForAllNamespaces',
    'get namespaces/{namespace}/pods': 'listCoreV1NamespacedPod',
    'delete namespaces/{namespace}/pods': 'deleteCoreV1CollectionNamespacedPod',
    'put namespaces/{namespace}/pods/{name}': 'replaceCoreV1NamespacedPod',
    'get namespaces/{namespace}/pods/{name}/log': 'readCoreV1NamespacedPodLog',
    'post namespaces/{namespace}/pods/{name}/exec': 'connectCoreV1PostNamespacedPodExec',
  })
  assert.partialDeepStrictEqual(operations('rbac.authorization.k8s.io', 'v1', 'clusterroles'), {
    'get clusterroles': 'listRbacAuthorizationV1ClusterRole',
    'post clusterroles': 'createRbacAuthorizationV1ClusterRole',
  })
})
