/** What the manager and the jobs of `spec.init` share. */
import type { EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import type { Job } from '../../cluster/jobs/contract.ts'
import { ownFile } from '../../machinery/own-file.ts'
import type { ChartEntry, ManifestEntry } from './content.ts'

export type InitTask =
  /** Emits each EncodedObject of an entry, and then null. */
  | { readonly type: 'manifests'; readonly entries: readonly ManifestEntry[]; readonly maxBodyBytes: number }
  /** Returns the result of `listSecretWords`. */
  | { readonly type: 'secrets'; readonly password: string; readonly values: string }
  /** Writes the packaged chart to `file`. `cas` are the CAs that the manager trusts. */
  | {
      readonly type: 'download'
      readonly chart: ChartEntry
      readonly egress: EgressOptions
      readonly file: string
      readonly cas: string[]
    }

export interface EncodedObject {
  readonly apiVersion: string
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly json: Buffer
}

export const CRD_KIND = 'CustomResourceDefinition'
/** Bounds the work for a message of Helm, which the tenant can change at any rate. The status shows less than this. */
export const MAX_MASKED_LENGTH = 4096

export function buildJob(activity: string, input: InitTask, signal: AbortSignal): Omit<Job, 'onItem'> {
  return { activity, input, signal, worker: ownFile(import.meta.url, 'manager/init/worker') }
}

export function describeObject({ kind, namespace, name }: EncodedObject): string {
  return `${kind} ${namespace && `${namespace}/`}${name}`
}
