/** Issues and authenticates the service account tokens of one cluster. */
import { createHash } from 'node:crypto'
import { createIncludes } from '../../machinery/lookups.ts'
import type { TokenObserver, TokenResult, TokenSource } from './bearer.ts'
import type { BoundObjects } from './bound.ts'
import { validateClaims, buildClaims, readClaims, userOf, type ClaimsRequest, type TokenClaims } from './claims.ts'
import { isSignedBy, parseToken, signToken, type TokenKey } from './jwt.ts'

export interface TokenOptions {
  /** The `iss` claim, unless `setPublicIssuer` names another. */
  readonly issuer: string
  /** Audiences of the API server itself. @default the issuer */
  readonly audiences?: readonly string[]
  /** The first one signs; all verify. */
  readonly keys: readonly [TokenKey, ...TokenKey[]]
  readonly objects: BoundObjects
  /** Called for tokens that are used after they should have been renewed. @default none */
  used?(what: 'valid' | 'stale'): void
  /** Milliseconds since the epoch. */
  now(): number
}

/** Verified signatures, by the hash of the token. */
const REMEMBERED = 512

export class ServiceAccountTokens implements TokenSource {
  readonly issuer: string
  readonly audiences: readonly string[]
  readonly objects: BoundObjects
  readonly #keys: TokenOptions['keys']
  readonly #now: () => number
  readonly #used: TokenOptions['used']
  #publicUrl: string | undefined
  #publicKey: TokenKey | undefined
  #known: Map<string, TokenClaims> | undefined

  constructor(options: TokenOptions) {
    this.issuer = options.issuer
    this.audiences = options.audiences ?? [options.issuer]
    this.objects = options.objects
    this.#keys = options.keys
    this.#now = () => options.now()
    this.#used = options.used
  }

  /** Keys that verify, for the key set document. */
  get keys(): readonly TokenKey[] {
    return this.#publicKey === undefined ? this.#keys : [...this.#keys, this.#publicKey]
  }

  /**
   * Signs new tokens with `key` under another issuer, or as before if `url` is undefined. The audiences of the API server do
   * not change, and `key` signs nothing else, so its tokens stay valid whichever issuer they name.
   */
  setPublicIssuer(url: string | undefined, key: TokenKey): void {
    this.#publicUrl = url
    this.#publicKey = key
  }

  issue(request: Omit<ClaimsRequest, 'issuer' | 'now'>): string {
    const now = Math.floor(this.#now() / 1000)
    const key = this.#publicUrl === undefined ? this.#keys[0] : this.#publicKey!
    return signToken(key, buildClaims({ ...request, issuer: this.#publicUrl ?? this.issuer, now }))
  }

  /** The token must be valid for one of the given audiences, which default to the API server's. */
  check(token: string, wanted: readonly string[] = this.audiences, observer?: TokenObserver): TokenResult {
    const claims = this.#verified(token)
    if (typeof claims === 'string') return { problem: claims }
    const audiences = wanted.filter(createIncludes(claims.aud))
    if (audiences.length === 0) {
      const lists = [claims.aud, wanted].map((list) => `[${list.map((one) => JSON.stringify(one)).join(' ')}]`)
      return { problem: `token audiences ${lists[0]} is invalid for the target audiences ${lists[1]}` }
    }
    const now = this.#now() / 1000
    const problem = validateClaims(claims, this.objects, now)
    if (problem !== undefined) return { problem }
    this.#track(claims, now, observer)
    return { user: userOf(claims), audiences }
  }

  /** Counts the use of tokens whose lifetime was extended for clients that do not renew them. */
  #track(
    { sub, 'kubernetes.io': { warnafter = 0 } }: TokenClaims,
    now: number,
    observer: TokenObserver | undefined,
  ): void {
    if (warnafter === 0) return
    const stale = now > warnafter
    this.#used?.(stale ? 'stale' : 'valid')
    if (!stale) return
    const late = Math.floor(now) - warnafter
    observer?.annotate('authentication.k8s.io/stale-token', `subject: ${sub}, seconds after warning threshold: ${late}`)
  }

  /**
   * Returns the claims of a token signed by one of this cluster's keys, or the reason why not. The caller checks
   * everything that changes with time.
   */
  #verified(token: string): TokenClaims | string {
    const hash = createHash('sha256').update(token).digest('base64')
    const known = this.#known?.get(hash)
    if (known !== undefined) {
      // Move the entry to the end, so that it is evicted last.
      this.#known!.delete(hash)
      this.#known!.set(hash, known)
      return known
    }
    const parsed = parseToken(token)
    if (parsed === undefined) return ''
    const namesPublicKey = this.#publicKey !== undefined && parsed.keyId === this.#publicKey.id
    if (!namesPublicKey && parsed.claims['iss'] !== this.issuer) return ''
    if (!isSignedBy(parsed, this.keys)) return 'invalid signature'
    const claims = readClaims(parsed.claims)
    if (claims === undefined) return 'invalid claims'
    this.#known ??= new Map()
    if (this.#known.size >= REMEMBERED) {
      for (const oldest of this.#known.keys()) {
        this.#known.delete(oldest)
        break
      }
    }
    this.#known.set(hash, claims)
    return claims
  }
}
