/**
 * Applies the entries that a virtual cluster does not have yet. The record of applied entries is a ConfigMap in the virtual
 * cluster, so a fork and a backup include it.
 */
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { StringMap } from '../../machinery/object.ts'
import { IMPORT_MARKER } from '../api/import.ts'
import { digestChartSpec, InitError, type InitContent, type ManifestEntry } from './content.ts'
import { encodeManifests } from './encode.ts'
import { deleteAbandonedJob } from './helm-job.ts'
import { hasRelease, type HelmTarget, type InstallChart } from './helm.ts'
import { applyObjects, FIELD_MANAGER } from './manifests.ts'
import { applyPrerequisites, type PostponedObjects } from './prerequisites.ts'
import { createMask } from './secret-values.ts'

const RECORD = { name: 'tenantry-init', namespace: 'kube-system' }
/** A chart has a second key in the record, which shows a change of the chart while its values are missing. */
const toSpecKey = (key: string): string => `spec.${key}`

/** Objects whose kind or namespace is missing are postponed, because a chart may supply it. @throws InitError */
export async function applyContent(target: HelmTarget, content: InitContent, install: InstallChart): Promise<void> {
  const { client, signal } = target
  const { manifests, charts, missing, helmImage } = content
  const query = { namespace: RECORD.namespace, fieldManager: FIELD_MANAGER, signal }
  const before = ((await ignoreNotFound(client.get(resources.configmaps, RECORD.name, query)))?.['data'] ??
    {}) as StringMap
  const inMarker = { namespace: IMPORT_MARKER.namespace, signal }
  const isImported =
    (await ignoreNotFound(client.get(resources.configmaps, IMPORT_MARKER.name, inMarker))) !== undefined
  const keys = new Set([...manifests, ...charts, ...missing].flatMap(({ key }) => [key, toSpecKey(key)]))
  const data = Object.fromEntries(Object.entries(before).filter(([key]) => keys.has(key)))
  // A manifest that has only moved, as into another Secret, is not applied again.
  const moved = new Set(Object.entries(before).flatMap(([key, digest]) => (keys.has(key) ? [] : digest)))
  for (const { key, digest } of manifests) if (moved.has(digest)) data[key] ??= digest
  const save = async (entry?: Pick<ManifestEntry, 'key' | 'digest'>): Promise<void> => {
    if (entry !== undefined) data[entry.key] = entry.digest
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: RECORD, data }
    await client.patch(resources.configmaps, RECORD.name, { type: 'apply', body, force: true }, query)
  }
  const isDue = ({ key, digest }: Pick<ManifestEntry, 'key' | 'digest'>): boolean => data[key] !== digest

  if (!charts.some(isDue)) await deleteAbandonedJob(target)
  const lacking = missing.find(({ key }) => data[key] === undefined)
  if (lacking !== undefined) throw new InitError(`${lacking.field}: ${lacking.problem}`, lacking.missingSecret)
  const changed = missing.find(({ key, digest }) => (data[toSpecKey(key)] ?? digest) !== digest)
  if (changed !== undefined)
    throw new InitError(
      `${changed.field} has changed, and cannot be applied without its source: ${changed.problem}; create the source, or pass the values to "tenantry create --upgrade" again`,
      changed.missingSecret,
    )
  for (const chart of charts) if (!isDue(chart)) data[toSpecKey(chart.key)] = digestChartSpec(chart.spec)
  if (!equalJson(before, data)) await save()

  const postponed: PostponedObjects = new Map()
  for (const [entry, objects] of await encodeManifests(target, manifests.filter(isDue))) {
    const { postponed: rest } = await applyObjects(target, entry, objects, isImported)
    if (rest.length === 0) await save(entry)
    else postponed.set(entry, new Set(rest))
  }
  for (const chart of charts.filter(isDue)) {
    const subject = `${chart.field}: release ${chart.namespace}/${chart.spec.name}`
    const mask = await createMask(target, chart)
    const problem = await applyPrerequisites(target, chart, postponed, isImported)
    const note = problem === undefined ? '' : `; not applied before the chart: ${problem}`
    const onWait = (cause: string): void => target.onWait(`${subject}: ${mask(cause)}${note}`)
    target.onWait(`${subject}: Helm is running${note}`)
    if (!isImported || !(await hasRelease(target, chart)))
      await install({ ...target, onWait }, chart, helmImage).catch((error: unknown) => {
        throw new InitError(`${subject}: ${mask((error as Error).message)}${note}`)
      })
    data[toSpecKey(chart.key)] = digestChartSpec(chart.spec)
    await save(chart)
  }
  for (const [entry, objects] of postponed) {
    const { message } = await applyObjects(target, entry, [...objects], isImported)
    if (message !== undefined) throw new InitError(message)
    await save(entry)
  }
  if (isImported) await ignoreNotFound(client.delete(resources.configmaps, IMPORT_MARKER.name, inMarker))
}
