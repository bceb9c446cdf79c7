/** kube-apiserver or kube-controller-manager does not accept its settings, so a retry cannot help. */
export class FlagsRejectedError extends Error {}

/** The programs exit with 1 for their flags, and with 255 or by a signal for causes that may pass. */
export const REJECTED_FLAGS_EXIT_CODE = 1
