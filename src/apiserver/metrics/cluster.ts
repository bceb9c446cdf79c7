/**
 * The metrics of one cluster. A series uses no memory until it is first recorded.
 *
 * Names, labels and buckets are upstream's: `test/server/metrics/` holds what a kube-apiserver exposes for known
 * requests, and `scripts/metrics-oracle.ts` records it again. Hot paths cache their cells. Reading the clock costs more
 * than running a plug-in, so only one pass in sixteen is timed per plug-in. Label values that tenants choose create a
 * bounded number of series; the rest are counted as `other`.
 */
import { AccessMetrics } from './access.ts'
import { AccountMetrics } from './accounts.ts'
import { AdmissionMetrics } from './admission.ts'
import { ConversionMetrics } from './conversions.ts'
import { FlowMetrics } from './flow.ts'
import { inOrder, Registry } from './registry.ts'
import { RequestMetrics } from './requests.ts'
import type { FamilyText } from './text.ts'
import { WatchMetrics } from './watches.ts'

export class ClusterMetrics {
  readonly #registry = new Registry()
  readonly #before: (() => void)[] = []
  #requests: RequestMetrics | undefined
  #access: AccessMetrics | undefined
  #admission: AdmissionMetrics | undefined
  #flow: FlowMetrics | undefined
  #watches: WatchMetrics | undefined
  #accounts: AccountMetrics | undefined
  #conversions: ConversionMetrics | undefined
  readonly #others: () => Iterable<FamilyText>

  /** @param others returns further families, by name, at scrape time */
  constructor(others: () => Iterable<FamilyText> = () => []) {
    this.#others = others
  }

  get requests(): RequestMetrics {
    return (this.#requests ??= new RequestMetrics(this.#registry))
  }

  get access(): AccessMetrics {
    return (this.#access ??= new AccessMetrics(this.#registry))
  }

  get admission(): AdmissionMetrics {
    return (this.#admission ??= new AdmissionMetrics(this.#registry))
  }

  get flow(): FlowMetrics {
    return (this.#flow ??= new FlowMetrics(this.#registry))
  }

  get watches(): WatchMetrics {
    return (this.#watches ??= new WatchMetrics(this.#registry))
  }

  get accounts(): AccountMetrics {
    return (this.#accounts ??= new AccountMetrics(this.#registry))
  }

  get conversions(): ConversionMetrics {
    return (this.#conversions ??= new ConversionMetrics(this.#registry))
  }

  /** Calls `work` before each scrape. */
  onRender(work: () => void): void {
    this.#before.push(work)
  }

  /** Resets the counts. */
  reset(): void {
    this.#registry.reset()
  }

  /** Renders all metrics for `/metrics`, one series at a time. */
  render(): Generator<string> {
    for (const work of this.#before) work()
    // Metrics without labels are exported before their first use.
    void [this.requests, this.access, this.admission, this.flow, this.watches, this.accounts]
    return inOrder([...this.#registry.texts(), ...this.#others()])
  }
}
