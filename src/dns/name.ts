/**
 * Domain names in wire format, one character per byte: length-prefixed labels and a final zero byte. A parent's name is
 * a suffix of the string, and labels need no escaping for dots or other bytes.
 */

/** Always lowercase, because names are compared case-insensitively. */
export type Name = string

/** The maximum bytes of a name and of a label (RFC 1035, section 2.3.4). */
export const MAX_NAME_BYTES = 255
const MAX_LABEL_BYTES = 63

export const ROOT: Name = '\0'

/** Encodes a label that can be prepended to a name. */
export function encodeLabel(text: string): string {
  return String.fromCharCode(text.length) + text.toLowerCase()
}

/** Parses a name such as `web.default.svc`, with or without the final dot. Returns `undefined` if it is invalid. */
export function parseName(text: string): Name | undefined {
  let name = ''
  const whole = text.endsWith('.') ? text.slice(0, -1) : text
  if (whole === '') return text === '' ? undefined : ROOT
  for (const label of whole.split('.')) {
    if (label.length > MAX_LABEL_BYTES || !/^[!-~]+$/.test(label)) return undefined
    name += encodeLabel(label)
  }
  return name.length < MAX_NAME_BYTES ? name + ROOT : undefined
}

/** Returns the labels of `name` that precede `parent`. */
export function splitLabels(name: Name, parent: Name = ROOT): string[] {
  const labels: string[] = []
  for (let at = 0; at < name.length - parent.length; at += name.charCodeAt(at) + 1)
    labels.push(name.slice(at + 1, at + 1 + name.charCodeAt(at)))
  return labels
}

/** Returns whether `name` is `parent` or one of its subdomains. */
export function isWithin(name: Name, parent: Name): boolean {
  if (!name.endsWith(parent)) return false
  // Bytes inside a label can look like length prefixes, so the suffix must start at a label boundary.
  const start = name.length - parent.length
  let at = 0
  while (at < start) at += name.charCodeAt(at) + 1
  return at === start
}
