/** Watches one tenant's ClusterTrustBundles for as long as a pod uses any. */
import type { Client, Informer } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import { labelSelectorOf, matchesLabels } from '../../../machinery/selector/labels.ts'
import { parseTrustKey, trustKey, type TrustUse } from './trust-use.ts'
import type { PartialObject } from '../../policy/partial-object.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import type { Pacer } from '../../throttle/pacer.ts'
import { checkTranslatedSize, runTranslation } from '../../translate/budget.ts'

const BUNDLES_COST: Cost = {
  cause: 'merging the bundles of a clusterTrustBundle source in spec.volumes',
  fix: 'select fewer or smaller bundles',
}

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/g
const PEM_LINE_LENGTH = 64

type TrustBundle = PartialObject<{ spec: { signerName?: string; trustBundle?: string } }>

export class TrustBundleWatch {
  readonly #client: Client
  readonly #changed: () => void
  /** Keys of the uses that pods currently need. */
  readonly #uses = new Set<string>()
  #watch: { readonly informer: Informer; readonly end: () => void } | undefined

  /** @param changed called when any bundle changes */
  constructor(client: Client, changed: () => void) {
    this.#client = client
    this.#changed = changed
  }

  wanted(use: TrustUse): boolean {
    return this.#uses.has(trustKey(use))
  }

  /** Records whether any pod needs the use. */
  want(use: TrustUse, wanted: boolean): void {
    if (wanted) this.#uses.add(trustKey(use))
    else this.#uses.delete(trustKey(use))
    if (this.#uses.size === 0) this.stop()
  }

  /** Returns the uses that pods currently need. */
  uses(): TrustUse[] {
    return [...this.#uses].map(parseTrustKey)
  }

  /**
   * Returns the deduplicated certificates for a use, or undefined if no bundle matches and the use is not optional.
   * @throws WorkBudgetError
   */
  async select(use: TrustUse, pacer: Pacer): Promise<string | undefined> {
    const { informer } = (this.#watch ??= this.#startWatch())
    await informer.ready()
    return pacer.run(() => runTranslation(() => selectCertificates(use, informer)))
  }

  stop(): void {
    this.#watch?.end()
    this.#watch = undefined
  }

  #startWatch(): { readonly informer: Informer; readonly end: () => void } {
    const end = new AbortController()
    const informer = this.#client.informer(resources.clustertrustbundles, { signal: end.signal })
    const off = informer.onEvent(() => {
      // Events from the initial list are not changes.
      if (informer.synced) this.#changed()
    })
    return {
      informer,
      end: () => {
        off()
        end.abort()
      },
    }
  }
}

function selectCertificates(use: TrustUse, bundles: Informer): string | undefined {
  const texts = findBundles(use, bundles).map((bundle) => bundle.spec?.trustBundle ?? '')
  if (texts.length === 0) return use.optional ? '' : undefined
  for (const { length } of texts) chargeWork(length, BUNDLES_COST)
  const certificates = mergeCertificates(texts)
  checkTranslatedSize({ clusterTrustBundle: certificates })
  return certificates
}

function findBundles({ name, signer, selector }: TrustUse, bundles: Informer): TrustBundle[] {
  if (name !== undefined) return [bundles.get('', name)].filter((bundle) => bundle !== undefined)
  if (selector === undefined) return []
  const parsed = labelSelectorOf(selector)
  return bundles
    .list()
    .filter(
      ({ spec, metadata }: TrustBundle) =>
        (spec?.signerName ?? '') === signer && matchesLabels(parsed, metadata.labels),
    )
}

/** Concatenates the bundles' certificates, sorted so that the result does not depend on the order of the bundles. */
export function mergeCertificates(bundles: readonly string[]): string {
  const found = new Set<string>()
  for (const bundle of bundles)
    for (const [, body = ''] of bundle.matchAll(PEM_CERTIFICATE))
      found.add(Buffer.from(body, 'base64').toString('base64'))
  return [...found]
    .sort()
    .map((body) => {
      const lines = body.match(new RegExp(`.{1,${PEM_LINE_LENGTH}}`, 'g')) ?? []
      return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n')
    })
    .join('')
}
