/**
 * Reads facts from the messages of managers up to c46d4b52, which have no field for them. Each caller prefers the field. The
 * texts are frozen: they describe those releases, and do not follow a change of today's messages.
 */

interface Condition {
  readonly type: string
  readonly reason: string
  readonly message: string
}

const findMessage = (conditions: readonly Condition[], type: string, reason: string): string | undefined =>
  conditions.find((one) => one.type === type && one.reason === reason)?.message

/** Precedes `status.awaitedVersion`. */
export function parseAwaitedVersion(conditions: readonly Condition[] = []): string | undefined {
  const rejection = findMessage(conditions, 'Ready', 'Invalid')
  if (rejection !== undefined) return /tenantry\.dev\/accept-version=(v1\.\d+)$/.exec(rejection)?.[1]
  return /tenantry\.dev\/accept-version=(v1\.\d+)/.exec(findMessage(conditions, 'ClassApplied', 'Conflict') ?? '')?.[1]
}

/** Precedes `status.class.heldBack`. */
export const parseIsServerHeldBack = (conditions: readonly Condition[] = []): boolean =>
  findMessage(conditions, 'ClassApplied', 'Conflict')?.includes('spec.kubernetes') === true

/** Precedes `status.lifecycle.hasTerminatingPods`. */
export const parseHasTerminatingPods = (conditions: readonly Condition[] = []): boolean =>
  findMessage(conditions, 'Ready', 'Paused')?.includes('still terminating') === true

/** Precedes `status.invalidFields`, and `fields` in the rejection of an upload. */
export const parseFields = (message: string): string[] =>
  Array.from(message.matchAll(/spec\.(\w+)/g), ([, field]) => field!)

/** Precedes REJECTED_STATUS_ACTION. @param message of an event with the reason Failed */
export const parseIsStatusRejection = (message = ''): boolean =>
  message.includes('the status is outdated, because the host rejects it: ')
