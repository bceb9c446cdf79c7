/** The memory of a dedicated control plane, as its manager grants it: see manager/memory/grant.ts. */
import type { StoreLimits } from '../apiserver/registry/store-limit.ts'
import type { Cluster } from '../cluster/contract.ts'
import type { Runtime } from '../cluster/runtime/runtime.ts'
import type { Grant } from '../manager/memory/grant.ts'
import { limitDecoded } from '../store/decoded.ts'
import type { Usage } from '../store/usage.ts'

/** Usage is reported when it has changed by this much, or by a 128th of a smaller store limit. */
const REPORT_BYTES = 64 << 10
/** Decoded objects take about four times their weight; they may fill a quarter of the working memory. */
const DECODED_SHARE = 1 / 16

class GrantedMemory implements StoreLimits {
  #grant: Grant | undefined
  #usage: Usage | undefined

  /** Accepts grants from the manager's channel. The first one arrives with the options, before the cluster starts. */
  listen(): void {
    process.on('message', (message) => {
      const { grant } = message as { readonly grant?: Grant }
      if (grant === undefined) return
      this.#grant = grant
      limitDecoded(grant.workingBytes * DECODED_SHARE)
    })
  }

  get limitBytes(): number {
    return this.#grant?.limitBytes ?? Infinity
  }

  get maxMemoryBytes(): number {
    return this.#grant?.maxMemoryBytes ?? Infinity
  }

  get budgetBytes(): number {
    return this.#grant?.budgetBytes ?? Infinity
  }

  /** Reports the cluster's usage from now on, and keeps the process within the grant. */
  follow(runtime: Runtime, { range }: Cluster, report: (usage: Usage) => void): void {
    const send = (): void => {
      const { storedBytes, eventBytes, memoryBytes } = range.usage
      const change = Math.abs(memoryBytes - (this.#usage?.memoryBytes ?? -Infinity))
      if (change >= Math.min(REPORT_BYTES, this.limitBytes / 128))
        report((this.#usage = { storedBytes, eventBytes, memoryBytes }))
    }
    range.observeUsage(send)
    send()
    runtime.monitorMemory(() => range.usage.memoryBytes + (this.#grant?.workingBytes ?? Infinity))
  }
}

export const grantedMemory = new GrantedMemory()
