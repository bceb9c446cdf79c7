/** Builds the Go programs that tests run into the cache, and rebuilds them when their sources change. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDir, LATER } from './kubernetes.ts'

interface Program {
  /** Directory of the Go module, from the root of the tree. */
  readonly module: string
  /** @default the module itself */
  readonly pkg?: string
  /** Built by the test that needs it, not with the others. @default false */
  readonly late?: boolean
}

export const PROGRAMS = {
  'client-go': { module: 'test/clients/client-go' },
  load: { module: 'bench/client', late: true },
  operator: { module: 'test/clients/operator' },
  'streaming-kubelet': { module: 'test/clients/kubelet' },
  'csi-driver': { module: 'tools/csi', pkg: './driver' },
  'csi-provisioner': {
    module: 'tools/csi',
    pkg: 'github.com/kubernetes-csi/external-provisioner/v6/cmd/csi-provisioner',
  },
  'csi-resizer': { module: 'tools/csi', pkg: 'github.com/kubernetes-csi/external-resizer/v2/cmd/csi-resizer' },
  'csi-snapshotter': {
    module: 'tools/csi',
    pkg: 'github.com/kubernetes-csi/external-snapshotter/v8/cmd/csi-snapshotter',
  },
  'snapshot-controller': {
    module: 'tools/csi',
    pkg: 'github.com/kubernetes-csi/external-snapshotter/v8/cmd/snapshot-controller',
  },
  helm3: { module: 'tools/helm3', pkg: 'helm.sh/helm/v3/cmd/helm' },
  helm4: { module: 'tools/helm4', pkg: 'helm.sh/helm/v4/cmd/helm' },
  'cluster-api': { module: 'tools/cluster-api', pkg: 'sigs.k8s.io/cluster-api/core', late: true },
  clusterctl: { module: 'tools/cluster-api', pkg: 'sigs.k8s.io/cluster-api/cmd/clusterctl', late: true },
  'kustomize-controller': { module: 'tools/flux', pkg: 'github.com/fluxcd/kustomize-controller', late: true },
} as const satisfies Record<string, Program>

export type ProgramName = keyof typeof PROGRAMS

export const earlyPrograms = Object.entries<Program>(PROGRAMS).flatMap(([name, { late }]) =>
  late === true ? [] : [name],
)

export function isProgram(name: string): name is ProgramName {
  return Object.hasOwn(PROGRAMS, name)
}

/** Builds share Go's cache only with equal flags. The linker drops debug information, so the compiler need not write it. */
export const GO_BUILD_FLAGS = ['-trimpath', '-gcflags=all=-dwarf=false']

const root = join(import.meta.dirname, '../..')
const WEEK = 7 * 24 * 3600 * 1000

/**
 * The program, built if it was not built from these sources.
 * @returns undefined without Go, and in `npm test`
 * @throws Error when it does not compile
 */
export function goProgram(name: ProgramName): string | undefined {
  if (LATER !== undefined) return undefined
  const { module, pkg = '.' }: Program = PROGRAMS[name]
  const dir = join(root, module)
  const hash = createHash('sha256')
  for (const file of [...globSync('**/*.go', { cwd: dir }), 'go.mod', 'go.sum'].sort())
    hash.update(file).update(readFileSync(join(dir, file)))
  const cache = join(cacheDir(), 'programs')
  const built = join(cache, `${name}-${hash.digest('hex').slice(0, 16)}`)
  if (existsSync(built)) return built
  if (spawnSync('go', ['version']).status !== 0) return undefined
  process.stderr.write(`programs: building ${name} …\n`)
  mkdirSync(cache, { recursive: true })
  const partial = join(cache, `.${name}.${process.pid}`)
  const go = spawnSync('go', ['build', ...GO_BUILD_FLAGS, '-ldflags', '-s -w', '-o', partial, pkg], {
    cwd: dir,
    encoding: 'utf8',
    env: { ...process.env, CGO_ENABLED: '0', GOFLAGS: '-mod=readonly' },
  })
  if (go.status !== 0) throw new Error(`${module} does not build:\n${go.stderr}`)
  renameSync(partial, built)
  // With an empty cache, a build can take longer than test/run/limit.js allows a test.
  process.emit('test:progress' as never)
  // Other checkouts may still use older builds, so keep those for a while.
  for (const old of globSync(`${name}-*`, { cwd: cache }))
    if (Date.now() - statSync(join(cache, old)).mtimeMs > WEEK) rmSync(join(cache, old))
  return built
}

/** The directory of a module that the one in `from` requires. Programs that are built already may have left no sources. */
export function goModule(name: string, from: string): string {
  const { stdout, stderr, status } = spawnSync('go', ['mod', 'download', '-json', name], {
    cwd: from,
    encoding: 'utf8',
  })
  if (status !== 0) throw new Error(`cannot download the module ${name}: ${stderr}${stdout}`)
  return (JSON.parse(stdout) as { Dir: string }).Dir
}
