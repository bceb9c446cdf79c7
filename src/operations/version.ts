/** Which version and build of Tenantry this is, and which version the managers of a host have. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { isClone, locatePackageFile, readBuildInfo } from '../build/info.ts'
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { parseJson } from '../machinery/codec/json.ts'
import { MANAGER_LEASE_NAME, VERSION_ANNOTATION, type Lease } from '../manager/leader-election/elector.ts'
import { isLeaseActive } from './manager-liveness.ts'

export function readOwnVersion(): string {
  return (parseJson(readFileSync(locatePackageFile('package.json'), 'utf8')) as { version: string }).version
}

export function readOwnCommit(): string | undefined {
  if (!isClone()) return readBuildInfo().commit
  // Without this check, git would report the commit of an enclosing repository.
  if (!existsSync(locatePackageFile('.git'))) return undefined
  const args = ['describe', '--always', '--abbrev=40', '--exclude=*', '--dirty=-changed']
  const { status, stdout } = spawnSync('git', args, { cwd: locatePackageFile(''), encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}

/** Returns the distinct versions of the running managers. A manager that reports no version counts as `unknown`. */
export async function listManagerVersions(host: Client, signal: AbortSignal, now = Date.now()): Promise<string[]> {
  const query = { fieldSelector: `metadata.name=${MANAGER_LEASE_NAME}`, signal }
  const { items } = await host.list<Lease>(resources.leases, query)
  const active = items.filter((lease) => isLeaseActive(lease, now))
  return [...new Set(active.map(({ metadata }) => metadata.annotations?.[VERSION_ANNOTATION] ?? 'unknown'))]
}
