/**
 * Adds and removes the contexts of virtual clusters in the user's kubeconfig. Only contexts that carry Tenantry's mark, or
 * that an earlier version created, are replaced or removed. All other entries are left unchanged.
 */
import { randomBytes, X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, mkdir, open, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ContextSource } from '../../client/connection.ts'
import {
  formatKubeconfig,
  KubeconfigError,
  parseKubeconfig,
  readConfig,
  type Config,
  type Named,
} from '../../client/kubeconfig.ts'
import { decodeText } from '../../machinery/codec/text.ts'
import { subjectOf } from '../../machinery/pki/certificate.ts'
import { CliError, exitCodes } from '../errors.ts'
import { updateYamlText } from './yaml-edit.ts'

/** The virtual cluster that a context points to. */
export interface ContextTarget {
  /** `namespace/name` */
  readonly cluster: string
  readonly uid: string
  /** The kubeconfig and context of its host, with absolute paths. */
  readonly host: ContextSource
}

/** The data that Tenantry stores in the contexts that it creates. */
export interface Mark extends Partial<ContextTarget> {
  /** The context that was current before this one was added. */
  readonly previous?: string
}

export interface Found {
  readonly server: string | undefined
  /** Undefined for a context that an earlier version created. */
  readonly mark: Mark | undefined
}

/** The name is in use by an entry that Tenantry did not create. */
export class ContextTakenError extends CliError {
  constructor(file: string, name: string) {
    const message = `${file} already has a context, cluster or user "${name}" that Tenantry did not create`
    super(message, exitCodes.failed, 'The file is unchanged. Choose another name or another file.')
  }
}

/** The extension of a context that holds its {@link Mark}. */
const EXTENSION_NAME = 'tenantry.dev'
/** The prefix of default context names. */
const DEFAULT_CONTEXT_PREFIX = 'tenantry-'

type Fields = Readonly<Record<string, unknown>>

function findFields(list: Named[] | null | undefined, name: string, part: string): Fields | undefined {
  const found = list?.find((one) => one?.name === name)
  return found === undefined ? undefined : ((found[part] ?? {}) as Fields)
}

/** Returns the mark in a context's fields, or undefined if Tenantry did not create the context. */
export function readMark(context: Fields | undefined): Mark | undefined {
  const extensions = (context?.['extensions'] ?? []) as { readonly name?: string; readonly extension?: Mark }[]
  return extensions.find((one) => one?.name === EXTENSION_NAME)?.extension
}

/** Earlier versions left no mark. Their contexts are recognized by a CA that is named after the cluster. */
function isOurs(config: Config, name: string): boolean {
  const mark = readMark(findFields(config.contexts, name, 'context'))
  return (
    mark !== undefined ||
    (name.startsWith(DEFAULT_CONTEXT_PREFIX) &&
      readCaName(config, name) === `${name.slice(DEFAULT_CONTEXT_PREFIX.length)}-ca`)
  )
}

/** Returns the common name of a cluster's CA. */
function readCaName(config: Config, name: string): string | undefined {
  const data = findFields(config.clusters, name, 'cluster')?.['certificate-authority-data']
  try {
    return subjectOf(new X509Certificate(Buffer.from(data as string, 'base64')).raw).commonName
  } catch {
    return undefined
  }
}

function isNameInUse({ contexts, clusters, users }: Config, name: string): boolean {
  return [contexts, clusters, users].some((list) => list?.some((one) => one?.name === name))
}

/** Whether both files have the same CA for the cluster of that name. Each virtual cluster has its own CA. */
function isSameCluster(one: Config, other: Config, name: string): boolean {
  const [a, b] = [one, other].map(
    (config) => findFields(config.clusters, name, 'cluster')?.['certificate-authority-data'],
  )
  return a !== undefined && a === b
}

function findOwnContext(config: Config, name: string): Found | undefined {
  const server = findFields(config.clusters, name, 'cluster')?.['server']
  const mark = readMark(findFields(config.contexts, name, 'context'))
  return isOurs(config, name) ? { server: typeof server === 'string' ? server : undefined, mark } : undefined
}

/** Returns the context of that name if Tenantry created it. */
export async function readOwnContext(file: string, name: string): Promise<Found | undefined> {
  return existsSync(file) ? findOwnContext(readConfig(await readFile(file), file), name) : undefined
}

/**
 * Whether the file has a context of this name that does not belong to a virtual cluster. `tenantry cluster` writes such
 * contexts too. The output of `connect --print` has no mark, and is recognized by the CA of the virtual cluster `cluster`.
 */
export async function hasForeignContext(file: string, name: string, cluster: string): Promise<boolean> {
  const config = existsSync(file) ? readConfig(await readFile(file), file) : {}
  const fields = findFields(config.contexts, name, 'context')
  if (fields === undefined) return false
  const mark = readMark(fields)
  if (mark !== undefined) return mark.cluster === undefined
  return !isOurs(config, name) && readCaName(config, name) !== `${cluster}-ca`
}

/** Returns the name of the file's current context, and whether "tenantry connect" has added that context. */
export async function readCurrentContext(file: string): Promise<{ name: string | undefined; isVirtual: boolean }> {
  const config = existsSync(file) ? readConfig(await readFile(file), file) : {}
  const name = config['current-context'] || undefined
  const context = name === undefined ? undefined : findOwnContext(config, name)
  // "tenantry cluster" marks its contexts too, but names no virtual cluster in the mark.
  return {
    name,
    isVirtual: context !== undefined && (context.mark === undefined || context.mark.cluster !== undefined),
  }
}

/**
 * Adds the current context of a kubeconfig text to the user's file, under a name, and makes it the current one. Its
 * cluster and user get the same name. The file is replaced at once, with mode 0600, under kubectl's lock.
 *
 * @param destination absent for a cluster that is not a virtual cluster
 * @returns the context that was replaced, if any
 * @throws ContextTakenError, KubeconfigError when either cannot be read, or another program holds the lock
 */
export async function addContext(
  file: string,
  name: string,
  kubeconfig: string,
  destination?: ContextTarget,
): Promise<Found | undefined> {
  const added = parseKubeconfig(kubeconfig)
  if (added.exec !== undefined) throw new KubeconfigError(`${added.exec.label} cannot be merged into another file`)
  const fresh = readConfig(formatKubeconfig(name, added), 'the kubeconfig')
  let before: Found | undefined
  await updateKubeconfig(file, (config) => {
    before = findOwnContext(config, name)
    const known = before !== undefined || isSameCluster(config, fresh, name)
    // A recreated cluster has the same name but new keys.
    const same = destination === undefined && readCaName(config, name) === `${name}-ca`
    if (!known && !same && isNameInUse(config, name)) throw new ContextTakenError(file, name)
    const current = config['current-context']
    const previous = current === name ? before?.mark?.previous : current
    const mark: Mark = { ...destination, ...(previous && { previous }) }
    const context = {
      ...findFields(fresh.contexts, name, 'context'),
      extensions: [{ name: EXTENSION_NAME, extension: mark }],
    }
    const { clusters, users, contexts } = without(config, name)
    return {
      ...config,
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [...clusters, ...fresh.clusters!],
      users: [...users, ...fresh.users!],
      contexts: [...contexts, { name, context }],
      'current-context': name,
    }
  })
  return before
}

/**
 * Removes a context that Tenantry created, with its cluster and user, and restores the previous current context.
 * @param server removes the context only if it still points to this server
 * @returns whether the context was removed
 */
export async function removeContext(file: string, name: string, server?: string): Promise<boolean> {
  const existing = await readOwnContext(file, name)
  if (existing === undefined || (server !== undefined && existing.server !== server)) return false
  let removed = false
  await updateKubeconfig(file, (config) => {
    const last = findOwnContext(config, name)
    if (last === undefined || (server !== undefined && last.server !== server)) return config
    removed = true
    const previous = last.mark?.previous
    const out: Config = { ...config, ...without(config, name) }
    // Contexts that name the removed one as their previous context inherit its previous context.
    out.contexts = out.contexts!.map((one) => {
      const context = (one?.['context'] ?? {}) as Fields
      return readMark(context)?.previous === name ? { ...one, context: withPrevious(context, previous) } : one
    })
    if (out['current-context'] === name)
      out['current-context'] = out.contexts.some((one) => one?.name === previous) ? previous! : ''
    return out
  })
  return removed
}

/** Removes all contexts of a virtual cluster. @returns their names */
export async function removeContextsOf(file: string, uid: string): Promise<string[]> {
  if (!existsSync(file)) return []
  const { contexts } = readConfig(await readFile(file), file)
  const names = (contexts ?? [])
    .filter((one) => readMark(one?.['context'] as Fields)?.uid === uid)
    .map(({ name }) => name)
  for (const name of names) await removeContext(file, name)
  return names
}

function withPrevious(context: Fields, previous: string | undefined): Fields {
  const { previous: _, ...mark } = readMark(context)!
  const others = (context['extensions'] as Named[]).filter((one) => one?.name !== EXTENSION_NAME)
  return {
    ...context,
    extensions: [...others, { name: EXTENSION_NAME, extension: { ...mark, ...(previous && { previous }) } }],
  }
}

function without(config: Config, name: string): Record<'clusters' | 'users' | 'contexts', Named[]> {
  const rest = (list: Named[] | null | undefined) => (list ?? []).filter((one) => one?.name !== name)
  return { clusters: rest(config.clusters), users: rest(config.users), contexts: rest(config.contexts) }
}

async function updateKubeconfig(file: string, edit: (config: Config) => Config): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 })
  const target = existsSync(file) ? await realpath(file) : file
  await runWithLock(`${target}.lock`, async () => {
    const content = existsSync(target) ? await readFile(target) : new Uint8Array()
    const before = readConfig(content, target)
    const after = edit(before)
    if (after === before) return
    const temporary = `${target}.${randomBytes(6).toString('hex')}`
    try {
      await writeFile(temporary, updateYamlText(decodeText(content), after), { mode: 0o600, flag: 'wx' })
      await chmod(temporary, 0o600)
      await rename(temporary, target)
    } finally {
      await rm(temporary, { force: true })
    }
  })
}

/** Runs while holding a lock file, the same one that kubectl uses. */
async function runWithLock(lock: string, run: () => Promise<void>): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      const handle = await open(lock, 'wx', 0o600)
      await handle.close()
      break
    } catch (error) {
      if ((error as { code?: string }).code !== 'EEXIST') throw error
      if (attempt >= 250)
        throw new KubeconfigError(
          `another program holds ${lock}; remove that file if no such program is running`,
          error,
        )
      await delay(20)
    }
  }
  try {
    await run()
  } finally {
    await rm(lock, { force: true })
  }
}
