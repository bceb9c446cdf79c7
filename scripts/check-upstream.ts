/**
 * Prints what test/parity/upstream.yaml must decide for a Kubernetes release, and exits with 1 if there is anything.
 *
 * Usage: node scripts/check-upstream.ts [VERSION]     such as v1.38.0-rc.0; by default the pinned release
 */
import { fileURLToPath } from 'node:url'
import { readList } from '../test/conformance/list.ts'
import { findModules } from './generate/modules.ts'
import { listOpenItems } from './upstream/compare.ts'
import { DECISIONS_FILE, readDecisions, ROOT } from './upstream/decisions.ts'
import { readRelease } from './upstream/release.ts'

const modules = findModules(process.argv[2])
const decisions = readDecisions()
const passing = readList(fileURLToPath(new URL(decisions.conformanceTests.passing, ROOT)))
const items = listOpenItems(decisions, readRelease(modules), passing)
for (const item of items) console.log(item)
console.error(`${DECISIONS_FILE} has ${items.length} open items for Kubernetes ${modules.version}`)
process.exitCode = Number(items.length > 0)
