/**
 * Fixes fast-check's seed in full runs, so that they are reproducible. A file that runs alone uses a new seed each
 * time.
 */
import fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['TENANTRY_SEED'] ?? 1) })

export * from 'fast-check'
// oxlint-disable-next-line import/no-default-export -- importers of fast-check expect a default export
export { default } from 'fast-check'
