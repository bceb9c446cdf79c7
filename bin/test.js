// npm test                the quick tests, or those of the gate with CI=true
// npm test -- --SCOPE     the tests of a scope in test/run/plan.ts, such as --all
// npm test -- FILE …      the given files, with every test listed
import { join } from 'node:path'
import { ensureInstalled, handOver, root } from './bootstrap.js'

ensureInstalled()
process.chdir(root)
const given = process.argv.slice(2)
if (given.some((word) => !word.startsWith('--'))) await handOver(undefined, given, ['--test', '--test-concurrency=3'])
// A Node option makes this a child process, with the PATH and the compile cache that the tests inherit.
else await handOver(join(root, 'test/run/main.ts'), given, ['--'])
