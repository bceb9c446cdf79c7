// Prints the path of a Node binary that is recent enough for Tenantry.
import { node } from './bootstrap.js'

process.stdout.write(node())
