/** Reads and writes the committed lists of test names, one name per line. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { KUBERNETES_VERSION } from '../support/kubernetes.ts'

/** The lists in this directory. */
export const lists = {
  /** Tests that need an API server and controllers, but no node. */
  classA: join(import.meta.dirname, 'class-a.txt'),
  /** Tests that need nodes whose pods only report a status, as simulated ones do. */
  classB: join(import.meta.dirname, 'class-b.txt'),
  /** Tests that need nodes that run containers. */
  classC: join(import.meta.dirname, 'class-c.txt'),
  /** Tests that pass and must keep passing. */
  knownGreen: join(import.meta.dirname, 'known-green.txt'),
  /** The same with simulated nodes. */
  knownGreenNodes: join(import.meta.dirname, 'known-green-nodes.txt'),
  /** The same with a real node. */
  knownGreenNode: join(import.meta.dirname, 'known-green-node.txt'),
  /** The same in a virtual cluster on a real node. */
  knownGreenVirtual: join(import.meta.dirname, 'known-green-virtual.txt'),
  /** The same where the tenant is trusted with the node. */
  knownGreenTrusted: join(import.meta.dirname, 'known-green-trusted.txt'),
  /** The same in a virtual cluster with nodes of its own. */
  knownGreenOwn: join(import.meta.dirname, 'known-green-own.txt'),
  /** Tests that pass only for a trusted tenant, each with the reason. */
  redVirtual: join(import.meta.dirname, 'red-virtual.txt'),
  /** Tests of admission webhooks, whose server runs as a local process. All of them pass. */
  webhooks: join(import.meta.dirname, 'webhooks.txt'),
  /** Tests that take minutes on any server: skipped unless requested. */
  slow: join(import.meta.dirname, 'slow.txt'),
}

/**
 * Returns the names in a list, ignoring empty lines and lines that start with `#`.
 * @throws Error if the first line names another Kubernetes version, because test names change between releases
 */
export function parseList(text: string, version = KUBERNETES_VERSION): string[] {
  const of = /^# Kubernetes (v[^\s:]+)/.exec(text)?.[1]
  if (of !== undefined && of !== version)
    throw new Error(`the list is for Kubernetes ${of}, but the suite is for ${version}`)
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
}

export function readList(file: string): string[] {
  try {
    return parseList(readFileSync(file, 'utf8'))
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error })
  }
}

/** A list as it is kept: sorted, every name once. */
export function formatList(names: Iterable<string>, heading: string): string {
  return `# Kubernetes ${KUBERNETES_VERSION}: ${heading}\n${[...new Set(names)].toSorted().join('\n')}\n`
}

/** Returns a deterministic sample of a list's names. */
export function sampleOf(names: readonly string[], count: number, seed?: number): string[] {
  const hash = (name: string) =>
    createHash('sha256')
      .update(`${seed ?? ''}${name}`)
      .digest('hex')
  const chosen = new Set(names.toSorted((a, b) => (hash(a) < hash(b) ? -1 : 1)).slice(0, count))
  return names.filter((name) => chosen.has(name))
}

/** The value of ginkgo's `--focus` that selects exactly these tests. */
export function focusOf(names: readonly string[]): string {
  return `(${names.map((name) => name.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|')})$`
}
