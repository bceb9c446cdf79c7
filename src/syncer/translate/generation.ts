/**
 * Translates `observedGeneration` from the host's generation to the tenant's. The two count separately: a host object may be
 * created again, be changed by a webhook, or receive several changes of the tenant in one write.
 */
import type { KubeObject } from '../../machinery/object.ts'

/**
 * Returns a status in which each `observedGeneration`, at any depth, is the tenant's generation if the host's controller has
 * seen the newest host object, and the generation before it otherwise.
 */
export function translateGenerations(status: unknown, host: KubeObject, object: KubeObject): unknown {
  if (Array.isArray(status)) return status.map((item) => translateGenerations(item, host, object))
  if (typeof status !== 'object' || status === null) return status
  const { generation = 1 } = object.metadata
  const translate = (key: string, value: unknown): unknown => {
    // Some controllers, such as Argo Rollouts, write the generation as a string of digits.
    const isNumber = typeof value === 'number' || (typeof value === 'string' && /^\d+$/.test(value))
    if (key !== 'observedGeneration' || !isNumber) return translateGenerations(value, host, object)
    const observed = Number(value)
    // Zero and Flux's -1 mean that no generation has been observed.
    if (observed <= 0) return value
    const translated = observed === host.metadata.generation ? generation : generation - 1
    return typeof value === 'string' ? String(translated) : translated
  }
  return Object.fromEntries(Object.entries(status).map(([key, value]) => [key, translate(key, value)]))
}
