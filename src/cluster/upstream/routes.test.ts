import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Query } from '../../apiserver/http/query.ts'
import { parseRequest } from '../../apiserver/http/request.ts'
import { isOwnRequest } from './routes.ts'

function isOwn(line: string): boolean {
  const [method, path] = line.split(' ') as [string, string]
  return isOwnRequest(parseRequest(method, path, new Query('')))
}

test('isOwnRequest keeps connections to pods and nodes, tokens, and writes of Services and of the status of CRDs', () => {
  for (const line of [
    ...['log', 'exec', 'attach', 'portforward', 'proxy/x'].map((rest) => `GET /api/v1/namespaces/a/pods/b/${rest}`),
    'OPTIONS /api/v1/nodes/a/proxy/pods',
    'GET /api/v1/proxy/nodes/a',
    'GET /api/v1/namespaces/a/services/b/proxy/',
    'GET /api/v1/namespaces/proxy/../a/pods/b/exec',
    'POST /api/v1/namespaces/a/serviceaccounts/b/token',
    'POST /apis/authentication.k8s.io/v1/tokenreviews',
    'GET /openid/v1/jwks',
    'POST /api/v1/namespaces/a/services',
    'DELETE /api/v1/namespaces/a/services',
    'PATCH /api/v1/namespaces/a/services/b/status',
    'PUT /apis/apiextensions.k8s.io/v1/customresourcedefinitions/a/status',
  ])
    assert.ok(isOwn(line), line)
})

test('isOwnRequest keeps the reads that can return the quota view', () => {
  for (const path of ['resourcequotas', 'watch/resourcequotas', 'namespaces/default/resourcequotas/tenantry/status'])
    assert.ok(isOwn(`GET /api/v1/${path}`), path)
})

test('isOwnRequest leaves all other requests to kube-apiserver', () => {
  for (const line of [
    'GET /version',
    'PUT /apis/apiextensions.k8s.io/v1/customresourcedefinitions/status',
    'GET /api/v1/services',
    'GET /api/v1/namespaces/a/resourcequotas',
    'POST /api/v1/namespaces/default/resourcequotas',
    'POST /api/v1/namespaces/proxy/pods',
    'GET /api/v1/namespaces/a/pods/exec',
    'POST /apis/serving.knative.dev/v1/namespaces/a/services',
    'POST /apis/authorization.k8s.io/v1/subjectaccessreviews',
  ])
    assert.ok(!isOwn(line), line)
})
