/** Finds the CA that signed a client certificate, for listeners that trust more than one. */
import { X509Certificate } from 'node:crypto'

export interface ClientCas {
  readonly client: readonly X509Certificate[]
  readonly proxy: readonly X509Certificate[]
}

/** Maximum number of intermediate certificates between a client's certificate and its CA. */
const MAX_CHAIN = 8
const PEM = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g

export function certificatesOf(pem: string): X509Certificate[] {
  return (pem.match(PEM) ?? []).map((text) => new X509Certificate(text))
}

/** Whether one of the CAs signed the certificate, or one above it in the chain that the client presented. */
export function signedBy(presented: X509Certificate, authorities: readonly X509Certificate[]): boolean {
  let certificate: X509Certificate | undefined = presented
  for (let i = 0; i < MAX_CHAIN && certificate !== undefined; i++) {
    const here: X509Certificate = certificate
    if (authorities.some((authority) => isIssuer(authority, here))) return true
    const above: X509Certificate | undefined = here.issuerCertificate
    certificate = above !== undefined && above.ca && isIssuer(above, here) ? above : undefined
  }
  return false
}

function isIssuer(issuer: X509Certificate, of: X509Certificate): boolean {
  return of.checkIssued(issuer) && of.verify(issuer.publicKey)
}
