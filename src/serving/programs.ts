/** Where a manager on the user's machine gets kube-apiserver and kube-controller-manager. */
import { readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  RELEASES_URL,
  type DownloadProgress,
  type ProgramsOptions,
} from '../manager/engines/launchers/child/programs.ts'
import { defaultCacheDir } from '../operations/paths.ts'

const BAR_WIDTH = 20

/** @param directory the value of `--kubernetes-dir`, which turns the download off */
export function choosePrograms(directory: string | undefined, cacheDir = defaultCacheDir()): ProgramsOptions {
  if (directory !== undefined) return { directory: resolve(directory) }
  return {
    directory: join(cacheDir, 'kubernetes'),
    downloadUrl: RELEASES_URL,
    onProgress: printProgress,
  }
}

export const printProgress = (progress: DownloadProgress): void =>
  void process.stderr.write(formatProgress(progress, process.stderr.isTTY))

/** Returns why a folder of programs is of no use. That is no error, because clusters without a version need none. */
export function findDirectoryProblem(directory: string | undefined): string | undefined {
  if (directory === undefined) return undefined
  const consequence =
    'so no cluster with spec.kubernetes.version can start; it needs VERSION/kube-apiserver and VERSION/kube-controller-manager'
  try {
    if (readdirSync(directory).some((name) => name.startsWith('v1.'))) return undefined
    return `${resolve(directory)} has no folder of a version, ${consequence}`
  } catch (error) {
    return `${resolve(directory)} cannot be read (${(error as NodeJS.ErrnoException).code!}), ${consequence}`
  }
}

/** A terminal gets a bar that is redrawn and finally erased. A log gets one line for each program. */
export function formatProgress({ subject, percent }: DownloadProgress, isTerminal: boolean): string {
  if (!isTerminal) return percent === 100 ? `downloaded ${subject}\n` : ''
  if (percent === undefined) return '\r\u001B[K'
  const bar = '#'.repeat(Math.floor((percent * BAR_WIDTH) / 100)).padEnd(BAR_WIDTH)
  return `\rdownloading ${subject} [${bar}] ${percent} %`
}
