/** How long a write waits for an unavailable database, or for the confirmation of its commit. */
export const DATABASE_PATIENCE_MS = 20_000
