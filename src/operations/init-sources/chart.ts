/** Reads the metadata of a Helm chart, and rejects a chart that `helm install` rejects before it renders a template. */
import { decodeUserFile } from '../../machinery/codec/user-file.ts'
import { isObject } from '../../machinery/json-value.ts'
import { unpackArchive, type Files } from './tar.ts'

export const CHART_FILE = 'Chart.yaml'

export interface Chart {
  readonly name: string
  readonly version: string
  /** Whether the chart or a subchart may run Jobs during its installation. */
  readonly hasHooks: boolean
}

/** @throws Error */
export const inspectArchive = (archive: Buffer): Chart => inspectChart(unpackChart(archive))

/** Whether a chart may render differently in a cluster with other objects, kinds, releases or another version. @throws Error */
export const dependsOnCluster = (archive: Buffer): boolean =>
  contains(unpackChart(archive), /\blookup\b|\.Capabilities|\.Release\.Is|^kubeVersion:/m)

/** @param files by their path in the chart's folder @throws Error */
export function inspectChart(files: Files): Chart {
  const metadata = readYaml(files, CHART_FILE)
  const { name, version, type } = metadata
  if (typeof name !== 'string' || name === '' || !['string', 'number'].includes(typeof version))
    throw new Error(`${CHART_FILE} needs a name and a version; set both`)
  if (type === 'library') throw new Error('it is a library chart; pass a chart that depends on it')
  readYaml(files, 'values.yaml')
  const present = listSubcharts(files).map((subchart) => readYaml(subchart, CHART_FILE)['name'])
  const { dependencies } = { ...metadata, ...readYaml(files, 'requirements.yaml') }
  const missing = (Array.isArray(dependencies) ? dependencies : [])
    .map((dependency: unknown) => (isObject(dependency) ? dependency['name'] : dependency))
    .filter((one) => !present.includes(one))
  if (missing.length > 0)
    throw new Error(`its folder charts lacks the dependencies ${missing.join(', ')}; run "helm dependency build" first`)
  return { name, version: String(version), hasHooks: hasHooks(files) }
}

function unpackChart(archive: Buffer): Files {
  // Helm ignores the name of the top folder, and accepts the separator of Windows.
  const files = new Map([...unpackArchive(archive)].map(([path, content]) => [dropFolder(path), content]))
  if (!files.has(CHART_FILE))
    throw new Error(
      `the archive has no ${CHART_FILE} in its top folder; create it with "helm package", or pass the unpacked folder`,
    )
  return files
}

const dropFolder = (path: string): string => path.replaceAll('\\', '/').replace(/^[^/]*\/?/, '')

function listSubcharts(files: Files): Files[] {
  return [...files].flatMap(([path, content]) => {
    if (/^charts\/[^_./][^/]*\.tgz$/.test(path)) return unpackChart(content)
    const folder = /^(charts\/[^_./][^/]*\/)Chart\.yaml$/.exec(path)?.[1]
    if (folder === undefined) return []
    const inside = [...files].filter(([other]) => other.startsWith(folder))
    return new Map(inside.map(([other, inner]) => [other.slice(folder.length), inner]))
  })
}

const hasHooks = (files: Files): boolean => contains(files, /helm\.sh\/hook["']?: *["']?(?![\s"']|test)/)

const contains = (files: Files, pattern: RegExp): boolean =>
  files.values().some((content) => pattern.test(content.toString('latin1'))) ||
  listSubcharts(files).some((subchart) => contains(subchart, pattern))

function readYaml(files: Files, path: string): Readonly<Record<string, unknown>> {
  try {
    const [document] = decodeUserFile(files.get(path) ?? '', { allowsDuplicates: true })
    return isObject(document) ? document : {}
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`, { cause: error })
  }
}
