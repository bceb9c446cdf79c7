/**
 * The entry point of a dedicated control plane's child process (`manager/engines/launchers/child`). It is published as one
 * file, which Node loads in two thirds of the time.
 */
import { exitCodes } from '../operations/errors.ts'
import { serveParent } from '../serving/control-plane-child.ts'
import { runAndSetExitCode } from './exit.ts'
import { createStderrLog } from './output.ts'
import { waitForSignal } from './signals.ts'

void runAndSetExitCode(async () => {
  const isSpare = process.argv.includes('--ahead')
  await serveParent({ log: createStderrLog('warn'), isSpare, terminated: waitForSignal() })
  return exitCodes.ok
}).then(() => process.exit())
