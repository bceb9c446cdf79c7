/** The union of bearer token authenticators: the source that recognizes a token determines the user. */
import type { UserInfo } from '../contract.ts'
import { AUTHENTICATED } from './username.ts'

export type TokenResult =
  | { readonly user: UserInfo; readonly audiences: readonly string[] }
  /** `problem` is '' if the token is not of this kind. */
  | { readonly user?: undefined; readonly problem: string }

/** Receives audit annotations and warnings about a token that is used. */
export interface TokenObserver {
  /** Adds an audit annotation. */
  annotate(key: string, value: string): void
  /** Adds a warning for the client that uses the token. */
  warn(text: string): void
}

/** An authenticator for one kind of token. */
export interface TokenSource {
  /** The token must be valid for one of the given audiences, which default to the API server's. */
  check(token: string, audiences?: readonly string[], observer?: TokenObserver): TokenResult | Promise<TokenResult>
}

/** An authenticator of tokens without audiences, which are valid only for the API server. */
export interface PlainTokenSource {
  check(token: string, observer?: TokenObserver): PlainResult | Promise<PlainResult>
}

export type PlainResult = { readonly user: UserInfo } | { readonly user?: undefined; readonly problem: string }

/** Adapts such an authenticator to check the API server's audiences. */
export function forAudiences(source: PlainTokenSource, own: readonly string[]): TokenSource {
  const toTokenResult = (result: PlainResult, wanted: readonly string[]): TokenResult => {
    if (result.user === undefined) return result
    const audiences = wanted.filter((audience) => own.includes(audience))
    if (audiences.length > 0) return { user: authenticated(result.user), audiences }
    return { problem: '' }
  }
  return {
    check(token, wanted = own, observer?) {
      const result = source.check(token, observer)
      return result instanceof Promise
        ? result.then((found) => toTokenResult(found, wanted))
        : toTokenResult(result, wanted)
    },
  }
}

/** Adds the group `system:authenticated`, to which every authenticated user belongs. */
function authenticated(user: UserInfo): UserInfo {
  return user.groups.includes(AUTHENTICATED) ? user : { ...user, groups: [...user.groups, AUTHENTICATED] }
}

/** Tries all sources in order; the first that recognizes the token wins. Synchronous unless a source calls out. */
export function tokenUnion(sources: readonly TokenSource[]): TokenSource {
  return { check: (token, audiences, observer) => verifyToken(sources, 0, [], { token, audiences, observer }) }
}

interface TokenRequest {
  readonly token: string
  readonly audiences: readonly string[] | undefined
  readonly observer: TokenObserver | undefined
}

function verifyToken(
  sources: readonly TokenSource[],
  from: number,
  problems: readonly string[],
  request: TokenRequest,
): TokenResult | Promise<TokenResult> {
  const { token, audiences, observer } = request
  let found = problems
  for (let i = from; i < sources.length; i++) {
    const result = sources[i]!.check(token, audiences, observer)
    if (result instanceof Promise) {
      return result.then((known) => {
        if (known.user !== undefined) return known
        return verifyToken(sources, i + 1, known.problem === '' ? found : [...found, known.problem], request)
      })
    }
    if (result.user !== undefined) return result
    if (result.problem !== '') found = [...found, result.problem]
  }
  return { problem: found.join(', ') }
}
