/** The cluster's CA. Its certificate is renewed while controllers run, but its key never changes. */
export interface CertificateAuthority {
  /** The current certificate in PEM. */
  readonly certificate: string
  /** PEM. */
  readonly key: string
  /** Calls back after each renewal. */
  onRenewal(run: () => void): void
}
