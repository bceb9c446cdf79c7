/** Validates the URL path of a Service reference in a webhook or conversion configuration. */
import { invalid } from '../field.ts'
import { isDns1123Subdomain } from '../names.ts'
import type { Errors } from './checks.ts'

/** Validates the URL path `text`. Errors are reported for the field `path`. */
export function servicePath(text: string, path: string, out: Errors): void {
  if (text === '' || text === '/') return
  if (text === '//') {
    out.push(invalid(path, text, 'segment[0] may not be empty'))
    return
  }
  if (!text.startsWith('/')) out.push(invalid(path, text, "must start with a '/'"))
  // The first character is left out, whatever it is.
  const steps = text.slice(1).replace(/\/$/, '').split('/')
  steps.forEach((step, i) => {
    if (step === '') out.push(invalid(path, text, `segment[${i}] may not be empty`))
    else for (const why of isDns1123Subdomain(step)) out.push(invalid(path, text, `segment[${i}]: ${why}`))
  })
}
