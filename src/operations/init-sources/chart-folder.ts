/** Reads the files of a chart's folder that Helm would load. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { decodeText } from '../../machinery/codec/text.ts'
import { MAX_UNPACKED_BYTES, type Files } from './tar.ts'

const IGNORE_FILE = '.helmignore'
/** Helm never renders hidden files, such as those of editors. */
const DEFAULT_RULE = 'templates/.?*'

type IgnoreRule = (path: string, isFolder: boolean) => boolean

/** Like Helm, this follows symbolic links, and applies only the top chart's `.helmignore`. @throws Error */
export function readChartFolder(root: string): Files {
  const ignoreFile = join(root, IGNORE_FILE)
  const lines = existsSync(ignoreFile) ? decodeText(readFileSync(ignoreFile)).split(/[\r\n]/) : []
  const rules = [...lines, DEFAULT_RULE]
    .map((line) => line.trim())
    .flatMap((line) => (/^[^#]/.test(line) ? parseRule(line) : []))
  const files = new Map<string, Buffer>()
  let totalBytes = 0
  const visit = (folder: string): void => {
    for (const name of readdirSync(join(root, folder))) {
      const path = posix.join(folder, name)
      const stats = statSync(join(root, path))
      if (rules.some((ignores) => ignores(path, stats.isDirectory()))) continue
      if (stats.isDirectory()) visit(path)
      else if (!stats.isFile()) throw new Error(`${path} is not a regular file; list it in ${IGNORE_FILE}`)
      else if ((totalBytes += stats.size) > MAX_UNPACKED_BYTES)
        throw new Error(`the chart has more than ${MAX_UNPACKED_BYTES >> 20} MiB; list large files in ${IGNORE_FILE}`)
      else files.set(path, readFileSync(join(root, path)))
    }
  }
  visit('')
  return files
}

/** Unlike in Git, a rule with `!` ignores everything that it does not match. */
function parseRule(line: string): IgnoreRule {
  if (line.includes('**')) throw new Error(`${IGNORE_FILE} has the rule ${line}, but Helm does not support **; use *`)
  const [, negation, glob = '', slash] = /^(!?)(.*?)(\/?)$/s.exec(line)!
  const pattern = compileGlob(glob.replace(/^\//, ''))
  return (path, isFolder) =>
    (pattern.test(glob.includes('/') ? path : posix.basename(path)) && (isFolder || slash === '')) === (negation === '')
}

/** The syntax of Go's `filepath.Match`. The globs of Node differ: they skip hidden files and expand braces. */
function compileGlob(glob: string): RegExp {
  const escape = (text: string): string => RegExp.escape(text.replace(/^\\/, ''))
  const source = glob.replaceAll(/\[(\^?)((?:\\.|[^\]\\])+)\]|\\.|./gsu, (token, negation: string, set?: string) => {
    if (set !== undefined) return `[${negation}${set.replaceAll(/\\.|[^-]/gsu, escape)}]`
    return { '*': '[^/]*', '?': '[^/]' }[token] ?? escape(token)
  })
  return new RegExp(`^${source}$`, 'u')
}
