/**
 * The entry point of a dedicated control plane: `tenantry cluster` without the other commands. It is published as one
 * file, which Node loads in two thirds of the time. A manager may start it before a cluster needs it
 * (`manager/engines/processes.ts`), so its options arrive over the IPC channel.
 */
import type { Assignment } from '../manager/engines/processes.ts'
import { parseInput } from './command.ts'
import { command, setOptimizing } from './commands/cluster.ts'
import { grantedMemory } from '../serving/granted-memory.ts'
import { runAndSetExitCode } from './exit.ts'

// Only the IPC channel keeps the process alive, so it exits if the manager disconnects before sending options.
const ordered = new Promise<Assignment>((resolve) => process.once('message', resolve))
grantedMemory.listen()
void runAndSetExitCode(async () => {
  if (process.argv.includes('--ahead')) {
    const { warmUp: rehearse } = await import('../serving/warm-up.ts')
    setOptimizing(false)
    await rehearse()
    process.title = 'tenantry spare'
  }
  const { of, args } = await ordered
  process.title = `tenantry cluster ${of}`
  return command.run(parseInput(command, [...args]))
})
