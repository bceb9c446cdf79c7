/** PEM encoding and decoding. */

export function pem(der: Buffer, label = 'CERTIFICATE'): string {
  const text = der.toString('base64')
  let lines = ''
  for (let at = 0; at < text.length; at += 64) lines += `${text.slice(at, at + 64)}\n`
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`
}

/** The bytes inside a PEM text. */
export function derOf(text: string): Buffer {
  return Buffer.from(text.replace(/-----[A-Z ]+-----|\s/g, ''), 'base64')
}
