/** An error that a retry cannot fix. The phase of the virtual cluster becomes Failed, with this message. */
export class InvalidSpecError extends Error {}
