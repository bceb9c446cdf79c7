/** The sources of a Kubernetes release, for tests that need Go. */
import type { TestContext } from 'node:test'
import { findModules, type Modules } from '../../scripts/generate/modules.ts'

/** Returns the modules, or skips the test if Go cannot provide them. With `CI=true` it throws instead. */
export function findModulesOrSkip(t: TestContext, version?: string): Modules | undefined {
  try {
    return findModules(version)
  } catch (error) {
    if (process.env['CI'] === 'true') throw error
    t.skip(`Go modules are not available: ${String(error)}`)
    return undefined
  }
}
