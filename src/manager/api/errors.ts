/** The errors for a spec that cannot be applied. Code reads their properties, and only users read their messages. */

interface InvalidSpecOptions extends ErrorOptions {
  readonly fields?: readonly string[] | undefined
  readonly awaitedVersion?: string | undefined
}

/** An error that a retry cannot fix. The phase of the virtual cluster becomes Failed, with this message. */
export class InvalidSpecError extends Error {
  /** The top-level fields of the spec that take part in the problem, such as `sleep`. */
  readonly fields: readonly string[]
  /** The value of ACCEPT_VERSION_ANNOTATION that would solve the problem. */
  readonly awaitedVersion: string | undefined

  constructor(message: string, options: InvalidSpecOptions = {}) {
    super(message, options)
    this.fields = options.fields ?? []
    this.awaitedVersion = options.awaitedVersion
  }
}

/** A problem with one field, which a class has under another path and the CLI as a flag. */
export class InvalidFieldError extends InvalidSpecError {
  /** Below `spec`, such as `dns.hosts[0].ip`. */
  readonly path: string
  /** Returns the message with the given name for the field. */
  readonly describe: (field: string) => string

  /** @param related the other top-level fields that the message names */
  constructor(path: string, describe: (field: string) => string, related: readonly string[] = []) {
    super(describe(`spec.${path}`), { fields: [path.split(/[.[]/, 1)[0]!, ...related] })
    this.path = path
    this.describe = describe
  }
}
