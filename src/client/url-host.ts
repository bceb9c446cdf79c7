/** Returns the host of a URL in the form that sockets accept: an IPv6 address has no brackets. */
export function hostOf({ hostname }: Pick<URL, 'hostname'>): string {
  return hostname.replace(/^\[|\]$/g, '')
}
