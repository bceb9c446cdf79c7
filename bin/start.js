// npm start: the whole chain on one machine.
import { ensureInstalled, runCommand } from './bootstrap.js'

ensureInstalled()
await runCommand(['demo', ...process.argv.slice(2)])
