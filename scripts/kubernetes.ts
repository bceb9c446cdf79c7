/**
 * Builds the real Kubernetes programs that the tests and benchmarks run against, from their Go modules
 * (tools/kubernetes pins them), into a cache outside the repository.
 *
 *   node scripts/kubernetes.ts [PROGRAM …]      builds all programs if none is named
 *
 * The script also builds the clients that the tests use: helm and the Go programs of test/clients.
 *
 * Requires Go on PATH. Without Go, the script builds nothing and exits with 0 (tests report skips), or 1 if CI=true.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { buildPause, buildShell } from './kubernetes/c-programs.ts'
import { KUBERNETES_VERSION, kubernetesDir } from '../test/support/kubernetes.ts'
import { earlyPrograms, GO_BUILD_FLAGS, goProgram, isProgram } from '../test/support/programs.ts'

interface Build {
  /** The Go module that pins it, a folder of tools/. @default 'kubernetes' */
  readonly module?: string
  readonly pkg: string
  readonly tags?: string
  /** Needs a C compiler. @default false */
  readonly cgo?: boolean
}

const PLUGINS = 'github.com/containernetworking/plugins/plugins'

/** Without file systems that need C libraries. */
function containerd(name: string): Build {
  const pkg = `github.com/containerd/containerd/v2/cmd/${name}`
  return { module: 'containerd', pkg, tags: 'no_btrfs no_devmapper no_zfs' }
}

const BUILDS: Record<string, Build> = {
  kubectl: { pkg: 'k8s.io/kubernetes/cmd/kubectl' },
  'kube-apiserver': { pkg: 'k8s.io/kubernetes/cmd/kube-apiserver' },
  'kube-controller-manager': { pkg: 'k8s.io/kubernetes/cmd/kube-controller-manager' },
  'kube-scheduler': { pkg: 'k8s.io/kubernetes/cmd/kube-scheduler' },
  etcd: { pkg: 'go.etcd.io/etcd/server/v3' },
  kubelet: { pkg: 'k8s.io/kubernetes/cmd/kubelet' },
  kubeadm: { pkg: 'k8s.io/kubernetes/cmd/kubeadm' },
  'kube-proxy': { pkg: 'k8s.io/kubernetes/cmd/kube-proxy' },
  containerd: containerd('containerd'),
  'containerd-shim-runc-v2': containerd('containerd-shim-runc-v2'),
  ctr: containerd('ctr'),
  runc: { pkg: 'github.com/opencontainers/runc', tags: 'seccomp', cgo: true },
  bridge: { pkg: `${PLUGINS}/main/bridge` },
  loopback: { pkg: `${PLUGINS}/main/loopback` },
  'host-local': { pkg: `${PLUGINS}/ipam/host-local` },
  portmap: { pkg: `${PLUGINS}/meta/portmap` },
  'cluster-dns': { pkg: './coredns' },
  agnhost: { pkg: 'k8s.io/kubernetes/test/images/agnhost' },
  nonewprivs: { pkg: 'k8s.io/kubernetes/test/images/nonewprivs' },
  'e2e.test': { pkg: 'k8s.io/kubernetes/test/e2e' },
  'sample-apiserver': { pkg: 'k8s.io/sample-apiserver' },
  ginkgo: { pkg: 'github.com/onsi/ginkgo/v2/ginkgo' },
  webhook: { pkg: './webhook' },
  'kube-router': { module: 'kube-router', pkg: 'github.com/cloudnativelabs/kube-router/v2/cmd/kube-router' },
  'local-path-provisioner': { module: 'local-path', pkg: 'github.com/rancher/local-path-provisioner' },
}

const [major, minor] = KUBERNETES_VERSION.slice(1).split('.') as [string, string]
const LDFLAGS = [
  '-s',
  '-w',
  `-X k8s.io/component-base/version.gitVersion=${KUBERNETES_VERSION}`,
  `-X k8s.io/component-base/version.gitMajor=${major}`,
  `-X k8s.io/component-base/version.gitMinor=${minor}`,
  '-X k8s.io/component-base/version.gitTreeState=clean',
  `-X k8s.io/client-go/pkg/version.gitVersion=${KUBERNETES_VERSION}`,
].join(' ')

/** The programs written in C that the images of a real node need. */
const C_BUILDS: Record<string, (out: string) => boolean> = {
  pause: (out) => buildPause(join(TOOLS, 'kubernetes'), out),
  sh: buildShell,
}
const TOOLS = join(import.meta.dirname, '../tools')

const wanted =
  process.argv.length > 2 ? process.argv.slice(2) : [...Object.keys(BUILDS), ...Object.keys(C_BUILDS), ...earlyPrograms]
const target = kubernetesDir()
const missing = wanted.filter((name) => !isProgram(name) && !existsSync(join(target, name)))
const code = missing.length > 0 ? build(missing) : 0
if (code === 0) for (const name of wanted.filter(isProgram)) goProgram(name)
process.exitCode = code

function build(names: readonly string[]): number {
  if (spawnSync('go', ['version']).status !== 0) {
    process.stderr.write(`kubernetes: no Go on PATH, ${names.join(', ')} not built\n`)
    return process.env['CI'] === 'true' ? 1 : 0
  }
  mkdirSync(target, { recursive: true })
  for (const name of names) {
    const build = BUILDS[name]
    if (build === undefined && !Object.hasOwn(C_BUILDS, name)) {
      const all = [...Object.keys(BUILDS), ...Object.keys(C_BUILDS)]
      process.stderr.write(`kubernetes: no program ${name}; there are ${all.join(', ')}\n`)
      return 2
    }
    process.stderr.write(`kubernetes: building ${name} ${KUBERNETES_VERSION} (once; minutes on a cold cache) …\n`)
    const partial = join(target, `.${name}.${process.pid}`)
    const done = build === undefined ? C_BUILDS[name]!(partial) : compile(name, build, partial)
    if (!done) return 1
    renameSync(partial, join(target, name))
  }
  return 0
}

function compile(name: string, { module = 'kubernetes', pkg, tags = '', cgo = false }: Build, out: string): boolean {
  // Vet would run over every dependency of the suite.
  const how = name.endsWith('.test') ? ['test', '-c', '-vet=off'] : ['build']
  const go = spawnSync('go', [...how, ...GO_BUILD_FLAGS, '-tags', tags, '-ldflags', LDFLAGS, '-o', out, pkg], {
    cwd: join(TOOLS, module),
    stdio: ['ignore', 2, 2],
    env: { ...process.env, CGO_ENABLED: cgo ? '1' : '0', GOFLAGS: '-mod=readonly' },
  })
  return go.status === 0
}
