/** The option `--init`, which puts local files into `spec.init`. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import type { InitChart, InitSpec } from '../manager/api/init.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import { printMessage } from './output.ts'
import { readDocuments } from './user-file.ts'

const isChart = (file: string): boolean => file.endsWith('.tgz')

/** Appends the files to the entries that the spec has. @throws CliError */
export function addInitFiles(spec: { readonly init?: InitSpec }, files: readonly string[]): object {
  if (files.length === 0) return spec
  const { manifests = [], charts = [] } = spec.init ?? {}
  const toManifest = (file: string) => ({ inline: JSON.stringify({ kind: 'List', items: readDocuments(file) }) })
  const lists = {
    manifests: [...manifests, ...files.filter((file) => !isChart(file)).map(toManifest)],
    charts: [...charts, ...files.filter(isChart).map(readChart)],
  }
  for (const file of files.filter(isChart))
    printMessage(
      `note: ${file} is stored in the VirtualCluster, not in a Secret, so every user who may get or list VirtualClusters can read its templates and default values`,
    )
  // An empty list would replace that of the class.
  return {
    ...spec,
    init: { ...spec.init, ...Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)) },
  }
}

/** `helm package` names the file NAME-VERSION.tgz. */
function readChart(file: string): InitChart {
  try {
    return { name: basename(file, '.tgz').replace(/-v?\d+\.\d+\..*$/, ''), archive: readFileSync(file, 'base64') }
  } catch (error) {
    throw new CliError(`--init: cannot read ${file}: ${(error as Error).message}`, exitCodes.usage)
  }
}
