// Builds the published files. npm runs this script after installing the packages of a clone, and before packing.
import { join } from 'node:path'
import { BARE, handOver, noteInstalled, root } from './bootstrap.js'

// For a git URL, npm first installs the packages, and then runs this script again to pack.
const packsLater = process.env['_PACOTE_NO_PREPARE_'] !== undefined
if (process.env[BARE] === undefined && !packsLater) {
  noteInstalled()
  await handOver(join(root, 'scripts/build.ts'), [])
}
