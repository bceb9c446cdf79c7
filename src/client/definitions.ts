/** Reads CustomResourceDefinitions from files and folders, and installs them. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isObject } from '../machinery/json-value.ts'
import type { Connection } from './connection.ts'
import { HttpsClient } from './https.ts'
import { waitForObjects, isTrue } from './informer/wait.ts'
import { resources } from './resources.ts'
import { decodeUserFile } from '../machinery/codec/user-file.ts'
import { equalJson } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { StatusError } from '../machinery/status.ts'

const KIND = 'CustomResourceDefinition'
const MANIFEST_NAME = /\.(yaml|yml|json)$/i

export interface Definition {
  readonly file: string
  readonly name: string
  readonly object: KubeObject
}

/**
 * Reads the CRDs in files and folders.
 * @param warn receives one message for each path of which something is skipped
 * @throws Error that names the file that is unreadable, or the path that has no CRD
 */
export async function readDefinitions(
  paths: string | readonly string[] | undefined,
  warn: (message: string) => void,
): Promise<Definition[]> {
  const byName = new Map<string, Definition>()
  for (const path of [paths ?? []].flat()) {
    const skipped: string[] = []
    const definitions = (await stat(path)).isDirectory()
      ? await readFolder(path, skipped)
      : await readManifest(path, skipped)
    if (definitions.length === 0)
      throw new Error(`${path} has no ${KIND}${skipped.length > 0 ? `; skipped ${skipped.join('; ')}` : ''}`)
    for (const definition of definitions) {
      const { name, file, object } = definition
      const earlier = byName.get(name)
      if (earlier !== undefined && !equalJson(earlier.object, object))
        skipped.push(`${name} in ${earlier.file} (${file} defines it again)`)
      byName.set(name, definition)
    }
    if (skipped.length > 0) warn(`crds: skipped ${skipped.join('; ')}`)
  }
  return [...byName.values()]
}

/** Like kubectl and envtest, this does not descend into subfolders. */
async function readFolder(folder: string, skipped: string[]): Promise<Definition[]> {
  const definitions: Definition[] = []
  for (const name of (await readdir(folder)).sort()) {
    const path = join(folder, name)
    const entry = await stat(path).catch(() => undefined)
    if (entry?.isDirectory() === true) skipped.push(`${path} (a subfolder: add it to crds to read it)`)
    else if (!MANIFEST_NAME.test(name)) skipped.push(`${path} (its name does not end in .yaml, .yml or .json)`)
    else if (name.startsWith('._')) skipped.push(`${path} (macOS file metadata)`)
    else definitions.push(...(await readManifest(path, skipped)))
  }
  return definitions
}

async function readManifest(file: string, skipped: string[]): Promise<Definition[]> {
  let documents: unknown[]
  try {
    documents = decodeUserFile(await readFile(file))
  } catch (error) {
    throw new Error(`cannot read ${file}: ${(error as Error).message}`, { cause: error })
  }
  const kindOf = (document: unknown): string =>
    isObject(document) && typeof document['kind'] === 'string' ? document['kind'] : 'a document without a kind'
  const others = new Set(documents.map(kindOf).filter((kind) => kind !== KIND))
  if (documents.length === 0) skipped.push(`${file} (empty)`)
  if (others.size > 0) skipped.push(`${[...others].join(', ')} in ${file} (not a ${KIND})`)
  return documents.filter((document) => kindOf(document) === KIND).map((one) => toDefinition(file, one as KubeObject))
}

/** Drops what an API server adds, so that the output of `kubectl get crd -o yaml` can be applied to another cluster. */
function toDefinition(file: string, document: KubeObject): Definition {
  const { status: _, metadata, ...rest } = document
  if (typeof metadata?.name !== 'string') throw new Error(`a ${KIND} in ${file} has no metadata.name`)
  const { name, labels, annotations, finalizers } = metadata
  const kept = {
    name,
    ...(labels && { labels }),
    ...(annotations && { annotations }),
    ...(finalizers && { finalizers }),
  }
  return { file, name, object: { ...rest, metadata: kept } }
}

/** Resolves when the CRDs are served. @throws Error that names the file of a CRD that the cluster rejects */
export async function installDefinitions(
  connection: Connection,
  definitions: readonly Definition[],
  log: { info(message: string): void },
): Promise<void> {
  if (definitions.length === 0) return
  const { customresourcedefinitions: crds } = resources
  const client = new HttpsClient(connection)
  try {
    for (const definition of definitions) {
      const patch = { type: 'apply', body: definition.object, force: true } as const
      await client.patch(crds, definition.name, patch, { fieldManager: 'tenantry' }).catch((error: unknown) => {
        if (!(error instanceof StatusError)) throw error
        throw new StatusError({ ...error.status, message: describeFailure(definition, error.message) })
      })
    }
    const names = definitions.map(({ name }) => name).join(', ')
    const failures = await waitForObjects(client, crds, {}, `${names}: served`, (stored) =>
      findFailures(definitions, stored),
    )
    if (failures.length > 0) throw new Error(failures.join('\n'))
    log.info(`CRDs are served at ${connection.server}: ${names}`)
  } finally {
    await client.close()
  }
}

/** The messages for CRDs whose names conflict with others; `undefined` while a CRD is still pending. */
function findFailures(definitions: readonly Definition[], stored: readonly KubeObject[]): string[] | undefined {
  const failures: string[] = []
  for (const definition of definitions) {
    const object = stored.find(({ metadata }) => metadata.name === definition.name)
    if (object === undefined) return undefined
    if (isTrue(object, 'Established')) continue
    const conditions = (object['status']?.conditions ?? []) as { type: string; status: string; message: string }[]
    const conflict = conditions.find(({ type, status }) => type === 'NamesAccepted' && status === 'False')
    if (conflict === undefined) return undefined
    failures.push(describeFailure(definition, conflict.message))
  }
  return failures
}

const describeFailure = ({ name, file }: Definition, cause: string): string =>
  `cannot install ${KIND} ${name} from ${file}: ${cause}`
