// npm start: runs the demo on this machine.
import { ensureInstalled, runCommand } from './bootstrap.js'

ensureInstalled()
await runCommand(['demo', ...process.argv.slice(2)])
