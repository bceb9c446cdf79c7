/** The cluster's certificate authority. Its certificate is renewed while controllers run; its key stays. */
export interface CertificateAuthority {
  /** PEM, as it is at the moment. */
  readonly certificate: string
  /** PEM. */
  readonly key: string
  /** Calls back after each renewal. */
  onRenewal(run: () => void): void
}
