/** The parts of a ValidatingAdmissionPolicy that hold CEL. */
export interface NamedExpression {
  readonly name: string
  readonly expression: string
}

export interface Validation {
  readonly expression: string
  readonly message: string
  readonly messageExpression?: string
  readonly reason: 'Forbidden' | 'Invalid'
}

export const ESCALATE_HINT =
  'ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace'

/** How every expression reads a variable, so that it has the same type as after inline-variables.ts has bound it. */
export const VARIABLES_UNTYPED = 'dyn(variables)'

/** Returns the form of an expression that a policy stores. The expression must not contain text of users. */
const formatExpression = (text: string): string =>
  text.replaceAll('variables.', `${VARIABLES_UNTYPED}.`).replaceAll(/\s+/g, ' ').trim()

export const named = (name: string, expression: string): NamedExpression => ({
  name,
  expression: formatExpression(expression),
})

export const deny = (expression: string, message: string, messageExpression?: string): Validation => ({
  expression: formatExpression(expression),
  message,
  ...(messageExpression !== undefined && { messageExpression: formatExpression(messageExpression) }),
  reason: 'Forbidden',
})
