#!/usr/bin/env node
import { ensureInstalled, runCommand } from './bootstrap.js'

ensureInstalled()
await runCommand(process.argv.slice(2))
