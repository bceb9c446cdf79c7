/** Builds the 403 error with which an admission plug-in rejects a request. */
import type { StatusCause, StatusError } from '../../machinery/status.ts'
import { errors } from '../../machinery/status.ts'
import type { AdmissionRequest } from './contract.ts'

/** `pods "x" is forbidden: why` */
export function admissionDenied(request: AdmissionRequest, why: string, causes?: StatusCause[]): StatusError {
  const { group, resource } = request.resource.info
  return errors.forbidden({ group, resource }, nameFor(request), why, causes)
}

/** The name to use in errors: the request's name, the object's name, or its `generateName`. */
function nameFor({ name, object, operation }: AdmissionRequest): string {
  if (name !== '') return name
  if (operation === 'DELETE') return 'Unknown'
  const { metadata } = object
  if (metadata.name !== undefined && metadata.name !== '') return metadata.name
  return metadata.generateName !== undefined && metadata.generateName !== '' ? metadata.generateName : 'Unknown'
}

/** Joins several reasons as `[a, b]`. */
export function aggregate(reasons: readonly string[]): string {
  return reasons.length === 1 ? reasons[0]! : `[${reasons.join(', ')}]`
}
