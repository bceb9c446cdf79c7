/** Finds out whether a restore makes credentials valid that the virtual cluster rejects now. Pure. */
import { X509Certificate } from 'node:crypto'

/** Identifies the keys of a cluster, and contains no secret. A renewal of the certificates changes nothing in it. */
export interface Keys {
  readonly caPublicKey: string
  /** Each rotation of the admin credentials changes the subject. */
  readonly adminSubject: string
  /** The `spec.credentialsVersion` of the last rotation, if it is known. */
  readonly credentialsVersion: string | undefined
}

export function describeKeys(ca: string | Buffer, admin: string | Buffer, credentialsVersion?: string): Keys {
  const caPublicKey = new X509Certificate(ca).publicKey.export({ type: 'spki', format: 'der' }).toString('base64')
  return { caPublicKey, adminSubject: new X509Certificate(admin).subject, credentialsVersion }
}

/**
 * Returns what becomes valid again if the saved keys replace the current ones: all earlier keys, or the admin certificate.
 * @param credentialsVersion of the spec. The next start revokes the saved admin certificate if that has another one.
 */
export function findRevivedKeys(
  current: Keys,
  saved: Keys,
  credentialsVersion: string | undefined,
): 'all' | 'admin' | undefined {
  if (current.caPublicKey !== saved.caPublicKey) return 'all'
  const isRevokedAgain = credentialsVersion !== undefined && credentialsVersion !== saved.credentialsVersion
  return current.adminSubject === saved.adminSubject || isRevokedAgain ? undefined : 'admin'
}
