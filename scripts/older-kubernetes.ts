/**
 * Downloads older Kubernetes control planes for version-skew tests into the cache of scripts/kubernetes.ts, whose etcd
 * they use. They come from conda-forge, which takes a minute instead of a 15-minute build each.
 *
 * Needs micromamba on PATH. Without it, nothing is fetched and the exit code is 0 (tests report what they skip), or 1
 * with CI=true.
 *
 * Usage: node scripts/older-kubernetes.ts [VERSION …] (default: the versions that the tests need)
 */
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { findControlPlane, kubernetesDir, OLDER_VERSIONS, UPGRADE_VERSIONS } from '../test/support/kubernetes.ts'

const PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']

const wanted = process.argv.length > 2 ? process.argv.slice(2) : [...OLDER_VERSIONS, ...UPGRADE_VERSIONS]
process.exitCode = wanted.every((version) => fetchVersion(version)) ? 0 : 1

/** Returns whether the version is available or not needed. */
function fetchVersion(version: string): boolean {
  const target = join(dirname(kubernetesDir()), version)
  if (findControlPlane(target) !== undefined) return true
  const etcd = join(kubernetesDir(), 'etcd')
  const lacks = (what: string): boolean => {
    process.stderr.write(`older-kubernetes: ${what}: no ${version}\n`)
    return process.env['CI'] !== 'true'
  }
  if (!existsSync(etcd)) return lacks('run scripts/kubernetes.ts first')
  if (spawnSync('micromamba', ['--version']).status !== 0) return lacks('no micromamba on PATH')
  process.stderr.write(`older-kubernetes: fetching ${version} …\n`)
  const root = mkdtempSync(join(tmpdir(), 'tenantry-kubernetes-'))
  const buildDir = join(root, 'made')
  try {
    const args = ['create', '--yes', '--quiet', '--root-prefix', join(root, 'root'), '--prefix', buildDir, '--no-deps']
    const what = ['--channel', 'conda-forge', `kubernetes-server=${version.slice(1)}`]
    if (spawnSync('micromamba', [...args, ...what], { stdio: ['ignore', 2, 2] }).status !== 0) return false
    const partial = join(dirname(target), `.${version}.${process.pid}`)
    mkdirSync(partial, { recursive: true })
    for (const name of PROGRAMS) copyFileSync(join(buildDir, 'bin', name), join(partial, name))
    copyFileSync(etcd, join(partial, 'etcd'))
    rmSync(target, { recursive: true, force: true })
    renameSync(partial, target)
    return true
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}
