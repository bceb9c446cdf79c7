/** Rewrites the host's errors about a host pod so that they name the tenant's pod. */
import type { IncomingMessage } from 'node:http'
import { readTextUpTo } from '../../client/streams/streams.ts'
import type { ObjectMeta } from '../../machinery/object.ts'

/** Longer error bodies are truncated. */
const MAX_ERROR_BYTES = 64 * 1024

/** Reads the body of a host response, and replaces the host pod's namespace and name with those of the tenant's pod. */
export async function rewriteHostError(
  response: IncomingMessage,
  { namespace: hostNamespace = '', name: hostName = '' }: ObjectMeta,
  { namespace = '', name = '' }: ObjectMeta,
): Promise<string> {
  const text = await readTextUpTo(response, MAX_ERROR_BYTES)
  return text
    .replaceAll(`/${hostNamespace}/${hostName}`, () => `/${namespace}/${name}`)
    .replaceAll(hostName, () => name)
}
