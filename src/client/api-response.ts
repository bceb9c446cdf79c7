import { parseJson } from '../machinery/codec/json.ts'
import { NotKubernetesError } from './errors.ts'

/** Every API response has a kind or metadata. @throws NotKubernetesError for any other response */
export function parseApiResponse(
  origin: { readonly server: string },
  text: string,
  parse: (text: string) => unknown = parseJson,
): unknown {
  let value: { readonly kind?: unknown; readonly metadata?: unknown } | null | undefined
  try {
    value = parse(text) as typeof value
  } catch (error) {
    // Truncated JSON is a parse error, not a sign of another kind of server.
    if (/^\s*\{/.test(text)) throw error
  }
  if (typeof value?.kind !== 'string' && typeof value?.metadata !== 'object')
    throw new NotKubernetesError(origin.server, text)
  return value
}
