/**
 * Distributed claims (OpenID Connect Core 1.0, section 5.6.2). If a user has too many groups for a token, the token
 * names an endpoint that returns the groups in a second token.
 */
import { isObject } from '../../../machinery/json-value.ts'
import type { Dialer } from '../../dial/contract.ts'
import { IssuerKeys } from './keys.ts'
import { isKnownAlgorithm, parseIdToken } from './signature.ts'
import { audienceProblem, issuerOf, timeProblem } from './token-claims.ts'

export interface DistributedOptions {
  /** The name of the claim that may be distributed. */
  readonly claim: string
  /** The endpoint's token must match one of these audiences. */
  readonly audiences: readonly string[]
  /** PEM. @default the system's CAs */
  readonly ca?: string
  readonly dialer: Pick<Dialer, 'call'>
  /** Milliseconds since the epoch. */
  now(): number
  /** Monotonic milliseconds. */
  steady(): number
}

type Claims = Readonly<Record<string, unknown>>

const TIMEOUT = 10_000
/** Maximum size of an endpoint's token in bytes. */
const MAX_TOKEN = 1024 * 1024
/** Maximum number of issuers whose keys are cached. */
const MAX_ISSUERS = 16

/** The claim source that the token names. */
interface Source {
  readonly endpoint: string
  readonly accessToken: string
}

export class DistributedClaim {
  readonly #options: DistributedOptions
  /** Ordered from least to most recently used. */
  readonly #issuers = new Map<string, IssuerKeys>()

  constructor(options: DistributedOptions) {
    this.#options = options
  }

  /**
   * Returns the claims with the distributed claim resolved. If the claim is not distributed, returns the same object
   * synchronously.
   * @throws Error with upstream's message
   */
  expand(claims: Claims): Claims | Promise<Claims> {
    const source = this.#source(claims)
    return source === undefined ? claims : this.#fetch(source, claims)
  }

  #source(claims: Claims): Source | undefined {
    const { claim } = this.#options
    if (Object.hasOwn(claims, claim) || !Object.hasOwn(claims, '_claim_names')) return undefined
    const names = claims['_claim_names']
    if (!isObject(names) || !Object.values(names).every((each) => typeof each === 'string' || each === null))
      throw new Error('oidc: error parsing distributed claim names: json: cannot unmarshal into map[string]string')
    if (!Object.hasOwn(claims, '_claim_sources')) throw new Error('oidc: no claim sources')
    const sources = claims['_claim_sources']
    if (!isObject(sources)) throw new Error('oidc: could not parse claim sources: json: cannot unmarshal')
    if (!Object.hasOwn(names, claim)) return undefined
    const named = names[claim]
    const name = typeof named === 'string' ? named : ''
    if (!Object.hasOwn(sources, name))
      throw new Error(`id token _claim_names contained a source ${name} missing in _claims_sources`)
    const source = sources[name]
    if (!isObject(source)) throw new Error('oidc: could not parse claim sources: json: cannot unmarshal')
    const { endpoint = '', access_token: accessToken = '' } = source
    if (typeof endpoint !== 'string' || typeof accessToken !== 'string')
      throw new Error('oidc: could not parse claim sources: json: cannot unmarshal into Go value of type string')
    // A source without an endpoint may be an aggregated claim, which is ignored.
    return endpoint === '' ? undefined : { endpoint, accessToken }
  }

  async #fetch({ endpoint, accessToken }: Source, claims: Claims): Promise<Claims> {
    const { claim, audiences, now } = this.#options
    const text = await this.#get(endpoint, accessToken).catch((error: unknown) => {
      throw new Error(`while getting distributed claim ${JSON.stringify(claim)}: ${(error as Error).message}`, {
        cause: error,
      })
    })
    const token = parseIdToken(text.trim())
    if (token === undefined) {
      throw new Error(
        `getting untrusted issuer from endpoint ${endpoint} failed for claim ${JSON.stringify(claim)}: malformed token`,
      )
    }
    const problem = isKnownAlgorithm(token.algorithm)
      ? await this.#keysOf(issuerOf(token.claims)).check(token)
      : `oidc: malformed jwt: unexpected signature algorithm ${JSON.stringify(token.algorithm)}`
    const wrong = problem ?? timeProblem(token.claims, now() / 1000) ?? audienceProblem(token.claims, audiences)
    if (wrong !== undefined) throw new Error(`verify distributed claim token: ${wrong}`)
    if (!Object.hasOwn(token.claims, claim)) {
      throw new Error(
        `jwt returned by distributed claim endpoint ${JSON.stringify(endpoint)} did not contain claim: ${claim}`,
      )
    }
    return { ...claims, [claim]: token.claims[claim] }
  }

  async #get(url: string, accessToken: string): Promise<string> {
    const { dialer, ca } = this.#options
    if (!URL.canParse(url)) throw new Error(`Get ${JSON.stringify(url)}: unsupported protocol scheme ""`)
    const response = await dialer.call({
      destination: { url },
      ...(ca !== undefined && { caBundle: ca }),
      method: 'GET',
      query: new URL(url).search.slice(1),
      headers: accessToken === '' ? {} : { authorization: `Bearer ${accessToken.replaceAll(/[^\x20-\x7e]/g, '')}` },
      timeout: TIMEOUT,
      maxResponseBytes: MAX_TOKEN,
    })
    if (response.status < 200 || response.status > 226)
      throw new Error(`error while getting distributed claim JWT: ${response.status}`)
    return response.body.toString('utf8')
  }

  #keysOf(issuer: string): IssuerKeys {
    const { dialer, ca, steady } = this.#options
    let keys = this.#issuers.get(issuer)
    this.#issuers.delete(issuer)
    keys ??= new IssuerKeys({ issuer, ...(ca !== undefined && { ca }) }, dialer, steady)
    if (this.#issuers.size >= MAX_ISSUERS) this.#issuers.delete(this.#issuers.keys().next().value!)
    this.#issuers.set(issuer, keys)
    return keys
  }
}
