/** The commands that users run with each install manifest, and the output that they observe. */
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KubeObject } from '../../../src/machinery/object.ts'
import { eventually } from '../../support/eventually.ts'
import type { Kubectl } from '../../support/kubectl.ts'

/** Files in this directory, in the order in which they are installed; `gitops` is a folder for kustomize. */
export const PROJECTS = [
  'certificates',
  'delivery',
  'monitoring',
  'ingress',
  'mesh',
  'policies',
  'database',
  'serverless',
  'gitops',
  'metrics',
] as const

/** A long timeout, for a hundred objects at a time on a busy machine. */
const PATIENT = { timeout: 600_000 }

type Project = (typeof PROJECTS)[number]

const named = (name: Project, dir: string): string =>
  name === 'gitops' ? `-k ${dir}/gitops` : `-f ${dir}/${name}.yaml`

/** kubectl arguments for all projects, as two commands: kubectl takes either files or one kustomize directory. */
function together(dir: string): readonly string[] {
  const files = PROJECTS.filter((name) => name !== 'gitops').map((name) => named(name, dir))
  return [files.join(' '), named('gitops', dir)]
}

/** Installs and removes the projects on one server, as one user. */
export class ProjectRunner implements Disposable {
  readonly #kubectl: Kubectl
  readonly #manifests = import.meta.dirname
  /** The same manifests of the next version. */
  readonly #upgraded = mkdtempSync(join(tmpdir(), 'tenantry-projects-'))
  /** kubectl's output lines, by step. */
  readonly outputs = new Map<string, readonly string[]>()

  constructor(kubectl: Kubectl) {
    this.#kubectl = kubectl
    cpSync(this.#manifests, this.#upgraded, { recursive: true })
    for (const file of globSync('**/*.yaml', { cwd: this.#upgraded })) {
      const path = join(this.#upgraded, file)
      writeFileSync(path, readFileSync(path, 'utf8').replaceAll('1.0.0', '1.1.0'))
    }
  }

  /** Applies each project, reapplies all of them, and then upgrades all to the next version. */
  async install(): Promise<void> {
    // Kinds that a file defines itself are not known yet.
    for (const name of PROJECTS) {
      const apply = name === 'monitoring' ? 'apply --server-side' : 'apply'
      await this.#run(name, `${apply} ${named(name, this.#manifests)}`)
    }
    await this.#settle()
    for (const words of together(this.#manifests)) await this.#run(`again ${words}`, `apply ${words}`)
    // Wait, or the controllers could skip a version that is replaced before they observe it.
    await this.#observed()
    for (const words of together(this.#upgraded)) await this.#run(`upgrade ${words}`, `apply --server-side ${words}`)
  }

  /** Waits until discovery has caught up: new APIs are served, and unavailable ones are marked as such. */
  async #settle(): Promise<void> {
    await this.#kubectl.run('wait --for=condition=Established crd --all --timeout=300s')
    const kinds = (await this.#kubectl.run('get crd -o jsonpath={.items[*].metadata.name}')).replaceAll(' ', ',')
    await eventually('all kinds are served', async () => (await this.#kubectl.try(`get ${kinds} -A`)).code === 0)
    await this.#kubectl.run(
      'wait --for=condition=Available=False apiservice/v1beta1.measures.example.com --timeout=300s',
    )
  }

  async #observed(): Promise<void> {
    await eventually('controllers have observed the current generations', async () => {
      const text = await this.#kubectl.run('get deployments,statefulsets,daemonsets -A -o json')
      const { items } = JSON.parse(text) as { items: readonly KubeObject[] }
      return items.every(({ metadata, status }) => status?.observedGeneration === metadata.generation)
    })
  }

  /** Returns the projects' stored objects, without the fields that differ between servers. */
  async objects(): Promise<readonly object[]> {
    const found: object[] = []
    for (const words of together(this.#manifests)) {
      const { stdout } = await this.#kubectl.try(
        `get --ignore-not-found --show-managed-fields -o json ${words}`,
        PATIENT,
      )
      if (stdout !== '') found.push(...(JSON.parse(stdout, steady) as { items: object[] }).items)
    }
    return found
  }

  /** Deletes everything. kubectl's output for an object depends on how far its namespace's deletion has progressed. */
  async remove(): Promise<void> {
    // Namespace deletion blocks while an APIService is registered but unavailable.
    await this.#kubectl.run(`delete ${named('metrics', this.#manifests)}`, PATIENT)
    const all = together(this.#manifests)
    await Promise.all(all.map((words) => this.#kubectl.try(`delete --ignore-not-found ${words}`, PATIENT)))
  }

  async #run(step: string, words: string): Promise<void> {
    const { stdout, stderr } = await this.#kubectl.try(words, PATIENT)
    const plain = (text: string) =>
      text.replaceAll(this.#manifests, '').replaceAll(this.#upgraded, '').replaceAll(LOGGED, '')
    const lines = plain(`${stdout}${stderr}`).replaceAll(UID, 'UID').trimEnd().split('\n')
    this.outputs.set(plain(step), lines)
  }

  [Symbol.dispose](): void {
    rmSync(this.#upgraded, { recursive: true, force: true })
  }
}

/** kubectl's own log lines, which contain a timestamp and a PID. */
const LOGGED = /^[EWI]\d{4} \d\d:\d\d:\d\d\..*\n/gm
const UID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/
/** The hash suffix of ReplicaSet and ControllerRevision names. */
const HASH = /-[bcdf-hj-np-tv-xz2-9]{7,10}(?="|$)/
const OWN = new Set(['resourceVersion', 'clusterIP', 'clusterIPs', 'nodePort', 'healthCheckNodePort'])

/**
 * A Deployment's condition while its new ReplicaSet scales up: created, found after a conflict, or progressing if the
 * controller saw an intermediate count. Which one appears depends on timing on every server.
 */
const IN_PROGRESS =
  /"message":"((Created|Found) new replica set \\"[^"]*"|ReplicaSet \\"[^"]*" is progressing\.)","reason":"(NewReplicaSetCreated|FoundNewReplicaSet|ReplicaSetUpdated)"/
const IN_PROGRESS_TEXT = '"reason":"UNDER-WAY"'

/** Reduces a JSON value to the part that is the same on every server. */
function steady(key: string, value: unknown): unknown {
  if (OWN.has(key)) return undefined
  if (typeof value === 'string') return value.replace(UID, 'UID').replace(TIME, 'TIME').replace(HASH, '-HASH')
  if ((key !== 'managedFields' && key !== 'conditions') || !Array.isArray(value)) return value
  // Entries are ordered by time, and the order in which controllers write the status varies.
  const entries = (value as { subresource?: string }[]).filter(({ subresource }) => subresource !== 'status')
  return entries.map((entry) => JSON.stringify(entry).replace(IN_PROGRESS, IN_PROGRESS_TEXT)).toSorted()
}
