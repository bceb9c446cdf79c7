/**
 * NamespaceLifecycle: rejects creates in a missing or terminating namespace, and protects three system namespaces from
 * deletion.
 */
import { errors } from '../../machinery/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from './contract.ts'
import { admissionDenied } from './errors.ts'

const IMMORTAL: ReadonlySet<string> = new Set(['default', 'kube-system', 'kube-public'])

export const namespaceLifecycle: AdmissionPlugin = {
  name: 'NamespaceLifecycle',
  handles: (operation, info) =>
    info.resource === 'namespaces' && info.group === ''
      ? operation === 'DELETE'
      : info.namespaced && (operation === 'CREATE' || operation === 'UPDATE') && info.group !== 'authorization.k8s.io',
  mutate: check,
}

function check(request: AdmissionRequest): void {
  if (request.operation === 'DELETE') {
    if (IMMORTAL.has(request.name)) throw admissionDenied(request, 'this namespace may not be deleted')
    return
  }
  const { namespace } = request
  const found = request.state.find('', 'namespaces', '', namespace)
  if (found === undefined) throw errors.notFound({ group: '', resource: 'namespaces' }, namespace)
  if (request.operation !== 'CREATE') return
  if (found['status']?.phase !== 'Terminating' && found.metadata.deletionTimestamp === undefined) return
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`
  const message = `namespace ${namespace} is being terminated`
  throw admissionDenied(request, why, [{ reason: 'NamespaceTerminating', message, field: 'metadata.namespace' }])
}
