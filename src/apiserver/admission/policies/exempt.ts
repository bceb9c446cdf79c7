/** Admission policies do not apply to policies and bindings, so that a cluster can always be repaired. */
export const EXEMPT_RESOURCES: ReadonlySet<string> = new Set([
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
  'mutatingadmissionpolicies',
  'mutatingadmissionpolicybindings',
])
