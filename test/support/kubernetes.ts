/** Locates the real Kubernetes binaries, and skips tests when they are missing. */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'

export const KUBERNETES_VERSION = 'v1.37.1'
/** Kubernetes versions for older hosts. scripts/older-kubernetes.ts fetches them. */
export const OLDER_VERSIONS = ['v1.31.4', 'v1.34.3'] as const
/** Two consecutive minor versions, for upgrades. The same script fetches them. */
export const UPGRADE_VERSIONS = ['v1.33.4', OLDER_VERSIONS[1]] as const

/** True in `npm test`, which uses none of these programs except kubectl, so that it behaves the same everywhere. */
const quick = process.env['TENANTRY_TESTS'] === 'quick'

/** The programs that `npm test` uses if they are installed. */
const EVERYWHERE: ReadonlySet<string> = new Set(['kubectl', 'Chromium'])

/** Why a test that needs a program is skipped there. */
export const LATER = quick ? 'what needs programs of Kubernetes is part of "npm run test:all"' : undefined

/** Where built programs are kept, outside the tree. */
export function cacheDir(): string {
  return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'tenantry')
}

/** The cache that scripts/kubernetes.ts fills. */
export function kubernetesDir(): string {
  return join(cacheDir(), 'kubernetes', KUBERNETES_VERSION)
}

/** The built kubectl, else one on PATH of the same minor version. */
export function findKubectl(): string | undefined {
  const built = join(kubernetesDir(), 'kubectl')
  if (existsSync(built)) return built
  for (const dir of (process.env['PATH'] ?? '').split(delimiter)) {
    const candidate = join(dir, 'kubectl')
    if (!existsSync(candidate)) continue
    const { stdout } = spawnSync(candidate, ['version', '--client', '-o', 'json'], { encoding: 'utf8' })
    if (new RegExp(`"gitVersion": "${KUBERNETES_VERSION.split('.').slice(0, 2).join('\\.')}\\.`).test(stdout ?? ''))
      return candidate
  }
  return undefined
}

/** The directory with a whole real control plane, if it was built. */
export function findControlPlane(dir = kubernetesDir()): string | undefined {
  if (quick) return undefined
  const programs = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler']
  return programs.every((name) => existsSync(join(dir, name))) ? dir : undefined
}

/** The fetched control plane of an older version. */
export function olderControlPlane(version: (typeof OLDER_VERSIONS)[number]): string | undefined {
  return findControlPlane(join(cacheDir(), 'kubernetes', version))
}

/** The oldest and the newest version of `spec.kubernetes`. */
export const UPSTREAM_VERSIONS = [OLDER_VERSIONS[0], KUBERNETES_VERSION] as const

/** The directory with kube-apiserver and kube-controller-manager of a version. */
export const findUpstream = (version: string): string | undefined =>
  findControlPlane(join(cacheDir(), 'kubernetes', version))

/** Returns the version and directory of each other control plane in the cache. */
export function otherControlPlanes(): readonly (readonly [version: string, dir: string])[] {
  const all = join(cacheDir(), 'kubernetes')
  return globSync('v*', { cwd: all })
    .filter((version) => version !== KUBERNETES_VERSION && findControlPlane(join(all, version)) !== undefined)
    .toSorted()
    .map((version) => [version, join(all, version)])
}

/**
 * The `skip` option of a test that needs a program: `false` if it is installed, otherwise the reason.
 * @param install how to get the program
 * @default building it
 * @throws Error with CI=true, where nothing is skipped silently
 */
export function skipWithout(
  found: string | undefined,
  what: string,
  install = 'run "node bin/run.js scripts/kubernetes.ts" (needs Go)',
): string | false {
  if (found !== undefined) return false
  if (LATER !== undefined && !EVERYWHERE.has(what)) return LATER
  const reason = `${what} is missing: ${install}`
  if (process.env['CI'] === 'true') throw new Error(reason)
  return reason
}

/** The `skip` option of a test that needs the programs of {@link UPGRADE_VERSIONS}. */
export const skipWithoutUpgrade = (): string | false =>
  UPGRADE_VERSIONS.map((version) =>
    skipWithout(findUpstream(version), `Kubernetes ${version}`, 'run "node scripts/older-kubernetes.ts"'),
  ).find(Boolean) ?? false

/** The `skip` option of a control test, which repeats a test on real Kubernetes to show that the test is correct. */
export function skipControl(found: string | undefined, what: string): string | false {
  if (process.env['TENANTRY_CONTROLS'] === 'all') return skipWithout(found, what)
  return LATER ?? 'a control on real Kubernetes: TENANTRY_CONTROLS=all runs it, as .ci/full or .ci/long does'
}

/** The option `skip` of a slow test that repeats a test of the gate with another client or setting. */
export const SKIP_VARIANT: string | false =
  process.env['TENANTRY_CONTROLS'] !== 'all' &&
  'a variant of another test: TENANTRY_CONTROLS=all runs it, as .ci/full or .ci/long does'
