/** Provides kube-apiserver and kube-controller-manager for child processes, in the layout `DIR/VERSION/PROGRAM`. */
import { constants } from 'node:fs'
import { access, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../../../client/clock.ts'
import type { MissingPrograms } from '../../engine.ts'
import { downloadFile } from './download.ts'

export interface DownloadProgress {
  /** Such as `kube-apiserver v1.36.7`. */
  readonly subject: string
  /** From 0 to 100. Undefined when the download has ended. */
  readonly percent: number | undefined
}

export interface ProgramsOptions {
  readonly directory: string
  /** Where missing programs come from. @default nothing is downloaded */
  readonly downloadUrl?: string | undefined
  readonly onProgress?: ((progress: DownloadProgress) => void) | undefined
  /** @default that of this process */
  readonly platform?: { readonly os: string; readonly arch: string }
}

interface Download {
  progress: string
  readonly failure?: { readonly message: string; readonly until: number }
}

export const RELEASES_URL = 'https://dl.k8s.io/release'
export const RETRY_DOWNLOAD_MS = 60_000
const PROGRAMS = ['kube-apiserver', 'kube-controller-manager']
/** Go's names for the architectures of the releases, by Node's. */
const ARCHITECTURES: Readonly<Record<string, string>> = {
  x64: 'amd64',
  arm64: 'arm64',
  ppc64: 'ppc64le',
  s390x: 's390x',
}
const POLL_MS = 1000
const DIRECTORY_HINT =
  'put both programs into DIR/VERSION/ and set --kubernetes-dir DIR (in the library, kubernetesDir)'

export class Programs {
  readonly #options: ProgramsOptions
  readonly #clock: Pick<Clock, 'after' | 'steady'>
  /** The running, queued and failed downloads, by version. */
  readonly #downloads = new Map<string, Download>()
  readonly #closing = new AbortController()
  #queue: Promise<void> = Promise.resolve()

  constructor(clock: Pick<Clock, 'after' | 'steady'>, options: ProgramsOptions) {
    this.#clock = clock
    this.#options = options
  }

  getDirectory(version: string): string {
    return join(this.#options.directory, version)
  }

  /** Starts the download if it is needed, and never waits for it. Returns undefined if both programs are present. */
  async prepare(version: string): Promise<MissingPrograms | undefined> {
    const {
      directory,
      downloadUrl,
      platform: { os, arch } = { os: process.platform, arch: process.arch },
    } = this.#options
    const missing = await this.#listMissing(version)
    if (missing.length === 0) return undefined
    if (downloadUrl === undefined) {
      const others: string[] = []
      for (const name of await readdir(directory).catch(() => []))
        if (name.startsWith('v1.') && (await this.#listMissing(name)).length === 0) others.push(name)
      const choice = others.length === 0 ? '' : `, or choose one of ${others.toSorted().join(', ')}`
      return toUnavailable(
        `${this.getDirectory(version)} has no executable ${missing.join(' and ')}; add the programs${choice}`,
      )
    }
    if (os !== 'linux' || ARCHITECTURES[arch] === undefined)
      return toUnavailable(
        `Kubernetes publishes no kube-apiserver for ${os}/${arch}; use the own API server or a manager on Linux, or ${DIRECTORY_HINT}`,
      )
    let download = this.#downloads.get(version)
    if (download === undefined || (download.failure?.until ?? Infinity) <= this.#clock.steady())
      download = this.#enqueue(version, `${downloadUrl}/${version}/bin/linux/${ARCHITECTURES[arch]}`)
    if (download.failure !== undefined) return toUnavailable(download.failure.message)
    return { reason: 'Downloading', message: download.progress, recheckMs: POLL_MS }
  }

  /** Cancels the downloads, and resolves when their partial files are removed. */
  close(): Promise<void> {
    this.#closing.abort()
    return this.#queue
  }

  async #listMissing(version: string): Promise<string[]> {
    const check = (name: string): Promise<string[]> =>
      access(join(this.getDirectory(version), name), constants.X_OK).then(
        () => [],
        () => [name],
      )
    return (await Promise.all(PROGRAMS.map(check))).flat()
  }

  #enqueue(version: string, url: string): Download {
    const download = { progress: `downloading Kubernetes ${version}` }
    this.#downloads.set(version, download)
    this.#queue = this.#queue
      .then(() => this.#download(version, url, download))
      .then(
        () => void this.#downloads.delete(version),
        (error: unknown) => {
          const message = `the download of Kubernetes ${version} failed: ${(error as Error).message}. Check the version and the network, or ${DIRECTORY_HINT}`
          this.#downloads.set(version, {
            ...download,
            failure: { message, until: this.#clock.steady() + RETRY_DOWNLOAD_MS },
          })
        },
      )
    return download
  }

  async #download(version: string, url: string, download: Download): Promise<void> {
    const { onProgress } = this.#options
    for (const name of await this.#listMissing(version)) {
      const subject = `${name} ${version}`
      await downloadFile(`${url}/${name}`, join(this.getDirectory(version), name), {
        clock: this.#clock,
        signal: this.#closing.signal,
        onProgress: (percent) => {
          // Each new message costs a write to the host.
          download.progress = `downloading ${subject}: ${percent - (percent % 10)} %`
          onProgress?.({ subject, percent })
        },
      }).finally(() => onProgress?.({ subject, percent: undefined }))
    }
  }
}

const toUnavailable = (message: string): MissingPrograms => ({
  reason: 'VersionUnavailable',
  message,
  recheckMs: RETRY_DOWNLOAD_MS,
})
