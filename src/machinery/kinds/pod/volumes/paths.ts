/** Warnings for overlapping file paths within one volume. */
import { MAX_WARNINGS } from '../../../field.ts'
import { goQuote } from '../../../quote.ts'
import { isSet, listOf } from '../../json.ts'
import type { Json } from '../../json.ts'

interface Place {
  readonly path: string
  /** Where it comes from, in projected volumes. */
  readonly source?: () => string
}

/** Adds no more overlaps than a response reports. */
export function volumePathWarnings(volume: Json, out: Set<string>): void {
  const name = (): string => goQuote(volume.name ?? '')
  const warn = (what: string, places: readonly Place[]): void => {
    for (const text of overlaps(places)) {
      if (out.size >= MAX_WARNINGS) return
      out.add(`volume ${name()} (${what}): overlapping paths: ${text}`)
    }
  }
  const { configMap, secret, downwardAPI, projected } = volume
  if (isSet(configMap?.items)) warn(`ConfigMap ${goQuote(configMap.name ?? '')}`, placesOf(configMap.items))
  if (isSet(secret?.items)) warn(`Secret ${goQuote(secret.secretName ?? '')}`, placesOf(secret.items))
  if (isSet(downwardAPI?.items)) warn('DownwardAPI', placesOf(downwardAPI.items))
  if (!isSet(projected)) return
  const places: Place[] = []
  for (const source of listOf(projected.sources)) {
    if (Object.values(source as object).every((value) => !isSet(value))) {
      out.add(`volume ${name()} (Projected) has no sources provided`)
    } else places.push(...projectedPlaces(source))
  }
  warn('Projected', places)
}

const placesOf = (items: Json, source?: Place['source']): Place[] =>
  listOf(items).map((item) => ({ path: String(item.path ?? ''), ...(source !== undefined && { source }) }))

function projectedPlaces(source: Json): Place[] {
  const { configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } = source
  if (isSet(configMap?.items)) return placesOf(configMap.items, () => `ConfigMap ${goQuote(configMap.name ?? '')}`)
  if (isSet(secret?.items)) return placesOf(secret.items, () => `Secret ${goQuote(secret.name ?? '')}`)
  if (isSet(downwardAPI?.items)) return placesOf(downwardAPI.items, () => 'DownwardAPI')
  if (isSet(serviceAccountToken)) return placesOf([serviceAccountToken], () => 'ServiceAccountToken')
  if (isSet(clusterTrustBundle)) {
    const { name, signerName } = clusterTrustBundle
    return placesOf([clusterTrustBundle], () => `ClusterTrustBundle ${goQuote(name ?? signerName ?? '')}`)
  }
  if (!isSet(podCertificate)) return []
  const { certificateChainPath, keyPath, credentialBundlePath } = podCertificate
  return [
    ...(certificateChainPath ? [{ path: certificateChainPath, source: () => 'PodCertificate chain' }] : []),
    ...(keyPath ? [{ path: keyPath, source: () => 'PodCertificate key' }] : []),
    ...(credentialBundlePath ? [{ path: credentialBundlePath, source: () => 'PodCertificate credential bundle' }] : []),
  ]
}

/** Maximum comparisons per volume. Overlaps beyond that are not reported. */
const MAX_PLACES = 1000

/** Yields each pair once: a repeated place is compared only with the places that it has not met yet. */
function* overlaps(places: readonly Place[]): Generator<string> {
  if (places.length < 2) return
  const before: (Place & { compared: number })[] = []
  for (const place of places.slice(0, MAX_PLACES)) {
    const path = place.path.replace(/\/+$/, '')
    if (path === '') continue
    const repeated = before.find((other) => other.path === path && hasSameSource(other, place))
    const own = repeated ?? { ...place, path, compared: 0 }
    for (; own.compared < before.length; own.compared++) {
      const other = before[own.compared]!
      if (isWithin(path, other.path) || isWithin(other.path, path))
        yield `${formatPlace(own)} with ${formatPlace(other)}`
    }
    if (repeated === undefined) before.push(own)
  }
}

const hasSameSource = (a: Place, b: Place): boolean => a.source === b.source || a.source?.() === b.source?.()

const isWithin = (path: string, holder: string): boolean =>
  path.startsWith(holder) && (path.length === holder.length || path[holder.length] === '/')

const formatPlace = ({ path, source }: Place): string =>
  source === undefined ? goQuote(path) : `${goQuote(path)} (${source()})`
