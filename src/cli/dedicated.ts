/**
 * `tenantry cluster`, as a manager starts it for one virtual cluster: without the other commands. In the published program it
 * is one file, which Node loads in two thirds of the time that many take. It may be started before there is a cluster for it
 * (`manager/engines/processes.ts`): its options come over the channel.
 */
import type { Orders } from '../manager/engines/processes.ts'
import { read } from './command.ts'
import { command, optimize } from './commands/cluster.ts'
import { conclude } from './errors.ts'
import { grantedMemory } from './serving/granted-memory.ts'

// Without orders, and without a manager, nothing keeps it.
const ordered = new Promise<Orders>((resolve) => process.once('message', resolve))
grantedMemory.listen()
void conclude(async () => {
  if (process.argv.includes('--ahead')) {
    const { rehearse } = await import('./serving/rehearsal.ts')
    optimize(false)
    await rehearse()
    process.title = 'tenantry spare'
  }
  const { of, args } = await ordered
  process.title = `tenantry cluster ${of}`
  return command.run(read(command, [...args]))
})
