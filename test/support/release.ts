/** Local stand-ins for GitHub: a server with the files of a release, and a runner for the Action. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename, join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { gzipSync } from 'node:zlib'
import { load } from 'js-yaml'
import { sha256 } from '../../scripts/image/cache.ts'
import { writeTar } from '../../scripts/image/tar.ts'
import { formatArchiveName, PLATFORMS } from '../../scripts/release/names.ts'
import type { CommandResult } from './kubectl.ts'

const root = join(import.meta.dirname, '../..')

/** The output of scripts/release.ts, which `.ci/release` builds. */
export const RELEASE = process.env['TENANTRY_RELEASE'] ?? ''
export const SKIP_WITHOUT_RELEASE = RELEASE === '' && 'it tests a built release: run ".ci/full release"'

/** Writes a release whose archives contain only a script, which sees its archive's name as `$archive`. */
export function writeSmallRelease(parent: string, version: string, script: string): string {
  const dir = mkdtempSync(join(parent, 'release-'))
  const sums = PLATFORMS.map((platform) => {
    const name = formatArchiveName(version, platform)
    const content = Buffer.from(`#!/bin/sh\narchive=${name}\n${script}\n`)
    const archive = gzipSync(writeTar([{ path: `${name}/bin/tenantry`, mode: 0o755, content }]))
    writeFileSync(join(dir, `${name}.tar.gz`), archive)
    return `${sha256(archive)}  ${name}.tar.gz\n`
  })
  writeFileSync(join(dir, 'SHA256SUMS'), sums.join(''))
  return dir
}

/** Redirects each download once, as GitHub does. */
export async function serveRelease(dir: string): Promise<{ readonly url: string } & Disposable> {
  const server = createServer(({ url = '' }, response) => {
    if (!url.startsWith('/files/')) return void response.writeHead(302, { location: `/files${url}` }).end()
    readFile(join(dir, basename(url))).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, [Symbol.dispose]: () => server.close() }
}

export function execute(program: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<CommandResult> {
  return new Promise((resolve) => {
    execFile(program, args, { env, maxBuffer: 64 << 20 }, (error, stdout, stderr) =>
      resolve({ stdout, stderr, code: error === null ? 0 : Number(error.code) }),
    )
  })
}

/** Runs the step of action.yml against the server at `url`. `path` is the PATH of the job's later steps. */
export async function runAction(
  url: string,
  given: Readonly<Record<string, string>>,
  runner: NodeJS.ProcessEnv,
): Promise<CommandResult & { readonly path: string }> {
  const action = load(readFileSync(join(root, 'action.yml'), 'utf8')) as {
    inputs: Record<string, { default: string }>
    runs: { steps: [{ run: string; env: Record<string, string> }] }
  }
  const unknown = Object.keys(given).find((name) => !(name in action.inputs))
  if (unknown !== undefined) throw new Error(`action.yml has no input "${unknown}"`)
  const inputs = Object.fromEntries(
    Object.entries(action.inputs).map(([name, one]) => [name, given[name] ?? one.default]),
  )
  const [step] = action.runs.steps
  // The expressions of the Action are also valid JavaScript.
  const context = { inputs, github: { action_repository: '' } }
  const own = Object.entries(step.env).map(([name, text]) => [
    name,
    String(runInNewContext(text.slice(3, -2), context)),
  ])
  const temp = runner['RUNNER_TEMP'] ?? join(runner['HOME']!, 'runner')
  mkdirSync(temp, { recursive: true })
  const pathFile = join(temp, 'path')
  writeFileSync(pathFile, '')
  const result = await execute('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', step.run], {
    ...runner,
    ...Object.fromEntries(own),
    TENANTRY_BASE_URL: url,
    RUNNER_TEMP: temp,
    GITHUB_ACTION_PATH: root,
    GITHUB_PATH: pathFile,
  })
  return { ...result, path: `${readFileSync(pathFile, 'utf8').replaceAll('\n', ':')}${runner['PATH']}` }
}
