/**
 * Adapts the keyspace of a fork before its first start. The store has copied it without the identity, which the first
 * start writes afterwards, so an interrupted adaptation runs again.
 */
import { objectOf } from '../../apiserver/contract.ts'
import { RETAINABLE } from '../../apiserver/cluster-quota/retained.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import { createEncoder, createReencoder } from '../../apiserver/registry/stored.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Entry, Range, Write } from '../../store/contract.ts'
import { WORKLOAD_PREFIXES } from '../storage/workload-readiness.ts'
import { rewriteEntries } from '../storage/batch.ts'
import { relinkBootstrapOwners } from './bootstrap-owners.ts'
import { adaptForRestore, type RestoreMode } from './objects.ts'

const SECRETS = prefixOf('', 'secrets')
const CLAIMS = prefixOf('', 'persistentvolumeclaims')
const BOOTSTRAP_TOKEN_TYPE = 'bootstrap.kubernetes.io/token'
const TOKEN_TYPES = [BOOTSTRAP_TOKEN_TYPE, 'kubernetes.io/service-account-token']

/** `adaptEntry` changes no other object, and decoding them all would take longer than the copy. */
const PREFIXES = [
  prefixOf('', 'pods'),
  prefixOf('', 'services'),
  SECRETS,
  CLAIMS,
  ...WORKLOAD_PREFIXES,
  ...RETAINABLE.map(({ group, volumes }) => prefixOf(group, volumes)),
]

export async function adaptFork(
  range: Range,
  services: Pick<RestoreMode, 'hostedServices' | 'ownsServiceCidr'>,
): Promise<void> {
  const mode: RestoreMode = { copy: true, newVolumes: true, running: false, ...services }
  for (const prefix of PREFIXES) await rewriteEntries(range, prefix, (entry) => adaptEntry(entry, mode))
  await relinkBootstrapOwners(range)
}

function adaptEntry(entry: Entry, mode: RestoreMode): Write | undefined {
  const { key, bytes } = entry
  if (key.startsWith(SECRETS) && !TOKEN_TYPES.some((type) => bytes.includes(type))) return undefined
  const saved = objectOf(entry)
  const isBootstrapToken = key.startsWith(SECRETS) && saved['type'] === BOOTSTRAP_TOKEN_TYPE
  const object = key.startsWith(CLAIMS) ? withoutUsedSource(saved) : saved
  const adapted = isBootstrapToken ? null : adaptForRestore({ key, bytes, object }, () => undefined, mode)
  if (adapted === saved) return undefined
  if (adapted === null) return { type: 'delete', key, encode: createReencoder(saved) }
  // The encoder sets the resourceVersion, and the decoded object is shared with readers.
  return { type: 'put', key, encode: createEncoder({ ...adapted, metadata: { ...adapted.metadata } }) }
}

/** The snapshot that a bound claim was filled from belongs to the source, and a source claim may be gone. */
function withoutUsedSource(claim: KubeObject): KubeObject {
  const { dataSource, dataSourceRef, ...spec } = claim['spec']
  const { kind } = dataSourceRef ?? dataSource ?? {}
  const isUsed = spec.volumeName !== undefined && (kind === 'VolumeSnapshot' || kind === 'PersistentVolumeClaim')
  return isUsed ? { ...claim, spec } : claim
}
