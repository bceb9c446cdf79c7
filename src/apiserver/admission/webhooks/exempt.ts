/** Admission configuration is exempt from webhooks, so that a misconfiguration can always be undone. */
import type { ResourceInfo } from '../../../machinery/types/table.ts'
import { ADMISSION_GROUP } from '../match/configured.ts'

const KINDS: ReadonlySet<string> = new Set([
  'ValidatingWebhookConfiguration',
  'MutatingWebhookConfiguration',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionPolicyBinding',
])

export function isExempt({ group, kind }: ResourceInfo): boolean {
  return group === ADMISSION_GROUP && KINDS.has(kind)
}
