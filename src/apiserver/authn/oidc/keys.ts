/** The signing keys of one issuer, fetched through OIDC discovery for the first token and again after key rotation. */
import type { Dialer } from '../../dial/contract.ts'
import { isSigned, readKeySet, type IdToken, type PublicKey } from './signature.ts'
import { parseUntrustedJson } from '../../../machinery/codec/json.ts'

export interface IssuerPlace {
  readonly issuer: string
  /** @default the issuer's `/.well-known/openid-configuration` */
  readonly discoveryUrl?: string
  /** PEM. @default the system's CAs */
  readonly ca?: string
}

const TIMEOUT = 10_000
const MAX_DOCUMENT = 1024 * 1024
/** Minimum milliseconds between key fetches, so that forged tokens with unknown keys cannot flood the issuer. */
const PAUSE = 10_000

export class IssuerKeys {
  readonly #place: IssuerPlace
  readonly #dialer: Pick<Dialer, 'call'>
  readonly #steady: () => number
  #keys: readonly PublicKey[] | undefined
  #fetchedAt = -Infinity
  #fetching: Promise<string | undefined> | undefined
  #problem: string | undefined

  constructor(place: IssuerPlace, dialer: Pick<Dialer, 'call'>, steady: () => number) {
    this.#place = place
    this.#dialer = dialer
    this.#steady = steady
  }

  /** Returns why the signature is invalid, or undefined if it is valid. Synchronous if the key is cached. */
  check(token: IdToken): string | undefined | Promise<string | undefined> {
    if (this.#keys !== undefined && isSigned(token, this.#keys)) return undefined
    return this.#again(token)
  }

  async #again(token: IdToken): Promise<string | undefined> {
    if (this.#fetching === undefined && this.#steady() - this.#fetchedAt >= PAUSE) {
      this.#fetchedAt = this.#steady()
      this.#fetching = this.#fetchKeys().finally(() => (this.#fetching = undefined))
    }
    if (this.#fetching !== undefined) this.#problem = await this.#fetching
    if (this.#keys === undefined) return `fetching keys ${this.#problem ?? 'failed'}`
    return isSigned(token, this.#keys) ? undefined : 'failed to verify signature: failed to verify id token signature'
  }

  /** Fetches the keys. Returns the reason for a failure, or undefined on success. */
  async #fetchKeys(): Promise<string | undefined> {
    const { issuer, discoveryUrl } = this.#place
    try {
      const url = discoveryUrl ?? `${issuer.replace(/\/+$/, '')}/.well-known/openid-configuration`
      const document = parseUntrustedJson(await this.#get(url)) as { issuer?: unknown; jwks_uri?: unknown }
      if (document.issuer !== issuer) {
        return `oidc: issuer URL provided to client (${JSON.stringify(issuer)}) did not match the issuer URL returned by provider (${JSON.stringify(document.issuer ?? '')})`
      }
      const { jwks_uri: keys } = document
      if (typeof keys !== 'string' || !keys.startsWith('https://')) return 'oidc: no https jwks_uri'
      this.#keys = readKeySet(await this.#get(keys))
      return undefined
    } catch (error) {
      return `oidc: ${(error as Error).message}`
    }
  }

  async #get(url: string): Promise<string> {
    const { ca } = this.#place
    const response = await this.#dialer.call({
      destination: { url },
      ...(ca !== undefined && { caBundle: ca }),
      method: 'GET',
      headers: { accept: 'application/json' },
      timeout: TIMEOUT,
      maxResponseBytes: MAX_DOCUMENT,
    })
    if (response.status !== 200) throw new Error(`GET ${url}: ${response.status}`)
    return response.body.toString('utf8')
  }
}
