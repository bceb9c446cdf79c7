/** Metrics of service account token use, by token type. */
import type { Counter } from './family.ts'
import type { Registry } from './registry.ts'

export type TokenUse = 'valid' | 'stale' | 'legacy' | 'legacy-auto' | 'legacy-manual' | 'invalid-legacy-auto'

export class AccountMetrics {
  readonly #uses: Readonly<Record<TokenUse, Counter>>

  constructor(registry: Registry) {
    const counter = (name: string, stability: 'BETA' | 'ALPHA', what: string): Counter =>
      registry.counter({ name: `serviceaccount_${name}_total`, stability, help: `${what} that were used.` })
    this.#uses = {
      valid: counter('valid_tokens', 'BETA', 'Bound tokens'),
      stale: counter('stale_tokens', 'BETA', 'Bound tokens that should have been renewed'),
      legacy: counter('legacy_tokens', 'BETA', 'Legacy Secret-based tokens'),
      'legacy-auto': counter('legacy_auto_token_uses', 'ALPHA', 'Auto-generated legacy tokens'),
      'legacy-manual': counter('legacy_manual_token_uses', 'ALPHA', 'Manually created legacy tokens'),
      'invalid-legacy-auto': counter('invalid_legacy_auto_token_uses', 'ALPHA', 'Invalidated legacy tokens'),
    }
  }

  used(what: TokenUse): void {
    this.#uses[what].add()
  }
}
