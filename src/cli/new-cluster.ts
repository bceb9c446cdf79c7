/** Putting a VirtualCluster on a host whose answers may get lost on the way. */
import { setTimeout as delay } from 'node:timers/promises'
import { ConnectionError, isAway } from '../client/errors.ts'
import { queryString, resourcePath } from '../client/path.ts'
import { resources } from '../client/resources.ts'
import { equalJson } from '../machinery/equality.ts'
import { isReason } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { say } from './output.ts'
import type { Host } from './virtual-clusters.ts'

/** Milliseconds since which an object may have been made by this command, whatever the clocks say. */
const RECENT = 10 * 60_000
/** Milliseconds between attempts while the host is away. */
const AGAIN = 1000

/**
 * Makes the object, and its namespace if that may be.
 * @param seconds for which a host that does not answer is asked again
 * @throws StatusError, ConnectionError
 */
export async function putOnHost(host: Host, object: VirtualCluster, seconds: number): Promise<void> {
  const until = performance.now() + seconds * 1000
  await persistently(until, () => ensureNamespace(host, object.metadata.namespace!))
  await persistently(until, (again) => createOnce(host, object, again))
}

/** Again until then, as long as somebody on the way says that the host does not answer now. */
async function persistently(until: number, run: (again: boolean) => Promise<void>): Promise<void> {
  for (let again = false; ; again = true) {
    try {
      return await run(again)
    } catch (error) {
      const refused = error instanceof ConnectionError && !error.broken
      if (!isAway(error) || refused || performance.now() + AGAIN > until) throw error
      if (!again) say(`the host does not answer now, waiting: ${(error as Error).message}`)
      await delay(AGAIN)
    }
  }
}

/** Makes a namespace that is not there, if that may be. */
export async function ensureNamespace({ client }: Pick<Host, 'client'>, name: string): Promise<void> {
  try {
    await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
  } catch (error) {
    // Who may not make it may have it.
    if (!isReason(error, 'AlreadyExists') && !isReason(error, 'Forbidden')) throw error
  }
}

/** `again`: an answer was lost, so that it may be there already. */
async function createOnce({ client }: Host, object: VirtualCluster, again: boolean): Promise<void> {
  const { name = '', namespace = '' } = object.metadata
  try {
    // A field that is not known is a mistake of who wrote it.
    const path = resourcePath(resources.virtualclusters, namespace) + queryString({ fieldValidation: 'Strict' })
    await client.raw('POST', path, JSON.stringify(object))
  } catch (error) {
    if (!again || !isReason(error, 'AlreadyExists')) throw error
    const there = await client.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
    const asked = Object.entries(object.spec).every(([field, value]) => equalJson(there.spec[field as 'engine'], value))
    const age = Date.now() - Date.parse(there.metadata.creationTimestamp!)
    if (!asked || age > RECENT) throw error
  }
}
