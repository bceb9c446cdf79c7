/** Finds out, while a backup is written, whether a restore with the cluster's own settings would reject it. */
import { ContentCheck, ContentError, isOversized } from '../../cluster/backup/content-check.ts'
import type { BackupItem } from '../../cluster/backup/format.ts'
import { isStrayObject } from '../../cluster/backup/stray-entries.ts'
import { parseBytes } from '../../manager/api/store-limit.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'

export class FitCheck {
  readonly #check: ContentCheck
  readonly #storeLimit: string
  #problem: string | undefined

  constructor({ spec, status }: VirtualCluster) {
    this.#check = new ContentCheck({ ...status?.isolation, mixed: spec.nodes === 'mixed' })
    this.#storeLimit = status?.store?.limit ?? ''
  }

  add({ key, bytes, object }: BackupItem): void {
    if (object !== null && !isStrayObject(key, object) && !isOversized(bytes))
      this.#run(() => this.#check.add(key, bytes, object))
  }

  /** Returns the first problem that other settings would solve. */
  finish(): string | undefined {
    this.#run(() => this.#check.finish())
    const isTooLarge = this.#check.usage.storedBytes > (parseBytes(this.#storeLimit) ?? Infinity)
    return this.#problem ?? (isTooLarge ? `the objects exceed spec.storeLimit of ${this.#storeLimit}` : undefined)
  }

  /** No object may keep a backup from being written, not even one that the check cannot read. */
  #run(check: () => void): void {
    try {
      if (this.#problem === undefined) check()
    } catch (error) {
      this.#problem = error instanceof ContentError ? error.message : `the check failed: ${String(error)}`
    }
  }
}
