/** Finds the sources of the Go modules of a Kubernetes release. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const PINS = fileURLToPath(new URL('../../tools/generate', import.meta.url))

/** A release, and the folder of each of its modules. */
export interface Modules {
  /** `v1.37.1` */
  readonly version: string
  readonly api: string
  readonly apimachinery: string
  readonly apiextensions: string
  /** The path of the module with the CRD types, which is `k8s.io/apiextensions-api` since 1.38. */
  readonly apiextensionsPath: string
  readonly aggregator: string
  readonly podSecurity: string
  readonly kubernetes: string
}

/** The output of `go mod download -json` for one module. */
interface Download {
  readonly Path: string
  readonly Version: string
  readonly Dir?: string
  readonly Sum?: string
  readonly Error?: string
}

/**
 * Returns the modules of a release, and downloads those that the module cache lacks.
 * @param version such as `v1.38.0-rc.0`; by default the release that tools/generate pins
 * @throws Error when Go is not installed or a download fails
 */
export function findModules(version?: string): Modules {
  const release = version ?? /^\s*k8s\.io\/kubernetes (\S+)/m.exec(readFileSync(join(PINS, 'go.mod'), 'utf8'))![1]!
  // In tools/generate, Go verifies the modules against go.sum.
  const cwd = version === undefined ? PINS : tmpdir()
  const [kubernetes] = download([`k8s.io/kubernetes@${release}`], cwd) as [string]
  const hasOwnModule = readFileSync(join(kubernetes, 'go.mod'), 'utf8').includes('k8s.io/apiextensions-api ')
  const apiextensionsPath = hasOwnModule ? 'k8s.io/apiextensions-api' : 'k8s.io/apiextensions-apiserver'
  const paths = [
    'k8s.io/api',
    'k8s.io/apimachinery',
    apiextensionsPath,
    'k8s.io/kube-aggregator',
    'k8s.io/pod-security-admission',
  ]
  const [api, apimachinery, apiextensions, aggregator, podSecurity] = download(
    paths.map((path) => `${path}@${release.replace('v1.', 'v0.')}`),
    cwd,
  ) as [string, string, string, string, string]
  return { version: release, api, apimachinery, apiextensions, apiextensionsPath, aggregator, podSecurity, kubernetes }
}

/** Returns the folder of each `PATH@VERSION`. */
function download(modules: readonly string[], cwd: string): string[] {
  const { stdout, stderr } = runGo(['mod', 'download', '-json', ...modules], cwd)
  const results = stdout.split(/^(?=\{)/m).flatMap((text) => (text === '' ? [] : [JSON.parse(text) as Download]))
  return modules.map((module) => {
    const result = results.find(({ Path, Version }) => `${Path}@${Version}` === module)
    if (result?.Dir !== undefined) return result.Dir
    // Go downloads and verifies a module that it is too old to compile, but omits the folder. The sources are only read.
    if (result?.Sum !== undefined && result.Error?.includes('requires go >=') === true) {
      const folder = join(runGo(['env', 'GOMODCACHE'], cwd).stdout.trim(), module)
      if (existsSync(folder)) return folder
    }
    throw new Error(`cannot download the Go module ${module}: ${result?.Error ?? stderr.trim()}`)
  })
}

function runGo(args: readonly string[], cwd: string): { stdout: string; stderr: string } {
  const result = spawnSync('go', args, { cwd, encoding: 'utf8' })
  if (result.error !== undefined) throw result.error
  return result
}
