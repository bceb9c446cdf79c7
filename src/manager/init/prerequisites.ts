/** Applies the postponed objects of a release's namespace before its chart, whose pods and hooks may need them. */
import { ignoreNotFound, ignoreReasons } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { InitError, type ChartEntry, type ManifestEntry } from './content.ts'
import { applyObjects, type Target } from './manifests.ts'
import type { EncodedObject } from './tasks.ts'

/** The objects of each entry that are not applied yet. */
export type PostponedObjects = Map<ManifestEntry, Set<EncodedObject>>

/**
 * Removes the applied objects from `postponed`, and returns the problem of the first other one. That is no failure yet,
 * because the chart itself may supply the object's kind or its webhook.
 */
export async function applyPrerequisites(
  target: Target,
  chart: ChartEntry,
  postponed: PostponedObjects,
  keepsExisting: boolean,
): Promise<string | undefined> {
  let problem: string | undefined
  let hasNamespace = false
  for (const [entry, objects] of postponed)
    for (const object of objects) {
      if (object.namespace !== chart.namespace) continue
      if (!hasNamespace) await ensureNamespace(target, chart)
      hasNamespace = true
      const { message } = await applyObjects(target, entry, [object], keepsExisting).catch((error: unknown) => {
        if (error instanceof InitError) return error
        throw error
      })
      if (message === undefined) objects.delete(object)
      problem ??= message
    }
  return problem
}

/** Helm rejects a chart that has a template for its namespace, unless the existing one names the release as its owner. */
async function ensureNamespace({ client, signal }: Target, { field, namespace, spec }: ChartEntry): Promise<void> {
  if (await ignoreNotFound(client.get(resources.namespaces, namespace, { signal }))) return
  const metadata = {
    name: namespace,
    labels: { name: namespace, 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: { 'meta.helm.sh/release-name': spec.name, 'meta.helm.sh/release-namespace': namespace },
  }
  await client
    .create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata }, { signal })
    .catch(ignoreReasons('AlreadyExists'))
    .catch((error: Error) => {
      throw new InitError(`${field}.namespace: cannot create ${namespace}: ${error.message}`)
    })
}
