/** The CRD of the scenario `crds`, and its conversion webhook. */
import { setTimeout as delay } from 'node:timers/promises'
import type { JsonObject } from '../../case.ts'
import type { Outcome } from '../backend.ts'

export interface Shape {
  readonly versions: readonly string[]
  readonly storage: string
  readonly unserved: readonly string[]
  readonly hasWebhook: boolean
  readonly defaultColor?: string
  readonly hasStatusDefault: boolean
  /** Whether the schema has `spec.note`, which is pruned otherwise. */
  readonly hasNote: boolean
  readonly maxSize: number
}

/** The only version with `spec.extra`. */
export const EXTENDED_VERSION = 'v3'

/** The oldest version has another name for the size. The webhook swaps the two fields, which all versions declare. */
export function getSizeField(version: string): string {
  return version.endsWith('v1alpha1') ? 'count' : 'size'
}

/** @param edition the only valid value of the field `edition`, by which a client recognizes the schema in use */
export function buildSpec(group: string, shape: Shape, edition: number, clientConfig: JsonObject): JsonObject {
  const versions = shape.versions.map((name) => {
    const spec = {
      count: { type: 'integer', maximum: shape.maxSize },
      size: { type: 'integer', maximum: shape.maxSize },
      ...(name === EXTENDED_VERSION && { extra: { type: 'boolean' } }),
      paused: { type: 'boolean' },
      color: { type: 'string', ...(shape.defaultColor !== undefined && { default: shape.defaultColor }) },
      ...(shape.hasNote && { note: { type: 'string' } }),
    }
    const status = {
      type: 'object',
      properties: { phase: { type: 'string' } },
      ...(shape.hasStatusDefault && { default: { phase: 'Pending' } }),
    }
    const properties = {
      edition: { type: 'integer', enum: [edition] },
      spec: { type: 'object', properties: spec },
      status,
    }
    return {
      name,
      served: !shape.unserved.includes(name),
      storage: name === shape.storage,
      subresources: { status: {} },
      schema: { openAPIV3Schema: { type: 'object', properties } },
    }
  })
  const conversion = shape.hasWebhook
    ? { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig } }
    : { strategy: 'None', webhook: null }
  return { group, scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions, conversion }
}

export const CONVERSION_FAULTS = ['reset', 'error', 'failure', 'wrong version', 'no objects', 'slow'] as const
export type ConversionFault = (typeof CONVERSION_FAULTS)[number]

const SLOW_MS = 300

interface ConversionRequest {
  readonly uid: string
  readonly desiredAPIVersion: string
  readonly objects: readonly { apiVersion: string; spec?: JsonObject | null }[]
}

export async function convert(body: string, fault: ConversionFault | undefined): Promise<Outcome> {
  if (fault === 'reset') return 'reset'
  if (fault === 'error') return { code: 500, body: 'broken' }
  if (fault === 'slow') await delay(SLOW_MS)
  const { request, ...type } = JSON.parse(body) as { request: ConversionRequest }
  const { uid, desiredAPIVersion: apiVersion, objects } = request
  const converted = objects.map((object) => {
    const isSameField = getSizeField(object.apiVersion) === getSizeField(apiVersion)
    if (isSameField || object.spec === undefined || object.spec === null) return { ...object, apiVersion }
    const { count, size, ...rest } = object.spec
    return { ...object, apiVersion, spec: { ...rest, count: size, size: count } }
  })
  const convertedObjects = fault === 'wrong version' ? objects : fault === 'no objects' ? [] : converted
  const result = fault === 'failure' ? { status: 'Failure', message: 'cannot convert' } : { status: 'Success' }
  return { body: { ...type, response: { uid, convertedObjects, result } } }
}
